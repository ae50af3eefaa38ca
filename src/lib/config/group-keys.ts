// The settings of a group, and the controller settings that limit them. As in Kafka, the group setting NAME takes its
// default from the broker setting `group.NAME`, if there is one.

import { COORDINATOR_KEYS } from './coordinator-keys.ts'
import { DAY_MS, type KeyTable } from './key.ts'
import { SHARE_KEYS } from './share-keys.ts'

/** Matches `by_duration:` and an ISO 8601 duration, and captures its days, hours, minutes and seconds. */
export const BY_DURATION =
  /^by_duration:[Pp](?=.)(?:(\d{1,9})[Dd])?(?:[Tt](?=.)(?:(\d{1,9})[Hh])?(?:(\d{1,9})[Mm])?(?:(\d{1,12}(?:\.\d{0,9})?)[Ss])?)?$/

export const DEAD_LETTER_TOPIC_KEY = 'errors.deadletterqueue.topic.name'
export const WORKER_OPTIONS_KEY = 'share.worker.options'
export const COPIED_SETTINGS_KEY = 'share.mirror.copied'
export const REPLACED_SETTINGS_KEY = 'share.mirror.replaced'

export const GROUP_KEYS = {
  'consumer.heartbeat.interval.ms': {
    ...COORDINATOR_KEYS['group.consumer.heartbeat.interval.ms'],
    doc: 'The heartbeat interval of members that use the consumer protocol, capped at a third of the session timeout'
  },
  'consumer.session.timeout.ms': {
    ...COORDINATOR_KEYS['group.consumer.session.timeout.ms'],
    doc: 'The session timeout of members that use the consumer protocol'
  },
  [DEAD_LETTER_TOPIC_KEY]: {
    type: 'text',
    default: '',
    form: /^(?!__|\.\.?$)[A-Za-z0-9._-]{0,249}$/,
    expected: 'a valid topic name that does not start with "__"',
    dynamic: true,
    doc:
      'The topic to which a share group writes the records that were rejected or reached the delivery limit. If it ' +
      'is empty, a queue of workers keeps them internally, and other groups discard them. Setting it requires ' +
      'permission to write to that topic'
  },
  'errors.deadletterqueue.copy.record.enable': {
    type: 'bool',
    default: true,
    dynamic: true,
    doc: 'Whether a dead letter contains the key, value and headers of the original record'
  },
  'share.assignment.interval.ms': SHARE_KEYS['group.share.assignment.interval.ms'],
  'share.auto.offset.reset': {
    type: 'text',
    default: 'latest',
    workerDefault: 'earliest',
    form: new RegExp(`^earliest$|^latest$|${BY_DURATION.source}`),
    expected: 'earliest, latest, or by_duration: followed by an ISO 8601 duration such as PT1H',
    dynamic: true,
    doc:
      'Where a share group starts in a partition that it has not read before: `earliest`, `latest`, or a time ago ' +
      'such as `by_duration:PT1H`'
  },
  'share.dead.jobs.keep': {
    type: 'bool',
    default: false,
    workerDefault: true,
    dynamic: true,
    featureLevel: 3,
    doc: 'Whether a share group without a dead-letter topic keeps its dead jobs'
  },
  'share.delay.enable': {
    type: 'bool',
    default: false,
    workerDefault: true,
    dynamic: true,
    featureLevel: 3,
    doc: 'Whether a record waits until the time in its header `weir.deliver.at`'
  },
  'share.delivery.count.limit': SHARE_KEYS['group.share.delivery.count.limit'],
  'share.heartbeat.interval.ms': SHARE_KEYS['group.share.heartbeat.interval.ms'],
  'share.hold.enable': {
    type: 'bool',
    default: false,
    workerDefault: true,
    defaultFrom: 'share.delay.enable',
    dynamic: true,
    featureLevel: 4,
    doc: "Whether retention and compaction wait for the group's unfinished records"
  },
  'share.isolation.level': {
    type: 'enum',
    values: ['read_committed', 'read_uncommitted'],
    default: 'read_uncommitted',
    workerDefault: 'read_committed',
    dynamic: true,
    doc: 'With `read_committed`, a share group receives no records of open or aborted transactions'
  },
  [COPIED_SETTINGS_KEY]: {
    type: 'text',
    default: '',
    form: /^(?=.{0,4000}$)(?:\d+(?:,[a-z.]+=[^,]*)*)?$/,
    expected: "a mirror's id and comma-separated NAME=VALUE pairs, of at most 4000 characters in total",
    dynamic: true,
    internal: true,
    featureLevel: 4,
    doc:
      'The settings that a mirror has last copied. Brokers record them, so that the mirror does not undo a change ' +
      'that was made in this cluster'
  },
  [REPLACED_SETTINGS_KEY]: {
    type: 'text',
    default: '',
    form: /^(?=.{0,4000}$)(?:[a-z.]+=[^,]*(?:,[a-z.]+=[^,]*)*)?$/,
    expected: 'comma-separated NAME=VALUE pairs, of at most 4000 characters in total',
    dynamic: true,
    internal: true,
    featureLevel: 4,
    doc: 'The values of this cluster that a mirror has replaced. The mirror warns of them until this is unset'
  },
  'share.ordering': {
    type: 'enum',
    values: ['none', 'key'],
    default: 'none',
    dynamic: true,
    featureLevel: 3,
    doc:
      'With `key`, the records of each key are delivered one at a time, in offset order. It can be changed only ' +
      'while the group has no members'
  },
  'share.ordering.block.on.dead': {
    type: 'bool',
    default: false,
    dynamic: true,
    featureLevel: 4,
    doc:
      'With `share.ordering=key`, a job that dies blocks the later jobs of its key until it is redriven or canceled. ' +
      'Dead jobs are then kept even with `share.dead.jobs.keep=false`. Turning it off releases all keys'
  },
  'share.partition.max.record.locks': SHARE_KEYS['group.share.partition.max.record.locks'],
  'share.partition.max.waiting.records': SHARE_KEYS['group.share.partition.max.waiting.records'],
  'share.paused': {
    type: 'bool',
    default: false,
    dynamic: true,
    featureLevel: 3,
    doc: 'A paused share group delivers no records. Its members can still finish the records that they hold'
  },
  'share.rate.limit.duration.ms': {
    type: 'int',
    unit: 'ms',
    min: 1,
    max: DAY_MS,
    default: 1_000,
    dynamic: true,
    featureLevel: 3,
    doc: 'The length of the sliding window to which `share.rate.limit.max` applies'
  },
  'share.rate.limit.max': {
    type: 'int',
    unit: 'records',
    min: 0,
    max: 1_000_000_000,
    default: 0,
    dynamic: true,
    featureLevel: 3,
    doc:
      'The maximum number of deliveries, including retries, to all members of a share group in any period of ' +
      '`share.rate.limit.duration.ms`. With 0, there is no limit'
  },
  'share.record.lock.duration.ms': SHARE_KEYS['group.share.record.lock.duration.ms'],
  'share.renew.acknowledge.enable': {
    type: 'bool',
    default: true,
    dynamic: true,
    doc: 'Whether the members of a share group may renew their locks'
  },
  'share.retry.backoff.max.ms': SHARE_KEYS['group.share.retry.backoff.max.ms'],
  'share.retry.backoff.ms': { ...SHARE_KEYS['group.share.retry.backoff.ms'], workerDefault: 1_000 },
  'share.session.timeout.ms': SHARE_KEYS['group.share.session.timeout.ms'],
  [WORKER_OPTIONS_KEY]: {
    type: 'text',
    default: '',
    form: /^(?=.{0,2000}$)(?:[a-z.]+=[\w.-]*(?:,|$))*$/,
    expected: 'comma-separated NAME=VALUE pairs of at most 2000 characters in total',
    dynamic: true,
    internal: true,
    featureLevel: 4,
    doc:
      'The options with which workers last started. Brokers record them to distinguish a deploy from a restart, ' +
      "which must not undo an operator's change"
  }
} as const satisfies KeyTable

