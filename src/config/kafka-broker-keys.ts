// Settings of Kafka's brokers that its tools read, with the values that apply to our brokers. Some have another name in
// our configuration; the others are fixed.

import { protocolByDefault } from './kafka-listeners.ts'
import { BROKER_KEYS, formatValue, TOPIC_KEYS, type FixedKey, type Key, type KeyTable } from './keys.ts'

/** The value that means "no limit" in Kafka's tools. */
const NO_LIMIT = formatValue(Number.MAX_SAFE_INTEGER)
const HOUR_MS = 3_600_000
const REQUEST_BYTES = formatValue(BROKER_KEYS['max.request.bytes'].default)
const NO_THROTTLE = 'Replication is not throttled'
const ONE_LOOP = 'A broker is one event loop'

/** A key with a single value, which may be set, so that scripts for Kafka keep working. */
export function fixed(shape: FixedKey['shape'], value: string, doc: string): FixedKey {
  return { type: 'fixed', shape, default: value, dynamic: true, doc }
}

/** A key whose value comes from the configuration or registration of a broker: see `kafkaBrokerValues`. */
function derived(shape: FixedKey['shape'], value: string, doc: string): FixedKey {
  return { type: 'fixed', shape, default: value, doc }
}

/** Type of the value as Kafka names it; `long` when 32 bits are not enough. */
export function shapeOf(key: Key): FixedKey['shape'] {
  if (key.type === 'fixed') return key.shape
  if ('list' in key) return 'list'
  return key.type === 'int' && key.max > 2 ** 31 - 1 ? 'long' : key.type
}

/** Key of a broker in Kafka -> the topic key whose default it sets. */
const TOPIC_DEFAULTS = {
  'compression.type': 'compression.type',
  'log.cleaner.delete.retention.ms': 'delete.retention.ms',
  'log.cleaner.max.compaction.lag.ms': 'max.compaction.lag.ms',
  'log.cleaner.min.cleanable.ratio': 'min.cleanable.dirty.ratio',
  'log.cleaner.min.compaction.lag.ms': 'min.compaction.lag.ms',
  'log.cleanup.policy': 'cleanup.policy',
  'log.flush.interval.messages': 'flush.messages',
  'log.flush.interval.ms': 'flush.ms',
  'log.index.interval.bytes': 'index.interval.bytes',
  'log.index.size.max.bytes': 'segment.index.bytes',
  'log.message.timestamp.after.max.ms': 'message.timestamp.after.max.ms',
  'log.message.timestamp.before.max.ms': 'message.timestamp.before.max.ms',
  'log.message.timestamp.type': 'message.timestamp.type',
  'log.retention.bytes': 'retention.bytes',
  'log.retention.ms': 'retention.ms',
  'log.roll.ms': 'segment.ms',
  'log.segment.bytes': 'segment.bytes',
  'log.segment.delete.delay.ms': 'file.delete.delay.ms',
  'message.max.bytes': 'max.message.bytes',
  'min.insync.replicas': 'min.insync.replicas',
  'unclean.leader.election.enable': 'unclean.leader.election.enable'
} as const satisfies Readonly<Record<string, keyof typeof TOPIC_KEYS>>

/** Kafka lists no default for the broker's key of these, although there is one. */
const WITHOUT_SYNONYM: ReadonlySet<string> = new Set(['flush.ms', 'retention.ms', 'segment.ms'])
const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ...Object.entries(TOPIC_DEFAULTS).map(([name, topicKey]) => [topicKey, name] as const),
  ...[
    'compression.gzip.level',
    'compression.lz4.level',
    'compression.zstd.level',
    'max.decompressed.message.bytes'
  ].map((name) => [name, name] as const),
  ...['local.retention.bytes', 'local.retention.ms', 'preallocate', 'remote.copy.lag.bytes', 'remote.copy.lag.ms'].map(
    (name) => [name, `log.${name}`] as const
  )
])

/** The broker's key under which Kafka's DescribeConfigs lists the default of a topic's key, if it does. */
export function defaultSynonymOf(topicKey: string): string | undefined {
  return WITHOUT_SYNONYM.has(topicKey) ? undefined : SYNONYMS.get(topicKey)
}

