// The broker settings of the schema registry.

import { MIB, type KeyTable } from './key.ts'
import { ADDRESS_OR_OFF, PATH_FORMAT, PATH_OR_NONE } from './node-keys.ts'

const LIMIT = { type: 'int', dynamic: true, clusterWide: true, featureLevel: 3 } as const

export const SCHEMA_KEYS = {
  'schema.registry.listen': {
    type: 'text',
    default: '',
    form: ADDRESS_OR_OFF,
    expected: 'host:port or empty',
    doc:
      "The address (host:port) of the schema registry's REST API. An empty value disables it. The registry is " +
      'created by the first write through a broker that has this setting'
  },
  'schema.registry.url': {
    type: 'text',
    default: '',
    form: /^$|^https?:\/\/[^\s@?#]{1,2000}$/,
    expected: 'an http:// or https:// URL without credentials, or empty',
    doc: 'An external schema registry with which the console decodes records, instead of the built-in one'
  },
  'schema.registry.credentials.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: 'A file that contains USER:PASSWORD for schema.registry.url'
  },
  'schema.registry.ca.file': {
    type: 'text',
    default: '',
    form: PATH_OR_NONE,
    expected: PATH_FORMAT,
    doc: "A PEM file with the CA certificates of schema.registry.url. By default, Node's CA certificates are used"
  },
  'schema.registry.max.schema.bytes': {
    ...LIMIT,
    unit: 'bytes',
    min: 1_024,
    max: MIB,
    default: MIB,
    doc: 'The maximum size of one schema'
  },
  'schema.registry.parse.timeout.ms': {
    ...LIMIT,
    unit: 'ms',
    min: 100,
    max: 60_000,
    default: 5_000,
    doc: 'The maximum time for parsing one schema or comparing two'
  },
  'schema.registry.parse.heap.mb': {
    ...LIMIT,
    unit: 'MiB',
    min: 64,
    max: 8_192,
    default: 256,
    doc: 'The heap limit of the process that parses schemas'
  },
  'schema.registry.max.bytes': {
    ...LIMIT,
    unit: 'bytes',
    min: 1_024,
    max: 4_096 * MIB,
    default: 128 * MIB,
    doc: "The maximum memory for all schemas, versions and configurations, on each replica of the registry's topic"
  },
  'schema.registry.max.versions': {
    ...LIMIT,
    unit: '',
    min: 1,
    max: 2_000_000,
    default: 200_000,
    doc:
      'The maximum number of versions in all subjects, including soft-deleted ones. It also limits the number of ' +
      'ids ever assigned (to twice this value), and the number of configurations and modes of subjects'
  }
} as const satisfies KeyTable