export type GroupKeyName = keyof typeof GROUP_KEYS

/** Returns the name of the broker setting that provides the default of a group setting, if there is one. */
export function groupDefaultsOf(name: string): readonly string[] {
  return [`group.${name}`].filter((one) => Object.hasOwn(COORDINATOR_KEYS, one) || Object.hasOwn(SHARE_KEYS, one))
}

function limit<Name extends GroupKeyName>(name: Name, bound: 'minimum' | 'maximum', value: number) {
  const scope = name === 'share.delivery.count.limit' ? ". The default applies only to Kafka's admin clients" : ''
  const doc = `The ${bound} value to which the group setting ${name} can be set${scope}`
  return { ...GROUP_KEYS[name], default: value, doc }
}

export const GROUP_LIMIT_KEYS = {
  'group.consumer.min.heartbeat.interval.ms': limit('consumer.heartbeat.interval.ms', 'minimum', 5_000),
  'group.consumer.max.heartbeat.interval.ms': limit('consumer.heartbeat.interval.ms', 'maximum', 15_000),
  'group.consumer.min.session.timeout.ms': limit('consumer.session.timeout.ms', 'minimum', 45_000),
  'group.consumer.max.session.timeout.ms': limit('consumer.session.timeout.ms', 'maximum', 60_000),
  'group.share.min.assignment.interval.ms': limit('share.assignment.interval.ms', 'minimum', 0),
  'group.share.max.assignment.interval.ms': limit('share.assignment.interval.ms', 'maximum', 15_000),
  'group.share.min.delivery.count.limit': limit('share.delivery.count.limit', 'minimum', 2),
  'group.share.max.delivery.count.limit': limit('share.delivery.count.limit', 'maximum', 10),
  'group.share.min.heartbeat.interval.ms': limit('share.heartbeat.interval.ms', 'minimum', 5_000),
  'group.share.max.heartbeat.interval.ms': limit('share.heartbeat.interval.ms', 'maximum', 15_000),
  'group.share.min.partition.max.record.locks': limit('share.partition.max.record.locks', 'minimum', 100),
  'group.share.max.partition.max.record.locks': limit('share.partition.max.record.locks', 'maximum', 4_000),
  'group.share.min.record.lock.duration.ms': limit('share.record.lock.duration.ms', 'minimum', 15_000),
  'group.share.max.record.lock.duration.ms': limit('share.record.lock.duration.ms', 'maximum', 60_000),
  'group.share.min.session.timeout.ms': limit('share.session.timeout.ms', 'minimum', 45_000),
  'group.share.max.session.timeout.ms': limit('share.session.timeout.ms', 'maximum', 60_000)
} as const satisfies KeyTable

