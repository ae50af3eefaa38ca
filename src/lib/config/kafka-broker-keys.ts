// The Kafka broker settings that Kafka's tools read, with the values that apply to a Weir broker. Each value is either
// fixed or derived from one of Weir's own settings.

import { defaultProtocol } from './kafka-listeners.ts'
import { BROKER_KEYS, formatValue, TOPIC_KEYS, type FixedKey, type Key, type KeyTable } from './keys.ts'
import { defaultsOf, TOPIC_DEFAULT_KEYS } from './topic-default-keys.ts'

/** The value that means "no limit" in Kafka's tools. */
const NO_LIMIT = formatValue(Number.MAX_SAFE_INTEGER)
const REQUEST_BYTES = 100 * 1024 * 1024
const SINGLE_EVENT_LOOP = 'A broker runs on a single event loop'

/** Returns the size limit of a Kafka request. Clients assume Kafka's default, and resend a rejected request forever. */
export function kafkaRequestBytes(maxRequestBytes: number): number {
  return maxRequestBytes === BROKER_KEYS['max.request.bytes'].default ? REQUEST_BYTES : maxRequestBytes
}

/** Defines a setting that accepts only one value. Setting it to that value succeeds, so Kafka scripts keep working. */
export function fixed(shape: FixedKey['shape'], value: string, doc: string): FixedKey {
  return { type: 'fixed', shape, default: value, dynamic: true, doc }
}

/** Defines a read-only setting that is derived from a broker's configuration or registration by `kafkaBrokerValues`. */
function derived(shape: FixedKey['shape'], value: string, doc: string): FixedKey {
  return { type: 'fixed', shape, default: value, doc }
}

/** Returns the type that Kafka reports for a setting. An integer whose range exceeds 32 bits is a `long`. */
export function shapeOf(key: Key): FixedKey['shape'] {
  if (key.type === 'fixed') return key.shape
  if ('list' in key) return 'list'
  return key.type === 'int' && key.max > 2 ** 31 - 1 ? 'long' : key.type
}

/**
 * The broker settings that have no default of their own in Kafka, each with the setting and value that Kafka falls back
 * to. Kafka lists the fallback as a synonym only if the broker setting is set.
 */
const FALLBACKS: ReadonlyMap<string, Synonym | undefined> = new Map([
  ['log.flush.mode', undefined],
  ['internal.log.segment.bytes', undefined],
  ['log.flush.interval.ms', { key: 'log.flush.scheduler.interval.ms', value: NO_LIMIT }],
  ...['log.retention', 'log.roll', 'log.roll.jitter'].map((stem) => {
    const key = `${stem}.hours`
    return [`${stem}.ms`, { key, value: formatValue(TOPIC_DEFAULT_KEYS[key]!.default) }] as const
  })
])
const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ...Object.keys(TOPIC_KEYS).flatMap((name) =>
    defaultsOf(name)
      .slice(0, 1)
      .map((alias) => [name, alias.name] as const)
  ),
  ['compression.lz4.level', 'compression.lz4.level'],
  ...['local.retention.bytes', 'local.retention.ms', 'preallocate', 'remote.copy.lag.bytes', 'remote.copy.lag.ms'].map(
    (name) => [name, `log.${name}`] as const
  )
])

interface Synonym {
  readonly key: string
  readonly value: string
}

/**
 * Returns the synonym that Kafka's DescribeConfigs response lists for the built-in default of a setting, if any.
 * `isInherited` is true if a broker, the cluster or a file sets a value.
 */
export function defaultSynonymOf(
  scope: 'topic' | 'broker',
  { key: name, defaultValue }: { readonly key: string; readonly defaultValue: string },
  isInherited: boolean
): Synonym | undefined {
  const key = scope === 'topic' ? SYNONYMS.get(name) : name
  if (key === undefined) return undefined
  if (!FALLBACKS.has(key)) return { key, value: defaultValue }
  return isInherited ? FALLBACKS.get(key) : undefined
}

