// Loads a node's configuration from a file, WEIR_… environment variables and flags, in increasing order of precedence.
// Validates every value and reports all errors at once, one per line.

import { checkTopicConfig } from './admin-keys.ts'
import { ConfigError, readConfigFile } from './config-file.ts'
import { NODE_TABLES, variableOf } from './environment.ts'
import { lookup, parseValue, unknownKey } from './keys.ts'
import type { ConfigOf, Key, KeyTable, ValueOf } from './keys.ts'
import { staticEntries, topicConfig } from './resolver.ts'
import { defaultsOf } from './topic-default-keys.ts'
import { withoutUnit } from './units.ts'

export { ConfigError } from './config-file.ts'

export interface ConfigSources {
  /** Path of a JSON or YAML file with a flat map of keys. */
  readonly file?: string | undefined
  /** `WEIR_NODE_ID=3` sets `node.id`. Variables that match no setting are ignored; see `ignoredVariables`. */
  readonly env?: Readonly<Record<string, string | undefined>>
  readonly flags?: Readonly<Record<string, string>>
  /** What an error names as the source of `flags`. Default: the command-line flag. */
  readonly flagOrigin?: string
  /** Called for each value that a source of higher precedence replaces with another. */
  readonly onOverride?: (reason: string) => void
}

interface RawSetting {
  readonly text: string
  readonly interpreted: string
  readonly origin: string
}

/** Returns the frozen configuration. Throws a ConfigError that lists every unknown, invalid and missing setting. */
export function loadConfig<T extends KeyTable>(table: T, kind: string, sources: ConfigSources): ConfigOf<T> {
  const faults: string[] = []
  const texts = new Map<string, RawSetting>()
  const addSetting = (name: string, text: string, origin: string, interpreted = text) => {
    const earlier = texts.get(name)
    if (earlier !== undefined && earlier.text !== text)
      sources.onOverride?.(`${origin} overrides ${name} in ${earlier.origin}`)
    if (lookup(table, name) === undefined) faults.push(`${origin}: ${misplacedOrUnknown(table, kind, name)}`)
    else texts.set(name, { text, origin, interpreted })
  }
  if (sources.file !== undefined) {
    for (const { name, line, text, interpreted, isList } of readConfigFile(sources.file)) {
      const origin = `${sources.file}:${line}`
      const key = lookup(table, name)
      if (isList && key !== undefined && !acceptsList(key)) faults.push(`${origin}: ${name} must be a single value`)
      addSetting(name, text, origin, interpreted)
    }
  }
  const keyByVariable = new Map(Object.keys(table).map((name) => [variableOf(name), name]))
  for (const [variable, value] of Object.entries(sources.env ?? {})) {
    const name = keyByVariable.get(variable)
    if (name !== undefined && value !== undefined) addSetting(name, value, `environment ${variable}`)
  }
  for (const [name, value] of Object.entries(sources.flags ?? {}))
    addSetting(name, value, sources.flagOrigin ?? `flag --${name}`)
  return parseSettings(table, texts, faults, sources.file === undefined && sources.env !== undefined)
}

/** Describes a setting that is not in `table`. If it exists elsewhere, the message says where it belongs. */
function misplacedOrUnknown(table: KeyTable, kind: string, name: string): string {
  const [owner] = Object.entries(NODE_TABLES).find(([, keys]) => lookup(keys, name) !== undefined) ?? []
  if (owner !== undefined)
    return `${name} is a ${owner} setting, not a ${kind} setting: move it to the ${owner}s' files`
  const [topicDefault] = defaultsOf(name)
  if (topicDefault !== undefined) {
    return `${name} is a topic setting: set it on a topic, or set its default ${topicDefault.name} in the brokers' files`
  }
  const { message, hint } = unknownKey(table, kind, name)
  return hint === undefined ? message : `${message} (${hint})`
}

function acceptsList(key: Key): boolean {
  return key.type === 'nodes' || 'list' in key || 'joinsList' in key
}

function parseSettings<T extends KeyTable>(
  table: T,
  texts: ReadonlyMap<string, RawSetting>,
  faults: string[],
  isFromEnvironment: boolean
): ConfigOf<T> {
  const config: Record<string, ValueOf<Key>> = {}
  for (const [name, key] of Object.entries<Key>(table)) {
    const given = texts.get(name)
    if (given === undefined) {
      const hint = isFromEnvironment ? ` (set ${variableOf(name)}, or use --config FILE)` : ''
      if (key.required === true) faults.push(`${name} is missing: ${key.doc}${hint}`)
      // A topic default stays absent unless it is set, because it can also be set under another name.
      else if (key.defaultFor === undefined) config[name] = key.default
      continue
    }
    const written = parseValue(name, key, given.text)
    // YAML has several notations for numbers and booleans, and numbers may have a unit. Other values are used as written.
    const hasNotations = key.type === 'int' || key.type === 'double' || key.type === 'bool'
    const parsed = written.ok || !hasNotations ? written : parseValue(name, key, withoutUnit(key, given.interpreted))
    if (parsed.ok) config[name] = parsed.value
    else if (!written.ok) faults.push(`${given.origin}: ${written.fault.message}`)
  }
  const conflict = checkTopicConfig(
    topicConfig([
      ['topic', new Map()],
      ['static', staticEntries(table, config)]
    ])
  )
  if (conflict !== undefined) faults.push(`invalid topic defaults: ${conflict.message}`)
  if (faults.length > 0) throw new ConfigError(faults)
  return Object.freeze(config) as unknown as ConfigOf<T>
}