type LimitName = keyof typeof GROUP_LIMIT_KEYS
export type GroupLimits = Readonly<Record<LimitName, number>>

/** The settings that hold the minimum and the maximum of a group setting. */
export const GROUP_RANGES: ReadonlyMap<string, readonly [min: LimitName, max: LimitName]> = new Map([
  [
    'consumer.heartbeat.interval.ms',
    ['group.consumer.min.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms']
  ],
  ['consumer.session.timeout.ms', ['group.consumer.min.session.timeout.ms', 'group.consumer.max.session.timeout.ms']],
  [
    'share.assignment.interval.ms',
    ['group.share.min.assignment.interval.ms', 'group.share.max.assignment.interval.ms']
  ],
  ['share.delivery.count.limit', ['group.share.min.delivery.count.limit', 'group.share.max.delivery.count.limit']],
  ['share.heartbeat.interval.ms', ['group.share.min.heartbeat.interval.ms', 'group.share.max.heartbeat.interval.ms']],
  [
    'share.partition.max.record.locks',
    ['group.share.min.partition.max.record.locks', 'group.share.max.partition.max.record.locks']
  ],
  [
    'share.record.lock.duration.ms',
    ['group.share.min.record.lock.duration.ms', 'group.share.max.record.lock.duration.ms']
  ],
  ['share.session.timeout.ms', ['group.share.min.session.timeout.ms', 'group.share.max.session.timeout.ms']]
])
