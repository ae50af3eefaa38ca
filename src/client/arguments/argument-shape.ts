// The validation rule for object arguments.
//
// An unknown key may be a misspelled option, or the name that another client library uses for an option. Such a key is
// rejected if the intended option is not set and the value would affect the result of the call. Any other unknown key
// is ignored, with one warning per process.

import { weirError } from '../../lib/base/error-code.ts'
import { nearest } from '../../lib/base/spelling.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import { applyRule, checkObject, isEmpty, type ArgumentCheck, type ArgumentRule } from './argument-rules.ts'

/**
 * The maximum number of unknown keys that are reported for one argument type. Without a limit, an object whose keys are
 * data, such as ids, would cause unbounded warnings and memory use.
 */
const UNKNOWN_KEYS_MAX = 100
/** Keys that describe an object to people, and so cannot be a misnamed condition of a filter. */
const ANNOTATION = /^[_$]?(?:comments?|description|notes?|reason|labels?|tags|ticket)$/i

/** One rule for each key of `T`, so that the compiler reports any mismatch between the rules and the type. */
export type FieldRules<T> = { readonly [Key in keyof T]-?: ArgumentRule }

interface KeyAlias<Key> {
  /** The option that the alias refers to, or undefined if the call has no equivalent option. */
  readonly key?: Key
  /** The values for which the alias can safely be ignored, because they match the default behavior. */
  readonly harmless?: readonly unknown[]
  /** Returns true if the alias can be ignored because the other keys of `object` already have the same effect. */
  readonly isRedundant?: (object: Readonly<Record<string, unknown>>) => boolean
}

export interface ShapeOptions<T> {
  /** Option names used by other client libraries. Matching ignores case and the separators `.`, `_` and `-`. */
  readonly aliases?: Readonly<Record<string, (keyof T & string) | KeyAlias<keyof T & string>>>
  /** Keys that are ignored without a warning, because they appear in results that callers pass back in. */
  readonly ignored?: readonly string[]
  /**
   * How to handle an unknown key that does not look like a typo of a valid key. Use 'reject' for objects such as
   * filters, where ignoring a key would make the call affect more resources. 'reject' only warns about an annotation
   * such as `comment` beside a valid key, and about any unknown key of a complete object. Default: 'warn'.
   */
  readonly unknownKeys?: 'ignore' | 'warn' | 'reject'
  /** The keys whose aliases and misspellings cause a warning even with `unknownKeys: 'ignore'`. */
  readonly neverSilent?: readonly (keyof T & string)[]
  /** The sets of keys that make the object complete. Default: all valid keys. */
  readonly completeWith?: readonly (readonly (keyof T & string)[])[]
  /** Matches values that belong under a valid key. For an unknown key with such a value, `completeWith` is ignored. */
  readonly meaningfulValue?: RegExp
  /**
   * The keys that carry the object's payload. If none of them is set, any unknown key is rejected as a likely mistake.
   */
  readonly content?: readonly (keyof T & string)[]
}