export const KAFKA_BROKER_KEYS: KeyTable = {
  'advertised.listeners': derived('text', '', 'The addresses that this broker advertises to Kafka clients'),
  'authorizer.class.name': fixed('text', '', 'Not used. ACLs are enforced when super.users is set'),
  'auto.leader.rebalance.enable': fixed('bool', 'true', 'Governed by the controller setting leader.rebalance.delay.ms'),
  'broker.id': derived('int', '-1', 'The value of node.id'),
  'broker.rack': derived('text', '', 'The value of the `rack` setting'),
  'controlled.shutdown.enable': fixed('bool', 'true', 'On SIGTERM, a broker transfers leadership before it exits'),
  'controller.quorum.voters': derived('list', '', 'The value of the `controllers` setting'),
  'delete.topic.enable': fixed('bool', 'true', 'Topic deletion is always enabled'),
  'listener.security.protocol.map': derived(
    'text',
    'PLAINTEXT:PLAINTEXT',
    'Derived from kafka.security, or from tls.mode and tls.client.auth'
  ),
  listeners: derived('text', '', 'The value of kafka.listen'),
  'log.cleaner.enable': fixed('bool', 'true', 'Topics with cleanup.policy=compact are always compacted'),
  'log.cleaner.threads': fixed('int', '1', 'Logs are compacted one at a time'),
  'log.dir': derived('text', '', 'The value of data.dir'),
  'log.dirs': derived('text', '', 'The value of data.dir'),
  'log.preallocate': fixed('bool', 'false', 'Segment files are not preallocated to their full size'),
  'num.io.threads': fixed('int', '1', SINGLE_EVENT_LOOP),
  'num.network.threads': fixed('int', '1', SINGLE_EVENT_LOOP),
  'process.roles': fixed('list', 'broker', 'Controllers always run as separate nodes'),
  'remote.log.storage.system.enable': fixed(
    'bool',
    'false',
    'Reported as true if remote.storage.url is set, which is what enables tiered storage'
  ),
  'replica.alter.log.dirs.io.max.bytes.per.second': fixed('long', NO_LIMIT, 'A broker has one data directory'),
  'security.inter.broker.protocol': derived('text', 'PLAINTEXT', 'Derived from tls.mode'),
  'socket.request.max.bytes': derived(
    'int',
    formatValue(REQUEST_BYTES),
    '100 MiB, or max.request.bytes if that is changed'
  )
}

/**
 * Returns the values of a broker's derived settings, omitting empty ones. `files` contains the values in the broker's
 * static configuration that differ from the defaults.
 */
export function kafkaBrokerValues(
  broker: { readonly id: number; readonly rack: string; readonly kafkaAddress: string },
  files: ReadonlyMap<string, string>
): ReadonlyMap<string, string> {
  const fileValue = (key: keyof typeof BROKER_KEYS) => files.get(key) ?? ''
  const protocol = defaultProtocol({
    'tls.mode': fileValue('tls.mode'),
    'tls.client.auth': fileValue('tls.client.auth')
  })
  const listener = (address: string) =>
    address === '' || address.includes('://') ? address : `${protocol}://${address}`
  const security = fileValue('kafka.security')
  const values: readonly (readonly [string, string])[] = [
    ['advertised.listeners', listener(broker.kafkaAddress)],
    ['broker.id', String(broker.id)],
    ['broker.rack', broker.rack],
    ['controller.quorum.voters', fileValue('controllers')],
    ['listener.security.protocol.map', security === '' ? `${protocol}:${protocol}` : security],
    ['security.inter.broker.protocol', fileValue('tls.mode') === 'required' ? 'SSL' : 'PLAINTEXT'],
    ['listeners', listener(fileValue('kafka.listen'))],
    ['log.dir', fileValue('data.dir')],
    ['log.dirs', fileValue('data.dir')],
    ['remote.log.storage.system.enable', fileValue('remote.storage.url') === '' ? '' : 'true'],
    ['socket.request.max.bytes', fileValue('max.request.bytes')]
  ]
  return new Map(values.filter(([, value]) => value !== ''))
}
