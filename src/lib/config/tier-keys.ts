// The topic settings for the bucket. They have Kafka's names and defaults, except for `remote.backup.enable`.

import { FOREVER, type KeyTable } from './key.ts'

export const TIER_KEYS = {
  'local.retention.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -2,
    max: FOREVER,
    default: -2,
    dynamic: true,
    doc:
      'If the local log of a tiered partition grows beyond this size, its oldest uploaded segments are deleted from ' +
      'the disk. -2 means retention.bytes, and -1 means no limit'
  },
  'local.retention.ms': {
    type: 'int',
    unit: 'ms',
    min: -2,
    max: FOREVER,
    default: -2,
    dynamic: true,
    doc: 'How long a tiered partition keeps an uploaded segment on disk. -2 means retention.ms, and -1 means no limit'
  },
  'remote.backup.enable': {
    type: 'bool',
    default: true,
    dynamic: true,
    doc: 'Whether restore points include the records of this topic. It has no effect without remote.storage.url'
  },
  'remote.copy.lag.bytes': {
    type: 'int',
    unit: 'bytes',
    min: -1,
    max: FOREVER,
    default: -1,
    dynamic: true,
    doc:
      'A sealed segment is uploaded once this many bytes follow it, even before remote.copy.lag.ms. -1 means ' +
      'local.retention.bytes'
  },
  'remote.copy.lag.ms': {
    type: 'int',
    unit: 'ms',
    min: -1,
    max: FOREVER,
    default: 0,
    dynamic: true,
    doc: 'A sealed segment is uploaded once its newest record or last write is this old. -1 means local.retention.ms'
  },
  'remote.log.copy.disable': {
    type: 'bool',
    default: false,
    dynamic: true,
    doc: 'Stops the uploads of a tiered topic. Uploaded records stay readable until retention deletes them'
  },
  'remote.log.delete.on.disable': {
    type: 'bool',
    default: false,
    dynamic: true,
    doc: 'Must be true to turn remote.storage.enable off, which deletes the records that are only in the bucket'
  },
  'remote.storage.enable': {
    type: 'bool',
    default: false,
    dynamic: true,
    doc:
      'Whether sealed segments are uploaded to the bucket, so that local.retention.ms and local.retention.bytes can ' +
      'free the disks. It needs remote.storage.url on the brokers, and is not available for compacted topics'
  }
} as const satisfies KeyTable