export function shape<T>(
  fields: FieldRules<T>,
  options: ShapeOptions<T> = {}
): ArgumentRule & { readonly check: ArgumentCheck } {
  const rules = new Map<string, ArgumentRule>(Object.entries(fields))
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
  readonly #rules: ReadonlyMap<string, ArgumentRule>
  readonly #policy: 'ignore' | 'warn' | 'reject'
  readonly #neverSilent: readonly string[]
  readonly #content: readonly string[] | undefined
  readonly #completeWith: readonly (readonly string[])[]
  readonly #meaningfulValue: RegExp | undefined
  /** The aliases and the known keys, by normalized name. */
  readonly #aliases = new Map<string, KeyAlias<string>>()
  /** Caches the alias of each unknown key accepted so far, so that a repeated key costs only one lookup. */
  readonly #seen = new Map<string, KeyAlias<string> | undefined>()

  constructor(rules: ReadonlyMap<string, ArgumentRule>, options: ShapeOptions<Record<string, unknown>>) {
    const { aliases = {}, content, unknownKeys } = options
    this.#rules = rules
    this.#neverSilent = options.neverSilent ?? []
    this.#content = content
    this.#completeWith = options.completeWith ?? [[...rules.keys()]]
    this.#meaningfulValue = options.meaningfulValue
    this.#policy = unknownKeys ?? 'warn'
    for (const key of rules.keys()) this.#aliases.set(normalize(key), { key })
    for (const [name, alias] of Object.entries(aliases)) {
      this.#aliases.set(normalize(name), typeof alias === 'string' ? { key: alias } : alias)
    }
  }

  handle(object: Readonly<Record<string, unknown>>, key: string, call: string, path: string): void {
    const isNew = !this.#seen.has(key)
    const alias = isNew ? this.#findAlias(key) : this.#seen.get(key)
    if (this.#mustReject(object, key, alias)) {
      const keys =
        this.#rules.size === 0
          ? 'this method does not accept any keys in this argument'
          : `the valid keys are ${[...this.#rules.keys()].join(', ')}`
      throw weirError(
        'INVALID_REQUEST',
        `${call}: unknown key ${path}.${key}; ${alias?.key === undefined ? keys : `did you mean ${alias.key}?`}`
      )
    }
    if (!isNew || this.#seen.size >= UNKNOWN_KEYS_MAX) return
    this.#seen.set(key, alias)
    if (this.#policy === 'ignore' && !this.#neverSilent.includes(alias?.key ?? '')) return
    emitWarning(
      'WEIR_UNKNOWN_KEY',
      `${call}: unknown key ${path}.${key} is ignored${alias?.key === undefined ? '' : `; did you mean ${alias.key}?`}`
    )
  }

  #findAlias(key: string): KeyAlias<string> | undefined {
    const name = normalize(key)
    const exact = this.#aliases.get(name)
    // Skip fuzzy matching for short names, which are often similar by coincidence.
    if (exact !== undefined || name.length < 4) return exact
    const near = nearest([...this.#rules.keys()].map(normalize), name, name.length < 10 ? 1 : 2)
    return near === undefined ? undefined : this.#aliases.get(near)
  }

  #mustReject(object: Readonly<Record<string, unknown>>, key: string, alias: KeyAlias<string> | undefined): boolean {
    if (alias === undefined) {
      if (this.#content?.every((known) => object[known] === undefined) === true) return true
      if (this.#policy !== 'reject') return false
      if (ANNOTATION.test(key)) return [...this.#rules.keys()].every((known) => (object[known] ?? '') === '')
      const isMeaningful = [object[key]]
        .flat()
        .some(
          (one) => (typeof one === 'string' || typeof one === 'boolean') && this.#meaningfulValue?.test(String(one))
        )
      const completeWith = isMeaningful ? [[...this.#rules.keys()]] : this.#completeWith
      return !completeWith.some((keys) => keys.every((known) => object[known] !== undefined))
    }
    if (alias.isRedundant?.(object) === true) return false
    const rule = alias.key === undefined ? undefined : this.#rules.get(alias.key)
    if (alias.key !== undefined && (object[alias.key] !== undefined || rule?.isTuning === true)) return false
    if (alias.harmless !== undefined) return !alias.harmless.some((harmless) => isEquivalent(object[key], harmless))
    if (this.#policy === 'reject' || rule?.isRequired === true) return true
    return !(rule?.isDefault ?? isEmpty)(object[key], object)
  }
}

/** Compares the value of an alias with its default, allowing for the forms that configuration files use. */
function isEquivalent(value: unknown, harmless: unknown): boolean {
  if (value === null || value === '') return true
  if (typeof value === 'string') return value.toLowerCase() === String(harmless).toLowerCase()
  return value === harmless || (typeof harmless === 'boolean' && value === Number(harmless))
}

function normalize(name: string): string {
  return name.toLowerCase().replaceAll(/[._-]/g, '')
}