export const KAFKA_BROKER_KEYS: KeyTable = {
  ...Object.fromEntries(
    Object.entries(TOPIC_DEFAULTS).map(([name, topicKey]): [string, FixedKey] => {
      const key: Key = TOPIC_KEYS[topicKey]
      return [name, fixed(shapeOf(key), formatValue(key.default), `Topics that set no ${topicKey} have this`)]
    })
  ),
  'advertised.listeners': derived('text', '', 'Where Kafka clients reach this broker'),
  'authorizer.class.name': fixed('text', '', 'ACLs are in force when there are super.users'),
  'auto.leader.rebalance.enable': fixed('bool', 'true', 'leader.rebalance.delay.ms of the controllers says when'),
  'broker.id': derived('int', '-1', 'As node.id'),
  'broker.rack': derived('text', '', 'As rack'),
  'controlled.shutdown.enable': fixed('bool', 'true', 'SIGTERM hands leadership over first'),
  'controller.quorum.voters': derived('list', '', 'As controllers'),
  'delete.topic.enable': fixed('bool', 'true', 'Topics can be deleted'),
  'follower.replication.throttled.rate': fixed('long', NO_LIMIT, NO_THROTTLE),
  'leader.replication.throttled.rate': fixed('long', NO_LIMIT, NO_THROTTLE),
  'listener.security.protocol.map': derived('text', 'PLAINTEXT:PLAINTEXT', 'As tls.mode and sasl.enabled.mechanisms'),
  listeners: derived('text', '', 'As kafka.listen'),
  'log.cleaner.enable': fixed('bool', 'true', 'Topics with cleanup.policy=compact are compacted'),
  'log.cleaner.threads': fixed('int', '1', 'One log is compacted at a time'),
  'log.dir': derived('text', '', 'As data.dir'),
  'log.dirs': derived('text', '', 'As data.dir'),
  'log.preallocate': fixed('bool', 'false', 'Segments grow as they are written'),
  'log.retention.hours': fixed('int', String(TOPIC_KEYS['retention.ms'].default / HOUR_MS), 'As log.retention.ms'),
  'log.roll.hours': fixed('int', String(TOPIC_KEYS['segment.ms'].default / HOUR_MS), 'As log.roll.ms'),
  'num.io.threads': fixed('int', '1', ONE_LOOP),
  'num.network.threads': fixed('int', '1', ONE_LOOP),
  'process.roles': fixed('list', 'broker', 'Controllers are nodes of their own'),
  'remote.log.storage.system.enable': fixed('bool', 'false', 'Everything stays on the disks of the brokers'),
  'replica.alter.log.dirs.io.max.bytes.per.second': fixed('long', NO_LIMIT, 'A broker has one data directory'),
  'security.inter.broker.protocol': derived('text', 'PLAINTEXT', 'As tls.mode'),
  'socket.request.max.bytes': derived('int', REQUEST_BYTES, 'As max.request.bytes')
}

/**
 * The derived values of a broker that differ from their default. `files` has the values in its configuration that
 * differ from theirs.
 */
export function kafkaBrokerValues(
  broker: { readonly id: number; readonly rack: string; readonly kafkaAddress: string },
  files: ReadonlyMap<string, string>
): ReadonlyMap<string, string> {
  const fileValue = (key: keyof typeof BROKER_KEYS) => files.get(key) ?? ''
  const protocol = protocolByDefault({
    'tls.mode': fileValue('tls.mode'),
    'tls.client.auth': fileValue('tls.client.auth')
  })
  const listener = (address: string) =>
    address === '' || address.includes('://') ? address : `${protocol}://${address}`
  const own = fileValue('kafka.security')
  const values: readonly (readonly [string, string])[] = [
    ['advertised.listeners', listener(broker.kafkaAddress)],
    ['broker.id', String(broker.id)],
    ['broker.rack', broker.rack],
    ['controller.quorum.voters', fileValue('controllers')],
    ['listener.security.protocol.map', own === '' ? `${protocol}:${protocol}` : own],
    ['security.inter.broker.protocol', fileValue('tls.mode') === 'required' ? 'SSL' : 'PLAINTEXT'],
    ['listeners', listener(fileValue('kafka.listen'))],
    ['log.dir', fileValue('data.dir')],
    ['log.dirs', fileValue('data.dir')],
    ['socket.request.max.bytes', fileValue('max.request.bytes')]
  ]
  return new Map(values.filter(([, value]) => value !== ''))
}
