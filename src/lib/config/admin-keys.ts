// The settings that admin requests can describe and alter. These are the settings in keys.ts, plus Kafka settings that
// have no effect in Weir. Weir accepts those Kafka settings so that scripts and mirroring tools written for Kafka keep
// working. However, it rejects a value that would appear to enable an unsupported feature.

import { fault, type Fault } from '../base/error-code.ts'
import type { AdminScope } from './admin-resources.ts'
import { KAFKA_BROKER_KEYS, shapeOf } from './kafka-broker-keys.ts'
import {
  BROKER_KEYS,
  CONTROLLER_KEYS,
  formatValue,
  GROUP_KEYS,
  lookup,
  parseValue,
  TOPIC_KEYS,
  unknownKey,
  type Key,
  type KeyTable,
  type TopicConfig
} from './keys.ts'
import { layerValues, topicConfig, type Layer } from './resolver.ts'
import { withoutUnit } from './units.ts'

export { kafkaBrokerValues } from './kafka-broker-keys.ts'
export { topicSettingLevel } from './level-one-settings.ts'

/** The maximum length of a value in older versions of Kafka's DescribeConfigs response. */
const VALUE_CHARS_MAX = 32_767

function throttledReplicas(role: 'leader' | 'follower'): Key {
  return {
    type: 'text',
    list: true,
    default: '',
    dynamic: true,
    expected: 'comma-separated partition:broker pairs, or `*`',
    form: /^\*$|^[\s,]*(\d+:\d+\s*(,[\s,]*|$))*$/,
    doc:
      `The ${role} replicas whose out-of-sync replication is limited by the broker setting ` +
      `${role}.replication.throttled.rate, as partition:broker pairs, or \`*\` for all`
  }
}

function flag(doc: string): Key {
  return { type: 'bool', default: false, dynamic: true, doc }
}

/** Kafka topic settings that have no default on the broker. Except for the throttled replicas, they have no effect. */
const KAFKA_TOPIC_KEYS: KeyTable = {
  'compression.lz4.level': {
    type: 'int',
    unit: '',
    min: 1,
    max: 17,
    default: 9,
    dynamic: true,
    doc: 'Has no effect. The leader always recompresses with the fast mode of LZ4. Kafka uses the same mode when this setting has its default value of 9'
  },
  'errors.deadletterqueue.group.enable': flag(
    'Has no effect. Any topic can receive dead letters, if whoever configures the group may write to it'
  ),
  'follower.replication.throttled.replicas': throttledReplicas('follower'),
  'leader.replication.throttled.replicas': throttledReplicas('leader'),
  preallocate: flag(
    'Has no effect. Preallocation depends on flush.mode instead. In sync mode, up to 64 KiB is preallocated after the last record of the active segment'
  )
}

/** The dynamic controller settings, which are described and altered as part of the brokers' configuration. */
const CONTROLLER_KEYS_ON_BROKERS: KeyTable = Object.fromEntries(
  Object.entries<Key>(CONTROLLER_KEYS)
    .filter(([name]) => lookup(BROKER_KEYS, name) === undefined)
    .filter(([, key]) => key.dynamic === true)
    .map(([name, key]) => [name, { ...key, clusterWide: true }])
)

export const ADMIN_KEYS: Readonly<Record<AdminScope, KeyTable>> = {
  group: GROUP_KEYS,
  topic: { ...TOPIC_KEYS, ...KAFKA_TOPIC_KEYS },
  broker: { ...KAFKA_BROKER_KEYS, ...BROKER_KEYS, ...CONTROLLER_KEYS_ON_BROKERS }
}

/** True if a topic, a group, a broker or a controller has a setting of this name. */
export function isKnownSetting(name: string): boolean {
  return [...Object.values(ADMIN_KEYS), CONTROLLER_KEYS].some((table) => lookup(table, name) !== undefined)
}

// ---- normalization ----------------------------------------------------------------------------------------

