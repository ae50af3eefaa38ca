// The configuration keys that admin requests can read and set: those of keys.ts, and those that only Kafka's tools
// know. The latter may be set to any value that does not mislead, so that scripts and mirrors for Kafka keep working.

import { fault, type Fault } from '../base/error-code.ts'
import { fixed, KAFKA_BROKER_KEYS, shapeOf } from './kafka-broker-keys.ts'
import {
  BROKER_KEYS,
  CONTROLLER_KEYS,
  formatValue,
  lookup,
  parseValue,
  TOPIC_KEYS,
  topicConfig,
  unknownKey,
  type BrokerConfig,
  type ControllerConfig,
  type Key,
  type KeyTable
} from './keys.ts'

export { kafkaBrokerValues } from './kafka-broker-keys.ts'

/** Longest value that the older versions of Kafka's DescribeConfigs can carry. */
const VALUE_CHARS_MAX = 32_767
const NO_TIERS = 'No effect, as in Kafka without tiered storage'

const THROTTLED_REPLICAS: Key = {
  type: 'text',
  list: true,
  default: '',
  dynamic: true,
  like: 'partition:broker pairs with commas, or `*`',
  form: /^\*$|^[\s,]*(\d+:\d+\s*(,[\s,]*|$))*$/,
  doc: 'No effect, as in Kafka without a throttle rate. Setting a rate is rejected: replication is not throttled'
}

function flag(doc: string): Key {
  return { type: 'bool', default: false, dynamic: true, doc }
}

function tieringLimit(unit: string, min: number, byDefault: number): Key {
  return { type: 'int', unit, min, max: Number.MAX_SAFE_INTEGER, default: byDefault, dynamic: true, doc: NO_TIERS }
}

/** Topic settings of Kafka that are validated and stored, but do not change what a broker does. */
const KAFKA_TOPIC_KEYS: KeyTable = {
  'compression.lz4.level': {
    type: 'int',
    unit: '',
    min: 1,
    max: 17,
    default: 9,
    dynamic: true,
    doc: 'No effect: the leader recompresses with the fast mode of LZ4, as Kafka does at level 9'
  },
  'errors.deadletterqueue.group.enable': flag('No effect: there are no share groups'),
  'follower.replication.throttled.replicas': THROTTLED_REPLICAS,
  'leader.replication.throttled.replicas': THROTTLED_REPLICAS,
  'local.retention.bytes': tieringLimit('bytes', -2, -2),
  'local.retention.ms': tieringLimit('ms', -2, -2),
  preallocate: flag('No effect: with flush.mode=sync files always grow up to 64 KiB ahead of their records'),
  'remote.copy.lag.bytes': tieringLimit('bytes', -1, -1),
  'remote.copy.lag.ms': tieringLimit('ms', -1, 0),
  'remote.log.copy.disable': flag(NO_TIERS),
  'remote.log.delete.on.disable': flag(NO_TIERS),
  'remote.storage.enable': fixed('bool', 'false', 'There is no tiered storage: all records stay on the brokers')
}

/** Keys of controllers that Kafka's tools expect from brokers. */
const KEYS_OF_CONTROLLERS = ['num.partitions', 'default.replication.factor', 'broker.session.timeout.ms'] as const

export const ADMIN_KEYS: Readonly<Record<'topic' | 'broker', KeyTable>> = {
  topic: { ...TOPIC_KEYS, ...KAFKA_TOPIC_KEYS },
  broker: {
    ...KAFKA_BROKER_KEYS,
    ...BROKER_KEYS,
    ...Object.fromEntries(KEYS_OF_CONTROLLERS.map((name) => [name, CONTROLLER_KEYS[name]]))
  }
}

// ---- spellings --------------------------------------------------------------------------------------------

