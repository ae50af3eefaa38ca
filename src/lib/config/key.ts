// Defines what a setting is, and how its value is parsed and formatted.

import { err, fault, ok, type Fault, type Result } from '../base/error-code.ts'
import { redactValue } from '../base/secrets.ts'
import { nearest } from '../base/spelling.ts'

export interface NodeAddress {
  readonly id: number
  readonly address: string
}

interface KeyBase {
  readonly doc: string
  /**
   * The setting can be changed while the cluster runs. A component must then read it from the node's configuration
   * each time it is used, or subscribe to `LiveConfig.onChange`.
   */
  readonly dynamic?: true
  /** The setting has one value for the whole cluster, and cannot be changed for a single broker. */
  readonly clusterWide?: true
  /** The feature level that a dynamic change needs, for a setting that release 0.3 does not have. */
  readonly featureLevel?: number
  /** For a broker setting that provides the default of a topic setting, the name of that topic setting. */
  readonly defaultFor?: string
  /** For a group setting, the default in a queue that a worker has used. */
  readonly workerDefault?: string | number | boolean
  /** For a group setting, another group setting whose value is the default, unless `workerDefault` applies. */
  readonly defaultFrom?: string
  /** An internal setting is omitted from describe responses unless it has been set. */
  readonly internal?: true
}
interface IntKey extends KeyBase {
  readonly type: 'int'
  readonly unit: string
  readonly min: number
  readonly max: number
  readonly default: number
}
interface DoubleKey extends KeyBase {
  readonly type: 'double'
  readonly min: number
  readonly max: number
  readonly default: number
}
interface BoolKey extends KeyBase {
  readonly type: 'bool'
  readonly default: boolean
}
interface TextKey extends KeyBase {
  readonly type: 'text'
  readonly default: string
  readonly form?: RegExp
  readonly expected?: string
  /** A file may give the value as a list, although its reported type is text, as in earlier releases. */
  readonly joinsList?: true
  readonly list?: true
}
interface EnumKey extends KeyBase {
  readonly type: 'enum'
  readonly values: readonly string[]
  readonly default: string
  /** True if the value is a comma-separated list. */
  readonly list?: true
}
/** A setting that exists only for compatibility with Kafka's tools and accepts a single value. */
export interface FixedKey extends KeyBase {
  readonly type: 'fixed'
  readonly default: string
  readonly shape: 'bool' | 'int' | 'long' | 'double' | 'text' | 'enum' | 'list' | 'nodes'
}
/** A list of controllers in the form `1@host:port,2@host:port`. Controller ids start at 1. */
interface NodesKey extends KeyBase {
  readonly type: 'nodes'
  readonly default: string
}
/** The definition of one setting. The default of a `required` setting is ignored. */
export type Key = (IntKey | DoubleKey | BoolKey | TextKey | EnumKey | NodesKey | FixedKey) & {
  readonly required?: true
}
export type KeyTable = Readonly<Record<string, Key>>

export type ValueOf<K extends Key> = K extends { type: 'int' | 'double' }
  ? number
  : K extends { type: 'bool' }
    ? boolean
    : K extends { type: 'nodes' }
      ? readonly NodeAddress[]
      : K extends { list: true }
        ? string
        : K extends { values: readonly (infer V)[] }
          ? V
          : string
export type ConfigOf<T extends KeyTable> = { readonly [Name in keyof T]: ValueOf<T[Name]> }

export const FOREVER = Number.MAX_SAFE_INTEGER
/** Java's Long.MAX_VALUE, which Kafka's tools use for "no limit". */
const KAFKA_FOREVER = '9223372036854775807'
export const DAY_MS = 24 * 3600 * 1000
export const MIB = 1024 * 1024
export const NODE_ID_MAX = 2 ** 31 - 1
export const ADDRESS = /^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/

/** Parses and validates one value. Long.MAX_VALUE, which Kafka's tools use for "no limit", is read as 2^53−1. */
export function parseValue(name: string, key: Key, text: string): Result<ValueOf<Key>> {
  const bad = (expected: string) => err('INVALID_CONFIG', `${name}=${show(text)}: expected ${expected}`, key.doc)
  switch (key.type) {
    case 'fixed': {
      const isSupported = text === key.default || (text === KAFKA_FOREVER && key.default === String(FOREVER))
      return isSupported
        ? ok(key.default)
        : bad(key.default === '' ? 'an empty value' : `${key.default}, the only supported value`)
    }
    case 'int': {
      const value = text === KAFKA_FOREVER ? FOREVER : Number(text)
      const within = /^-?\d{1,19}$/.test(text) && Number.isSafeInteger(value) && value >= key.min && value <= key.max
      const unit = key.unit === '' ? '' : ` (${key.unit})`
      return within ? ok(value) : bad(`an integer from ${key.min} to ${key.max}${unit}`)
    }
    case 'double': {
      const value = Number(text)
      const within = /^(\d+(\.\d*)?|\.\d+)$/.test(text) && value >= key.min && value <= key.max
      return within ? ok(value) : bad(`a number from ${key.min} to ${key.max}`)
    }
    case 'bool':
      return text === 'true' || text === 'false' ? ok(text === 'true') : bad('true or false')
    case 'enum': {
      if (key.list === true && text === '') return ok(text)
      const parts = key.list === true ? text.split(',').map((part) => part.trim()) : [text]
      const isValid = parts.every((part, index) => key.values.includes(part) && parts.indexOf(part) === index)
      const many = key.list === true ? 'or more ' : ''
      return isValid ? ok(parts.join(',')) : bad(`one ${many}of ${key.values.join(', ')}`)
    }
    case 'text':
      if (key.form === undefined || key.form.test(text)) return ok(text)
      return bad(key.expected ?? 'text')
    case 'nodes': {
      const nodes = text.split(',').map((part) => /^(\d{1,10})@(.+)$/.exec(part.trim()))
      if (nodes.some((node) => node === null || !ADDRESS.test(node[2]!))) return bad('id@host:port,id@host:port,…')
      const value = nodes.map((node) => ({ id: Number(node![1]), address: node![2]! }))
      if (value.some(({ id }) => id < 1 || id > NODE_ID_MAX)) return bad(`ids from 1 to ${NODE_ID_MAX}`)
      return new Set(value.map(({ id }) => id)).size === value.length ? ok(value) : bad('distinct ids')
    }
  }
}

/** The inverse of `parseValue`. */
export function formatValue(value: ValueOf<Key>): string {
  return Array.isArray(value) ? value.map((node: NodeAddress) => `${node.id}@${node.address}`).join(',') : String(value)
}

function show(text: string): string {
  const shown = redactValue(text)
  const short = shown.length > 60 ? `${shown.slice(0, 60)}… (${text.length} characters)` : shown
  return JSON.stringify(short)
}

/** Returns the definition of a setting. Ignores inherited properties, so that `__proto__` is not found. */
export function lookup(table: KeyTable, name: string): Key | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

export function unknownKey(table: KeyTable, kind: string, name: string): Fault {
  const prefixed = `${kind}.${name}`
  const near = Object.hasOwn(table, prefixed) ? prefixed : nearest(Object.keys(table), name)
  return fault(
    'INVALID_CONFIG',
    `unknown ${kind} key ${show(name)}`,
    near === undefined ? `\`weir config list --node ${kind}\` lists all settings` : `did you mean ${near}?`
  )
}