const JAVA_LONG = /^[+-]?0*(\d{1,19})$/
/** The decimal digits of 2^63, which is the bound of a Java long. */
const LONG_LIMIT_DIGITS = '9223372036854775808'
const JAVA_DOUBLE = /^([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)[fd]?$/i
/** Longer strings are not parsed as numbers. */
const NUMBER_CHARS_MAX = 100

/**
 * Returns the normalized form in which a setting is stored, or `text` if it is already normalized or is invalid. Admin
 * requests accept more notations than `parseValue` does: units, and Kafka's surrounding spaces, `+5`, `True`, `1.0E-4`
 * and 64-bit integers. Normalizing these notations ensures that clients and earlier releases can parse every stored
 * value.
 */
export function normalizeValue(name: string, key: Key, text: string): string {
  if (text.length > VALUE_CHARS_MAX || parseValue(name, key, text).ok) return text
  const plain = normalize(key, withoutUnit(key, text.trim()))
  return parseValue(name, key, plain).ok ? plain : text
}

export function normalizeSetting(scope: AdminScope, name: string, text: string): string {
  const key = lookup(ADMIN_KEYS[scope], name)
  return key === undefined ? text : normalizeValue(name, key, text)
}

function normalize(key: Key, text: string): string {
  if (key.type === 'bool' || (key.type === 'fixed' && key.shape === 'bool')) return text.toLowerCase()
  if (key.type === 'enum' && key.list === true) return [...new Set(text.split(',').map((item) => item.trim()))].join()
  if (text.length > NUMBER_CHARS_MAX) return text
  return key.type === 'int' ? normalizeInteger(text) : key.type === 'double' ? normalizeDecimal(text) : text
}

/** Clamps a 64-bit integer to ±(2^53−1). No duration or size reaches that limit in practice. */
function normalizeInteger(text: string): string {
  const digits = JAVA_LONG.exec(text)?.[1]?.padStart(LONG_LIMIT_DIGITS.length, '0')
  if (digits === undefined || digits > LONG_LIMIT_DIGITS || (digits === LONG_LIMIT_DIGITS && !text.startsWith('-')))
    return text
  return String(Math.min(Math.max(Number(text), Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER))
}

function normalizeDecimal(text: string): string {
  const digits = JAVA_DOUBLE.exec(text)?.[1]
  // Adding 0 normalizes -0 to 0.
  return digits === undefined
    ? text
    : (Number(digits) + 0).toLocaleString('en-US', { useGrouping: false, maximumFractionDigits: 20 })
}

// ---- validation -------------------------------------------------------------------------------------------

/** Validates the names, types, ranges and consistency of topic settings. Returns the first error, if any. */
export function checkTopicConfigs(entries: ReadonlyMap<string, string>): Fault | undefined {
  for (const [name, text] of entries) {
    const key = lookup(ADMIN_KEYS.topic, name)
    if (key === undefined) return unknownKey(ADMIN_KEYS.topic, 'topic', name)
    if (text.length > VALUE_CHARS_MAX) {
      return fault('INVALID_CONFIG', `${name} is too long: ${text.length} characters, limit ${VALUE_CHARS_MAX}`)
    }
    const parsed = parseValue(name, key, text)
    if (!parsed.ok) return parsed.fault
  }
  return checkTopicConfig(topicConfig([['topic', entries]]))
}

/** Checks the rules that the ranges of the individual topic settings cannot express. */
export function checkTopicConfig(config: TopicConfig): Fault | undefined {
  if (config['compression.gzip.level'] === 0) {
    return fault('INVALID_CONFIG', 'compression.gzip.level=0: expected 1 to 9, or -1 for the default')
  }
  if (config['min.compaction.lag.ms'] > config['max.compaction.lag.ms']) {
    return fault(
      'INVALID_CONFIG',
      `min.compaction.lag.ms=${config['min.compaction.lag.ms']} is greater than ` +
        `max.compaction.lag.ms=${config['max.compaction.lag.ms']}`,
      'decrease min.compaction.lag.ms or increase max.compaction.lag.ms'
    )
  }
  return undefined
}

// ---- description ------------------------------------------------------------------------------------------

export interface DescribedValue {
  readonly key: string
  readonly value: string
  /** Where the value comes from: `topic`, `group`, `safest`, `broker`, `cluster`, `static` or `default`. */
  readonly source: string
  readonly type: string
  readonly unit: string
  readonly doc: string
  readonly defaultValue: string
  /** True if the setting cannot be changed while the broker is running. */
  readonly readOnly: boolean
  /** The value in every layer that sets it, in order of precedence. The last one is the built-in default. */
  readonly synonyms: readonly { readonly source: string; readonly key: string; readonly value: string }[]
}

/** Returns every setting with its effective value and source. */
export function describeValues(table: KeyTable, layers: readonly Layer[]): DescribedValue[] {
  return Object.entries(table)
    .flatMap(([key, row]) => {
      const layered = layerValues(key, row, layers)
      const [{ source, value }] = layered
      if (source === 'default' && row.internal === true) return []
      return {
        key,
        value,
        source,
        type: shapeOf(row),
        // Earlier releases describe the topic defaults without a unit, and their descriptions must not change.
        unit: 'unit' in row && row.defaultFor === undefined ? row.unit : '',
        doc: row.doc,
        defaultValue: formatValue(row.default),
        readOnly: row.dynamic !== true,
        synonyms: layered.map((one) => ({ source: one.source, key: one.name, value: one.text }))
      }
    })
    .sort((a, b) => (a.key < b.key ? -1 : 1))
}

/** Selects the settings in a controller's static configuration that are described with the brokers' configuration. */
export function controllerValues(file: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map([...file].filter(([name]) => isControllerSetting(name)))
}

export function isControllerSetting(name: string): boolean {
  return lookup(CONTROLLER_KEYS_ON_BROKERS, name) !== undefined
}
