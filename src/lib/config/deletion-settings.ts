// The broker settings that delete data. Followers adopt their leader's log start, and any broker can become a leader or
// a coordinator, so a single broker with a shorter retention would delete the data for all. Each of these settings
// therefore has one value for the cluster: the safest that any registered broker, running or not, is configured with.

import { getOrCreate } from '../base/maps.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../metadata/image.ts'
import type { BrokerFileRecord } from '../metadata/records.ts'
import { BROKER_KEYS } from './broker-keys.ts'
import { formatValue, lookup, parseValue } from './key.ts'
import { brokerAliases, converted } from './topic-default-keys.ts'

/** Returns a value that deletes only what both values delete. It is `a` itself if `a` qualifies. */
type Safer = (a: string, b: string) => string

const limitOf = (text: string) => (Number(text) < 0 ? Infinity : Number(text))
const larger: Safer = (a, b) => (limitOf(a) >= limitOf(b) ? a : b)
/** Neither `delete` nor `compact` is safer than the other, because each removes records that the other retains. */
const commonPolicies: Safer = (a, b) =>
  a
    .split(',')
    .filter((policy) => b.split(',').includes(policy))
    .join()

export const DELETION_SETTINGS: ReadonlyMap<string, Safer> = new Map([
  ['log.cleaner.delete.retention.ms', larger],
  ['log.cleaner.max.compaction.lag.ms', larger],
  ['log.cleaner.min.compaction.lag.ms', larger],
  ['log.cleanup.paused', (a, b) => (a === 'true' ? a : b)],
  ['log.cleanup.policy', commonPolicies],
  ['log.quarantine.retention.bytes', larger],
  ['log.quarantine.retention.ms', larger],
  ['log.retention.bytes', larger],
  ['log.retention.ms', larger],
  ['offsets.retention.minutes', larger],
  ['producer.id.expiration.ms', larger],
  ['remote.backup.retention.ms', larger],
  ['transactional.id.expiration.ms', larger]
])

/** The broker id of the published file that holds the values of removed brokers. Release 0.3 ignores these values. */
export const REMOVED_BROKER = -1

/** The value of one setting that each broker would use on its own, keyed by broker id. */
type BrokerValues = ReadonlyMap<number, string>

const safestCache = new WeakMap<MetadataImage, ConfigEntries>()

/** Returns the first valid value of a setting in `layers`, or its default. */
function valueIn(name: string, layers: readonly (ConfigEntries | undefined)[]): string {
  const key = lookup(BROKER_KEYS, name)!
  for (const entries of layers) {
    for (const alias of brokerAliases(name)) {
      const text = entries?.get(alias.name)
      const parsed = text === undefined ? undefined : parseValue(name, key, converted(text, alias))
      if (parsed?.ok === true) return formatValue(parsed.value)
    }
  }
  return formatValue(key.default)
}

/** Returns the configured values in order of broker id. They include that of REMOVED_BROKER, if it has one. */
export function brokerValues({ brokers, configs }: MetadataImage, name: string): BrokerValues {
  const values = new Map<number, string>()
  for (const id of [...brokers.keys()].sort((a, b) => a - b)) {
    values.set(id, valueIn(name, [configs.brokers.get(id), configs.cluster, configs.files.get(id)]))
  }
  const retained = configs.files.get(REMOVED_BROKER)?.get(name)
  return retained === undefined ? values : values.set(REMOVED_BROKER, retained)
}

/** Returns the cluster's value of every setting. The result is empty if there are no brokers. */
export function safestValues(image: MetadataImage): ConfigEntries {
  return getOrCreate(safestCache, image, () => {
    const safest = new Map<string, string>()
    for (const [name, safer] of DELETION_SETTINGS) {
      const values = [...brokerValues(image, name).values()]
      if (values.length > 0) safest.set(name, values.reduce(safer))
    }
    return safest
  })
}

/** Returns the values that replace those in a broker's `layers`, whose file may be newer than the published one. */
export function saferThan(image: MetadataImage, layers: readonly ConfigEntries[]): ConfigEntries {
  const replaced = new Map<string, string>()
  for (const [name, safest] of safestValues(image)) {
    const own = valueIn(name, layers)
    const value = DELETION_SETTINGS.get(name)!(own, safest)
    if (value !== own) replaced.set(name, value)
  }
  return replaced
}

/** Returns the cluster's values that do not follow from the settings that are stored for the cluster. */
export function valuesFromBrokers(image: MetadataImage): ConfigEntries {
  return new Map([...safestValues(image)].filter(([name, value]) => value !== valueIn(name, [image.configs.cluster])))
}

/** Returns true if some broker is configured to delete more than the cluster's value allows. */
export function isMismatched(image: MetadataImage, name: string): boolean {
  const safest = safestValues(image).get(name)!
  return [...brokerValues(image, name).values()].some((value) => !isAsSafe(name, value, safest))
}

function isAsSafe(name: string, value: string, other: string): boolean {
  return DELETION_SETTINGS.get(name)!(value, other) === value
}

/** Returns the records that keep the values of brokers in effect, where their removal would otherwise delete data. */
export function retainValuesOf(image: MetadataImage, brokerIds: readonly number[]): BrokerFileRecord[] {
  return [...DELETION_SETTINGS].flatMap(([key, safer]): BrokerFileRecord[] => {
    const removed: string[] = []
    const remaining: string[] = []
    for (const [id, value] of brokerValues(image, key)) {
      const values = id === REMOVED_BROKER || brokerIds.includes(id) ? removed : remaining
      values.push(value)
    }
    if (removed.length === 0) return []
    const value = removed.reduce(safer)
    const next = remaining.length === 0 ? valueIn(key, [image.configs.cluster]) : remaining.reduce(safer)
    return isAsSafe(key, next, value) ? [] : [{ kind: 'brokerFile', brokerId: REMOVED_BROKER, key, value }]
  })
}

/** Like `retainValuesOf`, for a broker that returns with a new disk. Its new file may lack the settings of the old. */
export function retainFileOf(image: MetadataImage, id: number): BrokerFileRecord[] {
  const stored = [image.configs.brokers.get(id), image.configs.cluster]
  return retainValuesOf(image, [id]).filter(
    ({ key, value }) => isMismatched(image, key) && !isAsSafe(key, valueIn(key, stored), value!)
  )
}

/** Returns the records that drop the retained values of the settings that an operator sets or unsets for the cluster. */
export function releaseChosenValues(image: MetadataImage, names: readonly string[]): BrokerFileRecord[] {
  return releaseWhere(image, (key) => brokerAliases(key).some(({ name }) => names.includes(name)))
}

/** Returns the records that drop the retained values that every broker has caught up with. */
export function releaseAdoptedValues(image: MetadataImage): BrokerFileRecord[] {
  return releaseWhere(image, (key, retained) =>
    [...brokerValues(image, key).values()].every((value) => isAsSafe(key, value, retained))
  )
}

function releaseWhere(image: MetadataImage, isReleased: (key: string, value: string) => boolean): BrokerFileRecord[] {
  return [...(image.configs.files.get(REMOVED_BROKER) ?? NO_CONFIGS)]
    .filter(([key, value]) => DELETION_SETTINGS.has(key) && isReleased(key, value))
    .map(([key]) => ({ kind: 'brokerFile', brokerId: REMOVED_BROKER, key, value: null }))
}
