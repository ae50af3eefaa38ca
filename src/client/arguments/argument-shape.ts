// The rule for an object argument. An unknown key is rejected when the call would do something else than the caller
// asked for: it is a misspelling, or another client's name, of a key that affects the result and is not given. Any
// other unknown key is ignored, with one warning for each process.

import { weirError } from '../../base/error-code.ts'
import { nearest } from '../../base/spelling.ts'
import { emitWarning } from '../../os/warning.ts'
import { applyRule, checkObject, type Check, type Rule } from './argument-rules.ts'

/** Limits the memory and the warnings of one shape when its unknown keys are data, such as ids. */
const UNKNOWN_KEYS_MAX = 100

/** A rule for each key of `T`: the compiler reports a key that is missing here or in the type. */
export type Fields<T> = { readonly [Key in keyof T]-?: Rule }

interface Alias<Key> {
  /** Undefined: the call has no such option. */
  readonly key?: Key
  /** Values that ask for what happens by default. */
  readonly harmless?: readonly unknown[]
  /** True when the call does what the caller asks for without this key. */
  readonly isRedundant?: (object: Readonly<Record<string, unknown>>) => boolean
}

export interface ShapeOptions<T> {
  /** Names that other clients use. Case and the separators `.`, `_` and `-` do not matter. */
  readonly aliases?: Readonly<Record<string, (keyof T & string) | Alias<keyof T & string>>>
  /** Keys that are ignored without a warning, because the results of other calls have them. */
  readonly ignored?: readonly string[]
  /**
   * What happens to an unknown key that resembles no known one. Default 'warn'. 'reject' is for objects in which a key
   * that is left out widens the effect of the call; it only warns when every known key is given.
   */
  readonly unknownKeys?: 'ignore' | 'warn' | 'reject'
  /** An object with none of these keys is empty, so any unknown key in it was meant to be one of them. */
  readonly content?: readonly (keyof T & string)[]
}

export function shape<T>(fields: Fields<T>, options: ShapeOptions<T> = {}): Rule & { readonly check: Check } {
  const rules = new Map<string, Rule>(Object.entries(fields))
  const known = new Set([...rules.keys(), ...(options.ignored ?? [])])
  const checked = [...rules].filter(([, { check, isRequired }]) => check !== undefined || isRequired === true)
  const unknownKeys = new UnknownKeys(rules, options)
  return {
    check: (value, call, path) => {
      checkObject(value, call, path)
      for (const key in value) {
        if (!known.has(key) && value[key] !== undefined) unknownKeys.handle(value, key, call, path)
      }
      for (const [key, rule] of checked) {
        if (value[key] !== undefined || rule.isRequired === true) applyRule(rule, value[key], call, `${path}.${key}`)
      }
    }
  }
}

class UnknownKeys {
  readonly #rules: ReadonlyMap<string, Rule>
  readonly #policy: 'ignore' | 'warn' | 'reject'
  readonly #content: readonly string[] | undefined
  /** By normalized name; includes the known keys themselves. */
  readonly #aliases = new Map<string, Alias<string>>()
  /** The keys that were accepted before, with what they resemble: a record with such a key costs one lookup. */
  readonly #seen = new Map<string, Alias<string> | undefined>()

  constructor(rules: ReadonlyMap<string, Rule>, options: ShapeOptions<Record<string, unknown>>) {
    const { aliases = {}, content, unknownKeys } = options
    this.#rules = rules
    this.#content = content
    this.#policy = unknownKeys ?? 'warn'
    for (const key of rules.keys()) this.#aliases.set(normalize(key), { key })
    for (const [name, alias] of Object.entries(aliases)) {
      this.#aliases.set(normalize(name), typeof alias === 'string' ? { key: alias } : alias)
    }
  }

  handle(object: Readonly<Record<string, unknown>>, key: string, call: string, path: string): void {
    const isNew = !this.#seen.has(key)
    const alias = isNew ? this.#findAlias(key) : this.#seen.get(key)
    if (this.#losesMeaning(object, key, alias)) {
      const keys =
        this.#rules.size === 0 ? 'the call has no such argument' : `the keys are ${[...this.#rules.keys()].join(', ')}`
      throw weirError(
        'INVALID_REQUEST',
        `${call}: unknown key ${path}.${key}; ${alias?.key === undefined ? keys : `did you mean ${alias.key}?`}`
      )
    }
    if (!isNew || this.#seen.size >= UNKNOWN_KEYS_MAX) return
    this.#seen.set(key, alias)
    if (this.#policy === 'ignore') return
    emitWarning(
      'WEIR_UNKNOWN_KEY',
      `${call}: unknown key ${path}.${key} is ignored${alias?.key === undefined ? '' : `; did you mean ${alias.key}?`}`
    )
  }

  #findAlias(key: string): Alias<string> | undefined {
    const name = normalize(key)
    const exact = this.#aliases.get(name)
    // Short names differ in few letters by chance.
    if (exact !== undefined || name.length < 4) return exact
    const near = nearest([...this.#rules.keys()].map(normalize), name, name.length < 10 ? 1 : 2)
    return near === undefined ? undefined : this.#aliases.get(near)
  }

  #losesMeaning(object: Readonly<Record<string, unknown>>, key: string, alias: Alias<string> | undefined): boolean {
    if (alias === undefined) {
      if (this.#content?.every((known) => object[known] === undefined) === true) return true
      return this.#policy === 'reject' && [...this.#rules].some(([known]) => this.#isMissing(object, known))
    }
    if (alias.harmless?.includes(object[key]) === true || alias.isRedundant?.(object) === true) return false
    return alias.key === undefined || this.#isMissing(object, alias.key)
  }

  #isMissing(object: Readonly<Record<string, unknown>>, key: string): boolean {
    return object[key] === undefined && this.#rules.get(key)?.isTuning !== true
  }
}

function normalize(name: string): string {
  return name.toLowerCase().replaceAll(/[._-]/g, '')
}
