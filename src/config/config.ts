// Loads a node's configuration from a file, WEIR_… environment variables and flags, in increasing order of precedence.
// Validates every value and reports all errors at once, one per line.

import { ConfigError, readConfigFile } from './config-file.ts'
import { lookup, parseValue, unknownKey, type ConfigOf, type Key, type KeyTable, type ValueOf } from './keys.ts'

export { ConfigError } from './config-file.ts'

export interface ConfigSources {
  /** Path of a JSON or YAML file with a flat map of keys. */
  readonly file?: string | undefined
  /** `WEIR_NODE_ID=3` sets `node.id`. Variables that match no setting, such as WEIR_BOOTSTRAP, are ignored. */
  readonly env?: Readonly<Record<string, string | undefined>>
  readonly flags?: Readonly<Record<string, string>>
}

interface Given {
  readonly text: string
  readonly meaning: string
  readonly from: string
}

/** Returns the frozen configuration. Throws a ConfigError that lists every unknown, invalid and missing setting. */
export function loadConfig<T extends KeyTable>(table: T, what: string, sources: ConfigSources): ConfigOf<T> {
  const faults: string[] = []
  const texts = new Map<string, Given>()
  const take = (name: string, text: string, from: string, meaning = text) => {
    if (lookup(table, name) === undefined) {
      const fault = unknownKey(table, what, name)
      faults.push(`${from}: ${fault.message}${fault.hint === undefined ? '' : ` (${fault.hint})`}`)
    } else {
      texts.set(name, { text, from, meaning })
    }
  }
  if (sources.file !== undefined) {
    for (const { name, line, text, meaning, isList } of readConfigFile(sources.file)) {
      const from = `${sources.file}:${line}`
      const key = lookup(table, name)
      if (isList && key !== undefined && !takesList(key)) faults.push(`${from}: ${name} must be a single value`)
      take(name, text, from, meaning)
    }
  }
  const keyByVariable = new Map(Object.keys(table).map((name) => [variableOf(name), name]))
  for (const [variable, value] of Object.entries(sources.env ?? {})) {
    const name = keyByVariable.get(variable)
    if (name !== undefined && value !== undefined) take(name, value, `environment ${variable}`)
  }
  for (const [name, value] of Object.entries(sources.flags ?? {})) take(name, value, `flag --${name}`)
  return finish(table, texts, faults, sources.file === undefined && sources.env !== undefined)
}

function takesList(key: Key): boolean {
  return key.type === 'nodes' || (key.type === 'enum' && key.list === true)
}

function variableOf(name: string): string {
  return `WEIR_${name.replaceAll('.', '_').toUpperCase()}`
}

function finish<T extends KeyTable>(
  table: T,
  texts: ReadonlyMap<string, Given>,
  faults: string[],
  isFromEnvironment: boolean
): ConfigOf<T> {
  const config: Record<string, ValueOf<Key>> = {}
  for (const [name, key] of Object.entries<Key>(table)) {
    const given = texts.get(name)
    if (given === undefined) {
      const hint = isFromEnvironment ? ` (set ${variableOf(name)}, or use --config FILE)` : ''
      if (key.required === true) faults.push(`${name} is missing: ${key.doc}${hint}`)
      else config[name] = key.default
      continue
    }
    const written = parseValue(name, key, given.text)
    // YAML has several notations for numbers and booleans. All other values are used as written.
    const hasMeaning = key.type === 'int' || key.type === 'double' || key.type === 'bool'
    const parsed = written.ok || !hasMeaning ? written : parseValue(name, key, given.meaning)
    if (parsed.ok) config[name] = parsed.value
    else if (!written.ok) faults.push(`${given.from}: ${written.fault.message}`)
  }
  if (faults.length > 0) throw new ConfigError(faults)
  return Object.freeze(config) as unknown as ConfigOf<T>
}
