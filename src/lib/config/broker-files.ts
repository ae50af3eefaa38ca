// The settings that brokers publish in the metadata from their configuration files, because other nodes need them.

import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../metadata/image.ts'
import { BROKER_KEYS } from './broker-keys.ts'
import { DELETION_SETTINGS } from './deletion-settings.ts'
import { GROUP_KEYS, groupDefaultsOf } from './group-keys.ts'
import { lookup, parseValue } from './key.ts'
import { levelOneFile } from './level-one-settings.ts'

/**
 * The controller bases elections and ISR changes on these topic defaults, so all nodes must use the same value. If the
 * brokers' files disagree, as they do during a rolling restart, these functions select the safer of two values.
 */
const SAFER: ReadonlyMap<string, (a: string, b: string) => string> = new Map([
  ['log.flush.mode', (a, b) => (a === 'sync' ? a : b)],
  ['min.insync.replicas', (a, b) => (Number(a) > Number(b) ? a : b)],
  ['unclean.leader.election.enable', (a, b) => (a === 'false' ? a : b)]
])

/** The settings that are published in addition to the topic defaults. */
const PUBLISHED: ReadonlySet<string> = new Set([
  'broker.heartbeat.interval.ms',
  'group.min.session.timeout.ms',
  'group.max.session.timeout.ms',
  'remote.storage.url',
  ...DELETION_SETTINGS.keys(),
  ...Object.keys(GROUP_KEYS).flatMap(groupDefaultsOf)
])

const agreedCache = new WeakMap<object, ConfigEntries>()

/** Selects the valid settings that a broker publishes: its topic defaults and those in PUBLISHED. */
export function publishedSettings(file: Iterable<readonly [string, string]>): ConfigEntries {
  return new Map(
    [...file].filter(([name, text]) => {
      const key = lookup(BROKER_KEYS, name)
      const isNeeded = key?.defaultFor !== undefined || PUBLISHED.has(name)
      return isNeeded && parseValue(name, key!, text).ok
    })
  )
}

/** Returns true if the metadata contains exactly these `publishedSettings` for the broker. */
export function isPublished(image: MetadataImage, brokerId: number, published: ConfigEntries): boolean {
  const stored = image.configs.files.get(brokerId) ?? NO_CONFIGS
  return stored.size === published.size && [...published].every(([name, text]) => stored.get(name) === text)
}

/** Returns the names of the settings in `file` that do not apply as written at feature level 1. */
export function levelTwoNames(file: ConfigEntries): readonly string[] {
  const limited = levelOneFile(file)
  return [...file.keys()].filter((name) => SAFER.has(name) || limited.get(name) !== file.get(name))
}

/** Returns `file`, with the values that all nodes agree on in place of its own. */
export function withAgreedValues(image: MetadataImage, file: ConfigEntries): ConfigEntries {
  const agreed = agreedValues(image.configs.files)
  if (file.size === 0) return agreed
  return new Map([...[...file].filter(([name]) => !SAFER.has(name)), ...agreed])
}

function agreedValues(files: MetadataImage['configs']['files']): ConfigEntries {
  const known = agreedCache.get(files)
  if (known !== undefined) return known
  const agreed = new Map<string, string>()
  for (const [name, safer] of SAFER) {
    const values = [...files.values()].flatMap((file) => file.get(name) ?? [])
    if (values.length > 0) agreed.set(name, values.reduce(safer))
  }
  agreedCache.set(files, agreed)
  return agreed
}
