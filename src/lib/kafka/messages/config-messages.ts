// Schemas of the Kafka APIs for the configuration of topics, groups, brokers and loggers.

import { api } from '../api.ts'
import { SETTINGS_LIMITS } from '../message-codec.ts'
import { bool, int16, int32, int8, list, string } from '../schema.ts'

export const describeConfigs = api({
  name: 'DescribeConfigs',
  key: 32,
  first: 1,
  last: 4,
  flexibleFrom: 4,
  request: {
    resources: list({ resourceType: int8, resourceName: string, configurationKeys: list(string).nullable() }),
    includeSynonyms: bool.or(false),
    includeDocumentation: bool.from(3)
  },
  response: {
    throttleTimeMs: int32.or(0),
    results: list({
      errorCode: int16,
      errorMessage: string.nullable(),
      resourceType: int8,
      resourceName: string,
      configs: list({
        name: string,
        value: string.nullable(),
        readOnly: bool,
        configSource: int8.or(-1),
        isSensitive: bool,
        synonyms: list({ name: string, value: string.nullable(), source: int8 }),
        configType: int8.from(3),
        documentation: string.from(3).nullable()
      })
    })
  }
})

export const listConfigResources = api({
  name: 'ListConfigResources',
  key: 74,
  first: 0,
  last: 1,
  flexibleFrom: 0,
  request: { resourceTypes: list(int8).from(1) },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    configResources: list({ resourceName: string, resourceType: int8.from(1).or(16) })
  }
})

export const alterConfigs = api({
  name: 'AlterConfigs',
  key: 33,
  limits: SETTINGS_LIMITS,
  first: 0,
  last: 2,
  flexibleFrom: 2,
  request: {
    resources: list({
      resourceType: int8,
      resourceName: string,
      configs: list({ name: string, value: string.nullable() })
    }),
    validateOnly: bool
  },
  response: {
    throttleTimeMs: int32.or(0),
    responses: list({ errorCode: int16, errorMessage: string.nullable(), resourceType: int8, resourceName: string })
  }
})

export const incrementalAlterConfigs = api({
  name: 'IncrementalAlterConfigs',
  key: 44,
  limits: SETTINGS_LIMITS,
  first: 0,
  last: 1,
  flexibleFrom: 1,
  request: {
    resources: list({
      resourceType: int8,
      resourceName: string,
      configs: list({ name: string, configOperation: int8, value: string.nullable() })
    }),
    validateOnly: bool
  },
  response: {
    throttleTimeMs: int32.or(0),
    responses: list({ errorCode: int16, errorMessage: string.nullable(), resourceType: int8, resourceName: string })
  }
})