const JAVA_LONG = /^[+-]?0*(\d{1,19})$/
/** The digits of 2^63. */
const LONG_END = '9223372036854775808'
const JAVA_DOUBLE = /^([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)[fd]?$/i
/** Longer texts are not numbers. */
const NUMBER_CHARS_MAX = 100

/**
 * The value to store for a topic setting; `text` itself when it is already plain, or invalid. Kafka accepts more
 * spellings than `parseValue` does: surrounding spaces, `+5`, `True`, `1.0E-4`, integers of 64 bits. They are rewritten
 * so that clients and earlier releases only see plain values.
 */
export function plainTopicValue(name: string, text: string): string {
  const key = lookup(ADMIN_KEYS.topic, name)
  if (key === undefined || text.length > VALUE_CHARS_MAX || parseValue(name, key, text).ok) return text
  const plain = respell(key, text.trim())
  return parseValue(name, key, plain).ok ? plain : text
}

function respell(key: Key, text: string): string {
  if (key.type === 'bool' || (key.type === 'fixed' && key.shape === 'bool')) return text.toLowerCase()
  if (key.type === 'enum' && key.list === true) return [...new Set(text.split(',').map((item) => item.trim()))].join()
  if (text.length > NUMBER_CHARS_MAX) return text
  return key.type === 'int' ? plainInteger(text) : key.type === 'double' ? plainDecimal(text) : text
}

/** Integers beyond ±(2^53−1) become that limit: as a time or a size, neither is ever reached. */
function plainInteger(text: string): string {
  const digits = JAVA_LONG.exec(text)?.[1]?.padStart(LONG_END.length, '0')
  if (digits === undefined || digits > LONG_END || (digits === LONG_END && !text.startsWith('-'))) return text
  return String(Math.min(Math.max(Number(text), Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER))
}

function plainDecimal(text: string): string {
  const digits = JAVA_DOUBLE.exec(text)?.[1]
  // Adding 0 turns -0 into 0.
  return digits === undefined
    ? text
    : (Number(digits) + 0).toLocaleString('en-US', { useGrouping: false, maximumFractionDigits: 20 })
}

// ---- checks -----------------------------------------------------------------------------------------------

/**
 * Checks the configuration that an admin sets on a topic: keys, types, ranges, contradictions. Undefined when valid.
 */
export function checkTopicConfigs(entries: ReadonlyMap<string, string>): Fault | undefined {
  for (const [name, text] of entries) {
    const key = lookup(ADMIN_KEYS.topic, name)
    if (key === undefined) return unknownKey(ADMIN_KEYS.topic, 'topic', name)
    if (text.length > VALUE_CHARS_MAX) {
      return fault('INVALID_CONFIG', `${name} has ${text.length} characters: at most ${VALUE_CHARS_MAX} are allowed`)
    }
    const parsed = parseValue(name, key, text)
    if (!parsed.ok) return parsed.fault
  }
  const config = topicConfig(entries)
  if (config['compression.gzip.level'] === 0) {
    return fault('INVALID_CONFIG', 'compression.gzip.level=0: expected 1 to 9, or -1 for the default')
  }
  if (config['min.compaction.lag.ms'] > config['max.compaction.lag.ms']) {
    return fault(
      'INVALID_CONFIG',
      `min.compaction.lag.ms=${config['min.compaction.lag.ms']} is above ` +
        `max.compaction.lag.ms=${config['max.compaction.lag.ms']}`,
      'lower the first or raise the second'
    )
  }
  return undefined
}

// ---- description ------------------------------------------------------------------------------------------

export interface DescribedValue {
  readonly key: string
  readonly value: string
  /** topic, broker, cluster, static or default. */
  readonly source: string
  readonly type: string
  readonly unit: string
  readonly doc: string
  readonly defaultValue: string
  /** Cannot be changed while the broker runs. */
  readonly readOnly: boolean
}

/** Every key with its effective value and source: the first layer that sets it, otherwise the default. */
export function describeValues(
  table: KeyTable,
  layers: readonly (readonly [string, ReadonlyMap<string, string>])[]
): DescribedValue[] {
  return Object.entries(table)
    .flatMap(([key, row]) => {
      const layer = layers.find(([, entries]) => entries.has(key))
      if (layer === undefined && row.internal === true) return []
      const defaultValue = formatValue(row.default)
      return {
        key,
        value: layer?.[1].get(key) ?? defaultValue,
        source: layer?.[0] ?? 'default',
        type: shapeOf(row),
        unit: 'unit' in row ? row.unit : '',
        doc: row.doc,
        defaultValue,
        readOnly: row.dynamic !== true
      }
    })
    .sort((a, b) => (a.key < b.key ? -1 : 1))
}

/** The values in a broker's configuration that differ from the defaults. */
export function changedByFiles(config: BrokerConfig): ReadonlyMap<string, string> {
  return new Map(
    Object.entries<Key>(BROKER_KEYS).flatMap(([name, key]) => {
      const value = formatValue(config[name as keyof BrokerConfig])
      return value === formatValue(key.default) ? [] : [[name, value]]
    })
  )
}

/** The values of a controller that Kafka's tools expect from brokers. */
export function controllerValues(config: ControllerConfig): ReadonlyMap<string, string> {
  return new Map(KEYS_OF_CONTROLLERS.map((name) => [name, String(config[name])]))
}
