// The broker settings for share groups. Most of them provide the default of the group setting with the same name.

import { DAY_MS, type KeyTable } from './key.ts'

export const SHARE_KEYS = {
  'group.share.record.lock.duration.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: 3_600_000,
    default: 30_000,
    dynamic: true,
    doc:
      'How long a member of a share group holds a record. Unless the member acknowledges the record or renews its ' +
      'lock in this time, the record is delivered again'
  },
  'group.share.delivery.count.limit': {
    type: 'int',
    unit: 'attempts',
    min: 1,
    max: 1_000,
    default: 5,
    dynamic: true,
    doc: 'The maximum number of times that a share group delivers a record before it becomes a dead letter'
  },
  'group.share.partition.max.record.locks': {
    type: 'int',
    unit: 'records',
    min: 1,
    max: 10_000,
    default: 2_000,
    dynamic: true,
    doc: 'The maximum number of records in one partition that a share group has delivered but not finished'
  },
  'group.share.partition.max.waiting.records': {
    type: 'int',
    unit: 'records',
    min: 1,
    max: 10_000_000,
    default: 2_000_000,
    dynamic: true,
    featureLevel: 3,
    doc:
      'The maximum number of records in one partition that are scheduled, wait for a retry or are blocked by their ' +
      'key. At the limit, the share group reads no further until some of them are delivered'
  },
  'group.share.delayed.retention.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    default: 2 ** 30,
    dynamic: true,
    featureLevel: 3,
    doc: 'Has no effect since release 0.5, which keeps unfinished jobs whatever their size'
  },
  'group.share.waiting.max.bytes': {
    type: 'int',
    unit: 'bytes',
    min: 1,
    max: 2 ** 31 - 1,
    default: 256 * 2 ** 20,
    dynamic: true,
    featureLevel: 3,
    doc:
      'The memory for the scheduled, retrying and blocked records of all share groups on this broker. A record takes ' +
      'about 35 bytes, or up to 100 with share.ordering=key'
  },
  'group.share.retry.backoff.ms': {
    type: 'int',
    unit: 'ms',
    min: -1,
    max: DAY_MS,
    default: -1,
    dynamic: true,
    doc:
      'The delay before a released record is delivered for the second time. It doubles with each further attempt. ' +
      'With -1, it is 0 for Kafka clients and 1000 for workers'
  },
  'group.share.retry.backoff.max.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: DAY_MS,
    default: 300_000,
    dynamic: true,
    doc: 'The maximum backoff before a released record is delivered again'
  },
  'group.share.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    min: 1_000,
    max: DAY_MS,
    default: 45_000,
    dynamic: true,
    doc: 'A member of a share group that sends no heartbeat for this long is removed from its group'
  },
  'group.share.heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 100,
    max: DAY_MS,
    default: 5_000,
    dynamic: true,
    doc: 'The heartbeat interval of the members of a share group, capped at a third of the session timeout'
  },
  'group.share.assignment.interval.ms': {
    type: 'int',
    unit: 'ms',
    min: 0,
    max: DAY_MS,
    default: 1_000,
    dynamic: true,
    doc:
      "The minimum interval between two rebalances of a share group's Kafka clients. A new member receives " +
      'partitions without waiting for the next rebalance'
  },
  'group.share.max.size': {
    type: 'int',
    unit: 'members',
    min: 1,
    max: 10_000,
    default: 200,
    dynamic: true,
    doc: 'The maximum number of members in a share group, including workers'
  },
  'group.share.max.share.sessions': {
    type: 'int',
    unit: 'sessions',
    min: 1,
    max: 1_000_000,
    default: 2_000,
    dynamic: true,
    doc: 'The maximum number of share sessions on this broker. A member has one on each broker that it fetches from'
  }
} as const satisfies KeyTable
