// Schemas of the Kafka APIs for ACLs, SCRAM credentials and client quotas.

import { api } from '../api.ts'
import { bool, bytes, float64, int16, int32, int8, list, string } from '../schema.ts'

const LITERAL = 3
const filter = {
  resourceTypeFilter: int8,
  resourceNameFilter: string.nullable(),
  patternTypeFilter: int8.from(1).or(LITERAL),
  principalFilter: string.nullable(),
  hostFilter: string.nullable(),
  operation: int8,
  permissionType: int8
}

export const describeAcls = api({
  name: 'DescribeAcls',
  key: 29,
  first: 1,
  last: 3,
  flexibleFrom: 2,
  request: filter,
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    resources: list({
      resourceType: int8,
      resourceName: string,
      patternType: int8.from(1).or(LITERAL),
      acls: list({ principal: string, host: string, operation: int8, permissionType: int8 })
    })
  }
})

export const createAcls = api({
  name: 'CreateAcls',
  key: 30,
  first: 1,
  last: 3,
  flexibleFrom: 2,
  request: {
    creations: list({
      resourceType: int8,
      resourceName: string,
      resourcePatternType: int8.from(1).or(LITERAL),
      principal: string,
      host: string,
      operation: int8,
      permissionType: int8
    })
  },
  response: { throttleTimeMs: int32.or(0), results: list({ errorCode: int16, errorMessage: string.nullable() }) }
})

export const deleteAcls = api({
  name: 'DeleteAcls',
  key: 31,
  first: 1,
  last: 3,
  flexibleFrom: 2,
  request: { filters: list(filter) },
  response: {
    throttleTimeMs: int32.or(0),
    filterResults: list({
      errorCode: int16,
      errorMessage: string.nullable(),
      matchingAcls: list({
        errorCode: int16,
        errorMessage: string.nullable(),
        resourceType: int8,
        resourceName: string,
        patternType: int8.from(1).or(LITERAL),
        principal: string,
        host: string,
        operation: int8,
        permissionType: int8
      })
    })
  }
})

export const describeUserScramCredentials = api({
  name: 'DescribeUserScramCredentials',
  key: 50,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: { users: list({ name: string }).nullable() },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    results: list({
      user: string,
      errorCode: int16,
      errorMessage: string.nullable(),
      credentialInfos: list({ mechanism: int8, iterations: int32 })
    })
  }
})

export const alterUserScramCredentials = api({
  name: 'AlterUserScramCredentials',
  key: 51,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: {
    deletions: list({ name: string, mechanism: int8 }),
    upsertions: list({ name: string, mechanism: int8, iterations: int32, salt: bytes, saltedPassword: bytes })
  },
  response: {
    throttleTimeMs: int32.or(0),
    results: list({ user: string, errorCode: int16, errorMessage: string.nullable() })
  }
})

const entity = list({ entityType: string, entityName: string.nullable() })

export const describeClientQuotas = api({
  name: 'DescribeClientQuotas',
  key: 48,
  first: 0,
  last: 1,
  flexibleFrom: 1,
  request: { components: list({ entityType: string, matchType: int8, match: string.nullable() }), strict: bool },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    entries: list({ entity, values: list({ key: string, value: float64 }) }).nullable()
  }
})

export const alterClientQuotas = api({
  name: 'AlterClientQuotas',
  key: 49,
  first: 0,
  last: 1,
  flexibleFrom: 1,
  request: {
    entries: list({ entity, ops: list({ key: string, value: float64, remove: bool }) }),
    validateOnly: bool
  },
  response: {
    throttleTimeMs: int32.or(0),
    entries: list({ errorCode: int16, errorMessage: string.nullable(), entity })
  }
})
