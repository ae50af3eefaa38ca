// The rules for the settings that are stored for one broker or for the cluster. In this file, an undefined `brokerId`
// selects the cluster.

import { err, errFrom, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../src/lib/base/features.ts'
import { ADMIN_KEYS, checkTopicConfig, normalizeValue } from '../../src/lib/config/admin-keys.ts'
import { BROKER_KEYS, CONTROLLER_KEYS, lookup, parseValue, unknownKey } from '../../src/lib/config/keys.ts'
import { LEVEL_ONE_BROKER_SETTINGS } from '../../src/lib/config/level-one-settings.ts'
import { clusterLayers, resolve, topicConfig, type Layer } from '../../src/lib/config/resolver.ts'
import { configDifference } from '../../src/lib/metadata/config-difference.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { ConfigRecord } from '../../src/lib/metadata/records.ts'

/**
 * A new session timeout must last for at least this many heartbeat intervals. It applies before the brokers have
 * shortened their intervals to match, so a lower value could fence healthy brokers.
 */
const HEARTBEATS_PER_SESSION_MIN = 3

interface Setting {
  readonly key: string
  readonly value: string
}

/** Returns an error unless `name` is a broker or controller setting that can be changed dynamically. */
export function checkBrokerKey(name: string): Fault | undefined {
  const key = lookup(ADMIN_KEYS.broker, name) ?? lookup(CONTROLLER_KEYS, name)
  if (key === undefined) return unknownBrokerKey(name)
  if (key.dynamic === true) return undefined
  const node = lookup(ADMIN_KEYS.broker, name) === undefined ? 'controller' : 'broker'
  return fault(
    'INVALID_CONFIG',
    `${name} cannot be changed dynamically`,
    `set it in the ${node}'s configuration file and restart the ${node}`
  )
}

function unknownBrokerKey(name: string): Fault {
  const unknown = unknownKey(ADMIN_KEYS.broker, 'broker', name)
  const [defaultName] = Object.entries(ADMIN_KEYS.broker).find(([, key]) => key.defaultFor === name) ?? []
  return defaultName === undefined
    ? unknown
    : { ...unknown, hint: `it is a topic setting; its default is ${defaultName}` }
}

/** Validates the settings of a request, and returns them in the form in which they are stored. */
export function storedBrokerValues(
  image: MetadataImage,
  brokerId: number | undefined,
  settings: readonly Setting[]
): Result<readonly Setting[]> {
  const stored: Setting[] = []
  for (const { key: name, value: text } of settings) {
    const invalid = checkBrokerKey(name)
    if (invalid !== undefined) return errFrom(invalid)
    const key = lookup(ADMIN_KEYS.broker, name)!
    const value = normalizeValue(name, key, text)
    const parsed = parseValue(name, key, value)
    if (!parsed.ok) return parsed
    // An older broker would ignore the value. What release 0.2 accepts has no effect, and remains allowed.
    const isLevelOne = LEVEL_ONE_BROKER_SETTINGS.has(name) && parsed.value === key.default
    const tooNew = checkFeatureLevel(image, key.featureLevel ?? FEATURE_LEVELS.liveConfig, `changing ${name}`)
    if (tooNew !== undefined && !isLevelOne) return errFrom(tooNew)
    if (brokerId === undefined || key.clusterWide !== true) stored.push({ key: name, value })
    // Setting the cluster's value for one broker succeeds without any effect, so that existing scripts keep working.
    else if (parsed.value !== resolve(name, key, clusterLayers(image))) {
      return err(
        'INVALID_CONFIG',
        `${name} cannot be set for a single broker, because all nodes must use the same value`,
        'omit the broker id, or use --entity-default with kafka-configs'
      )
    }
  }
  return ok(stored)
}

/**
 * Returns an error if storing `entries` would give any broker settings that contradict each other. A contradiction that
 * already exists, because a broker started with a new file, does not prevent other changes.
 */
export function checkBrokerLayers(
  image: MetadataImage,
  brokerId: number | undefined,
  entries: ConfigEntries
): Fault | undefined {
  const { brokers, cluster, files } = image.configs
  const registered = image.brokers.size === 0 ? [-1] : image.brokers.keys()
  for (const id of brokerId === undefined ? registered : [brokerId]) {
    const before: readonly Layer[] = [
      ['broker', brokers.get(id) ?? NO_CONFIGS],
      ['cluster', cluster],
      ['static', files.get(id) ?? NO_CONFIGS]
    ]
    const after = brokerId === undefined ? before.with(1, ['cluster', entries]) : before.with(0, ['broker', entries])
    for (const check of [checkTopicDefaults, checkSessionTimeout, checkGroupTimeouts, checkConsumerHeartbeat]) {
      const invalid = check(after)
      if (invalid !== undefined && invalid.message !== check(before)?.message) return invalid
    }
  }
  return undefined
}

function checkTopicDefaults(layers: readonly Layer[]): Fault | undefined {
  return checkTopicConfig(topicConfig([['topic', NO_CONFIGS], ...layers]))
}

function checkSessionTimeout(layers: readonly Layer[]): Fault | undefined {
  const timeoutMs = storedNumber(layers, 'broker.session.timeout.ms') ?? Infinity
  const name = 'broker.heartbeat.interval.ms'
  const intervalMs = numberOf(layers, name)
  if (timeoutMs >= HEARTBEATS_PER_SESSION_MIN * intervalMs) return undefined
  return fault(
    'INVALID_CONFIG',
    `broker.session.timeout.ms=${timeoutMs} is too short for ${name}=${intervalMs}`,
    `use at least ${HEARTBEATS_PER_SESSION_MIN * intervalMs}`
  )
}

function checkGroupTimeouts(layers: readonly Layer[]): Fault | undefined {
  const minMs = numberOf(layers, 'group.min.session.timeout.ms')
  const maxMs = numberOf(layers, 'group.max.session.timeout.ms')
  if (minMs <= maxMs) return undefined
  return fault(
    'INVALID_CONFIG',
    `group.min.session.timeout.ms=${minMs} is greater than group.max.session.timeout.ms=${maxMs}`
  )
}

function checkConsumerHeartbeat(layers: readonly Layer[]): Fault | undefined {
  const intervalMs = numberOf(layers, 'group.consumer.heartbeat.interval.ms')
  const timeoutMs = numberOf(layers, 'group.consumer.session.timeout.ms')
  if (intervalMs < timeoutMs) return undefined
  return fault(
    'INVALID_CONFIG',
    `group.consumer.heartbeat.interval.ms=${intervalMs} must be less than group.consumer.session.timeout.ms=${timeoutMs}`,
    'change both settings in one request'
  )
}

/** `name` must be one of the `publishedSettings`, because the controller knows no others of the brokers' files. */
function numberOf(layers: readonly Layer[], name: keyof typeof BROKER_KEYS): number {
  return Number(resolve(name, BROKER_KEYS[name], layers))
}

function storedNumber(layers: readonly Layer[], name: string): number | undefined {
  const text = layers.find(([, entries]) => entries.has(name))?.[1].get(name)
  return text === undefined ? undefined : Number(text)
}

/**
 * Returns the records that delete the stored node settings when the feature level rises to `level`. Until then, they
 * can only repeat a built-in default. If they were kept, a forgotten log.retention.hours=168 would begin to override a
 * longer retention in the brokers' files. Settings that exist only for compatibility with Kafka are kept, and so is
 * the pause that a quorum recovery has set.
 */
export function dropIneffectiveSettings(image: MetadataImage, level: number): readonly ConfigRecord[] {
  if (supports(image, 'liveConfig') || level < FEATURE_LEVELS.liveConfig) return []
  const { brokers, cluster } = image.configs
  return [['', cluster] as const, ...brokers]
    .flatMap(([id, entries]) => [...configDifference('broker', String(id), entries, undefined)])
    .filter(({ key }) => lookup(BROKER_KEYS, key) !== undefined)
    .filter(({ key }) => key !== 'log.cleanup.paused' || cluster.get(key) !== 'true')
}
