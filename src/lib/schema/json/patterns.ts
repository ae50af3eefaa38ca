// Runs the regular expressions of a schema. RE2 runs most of them in linear time. Those that it does not support, such
// as lookaheads and backreferences, run in V8's backtracking engine with a timeout.

import { RE2JS, RE2JSException } from 're2js'

import { isError } from '../../base/realms.ts'
import { runWithTimeout, TIMED_OUT } from '../../os/run-with-timeout.ts'
import { systemClock } from '../../os/system.ts'
import { InvalidValueError, quote } from '../errors.ts'
import type { Budget } from './budget.ts'
import type { SchemaNode } from './schema-node.ts'

const TIMEOUT_MS = 1000
const STEPS_PER_MS = 1000
/** RE2 expands repetitions, so its program can be a hundred times as long as the pattern. */
const MAX_LINEAR_PATTERN_LENGTH = 1000
/** The white space that `\s` matches in ECMAScript but not in RE2. */
const NON_RE2_SPACE = /[^\S\t\n\f\r ]/

type Matcher = (text: string) => boolean

/** Also accepts the inline flags, atomic groups and possessive quantifiers of schemas that were written for Java. */
export function isValidPattern(pattern: string): boolean {
  const portable = pattern.replaceAll(/\(\?(?:>|[a-zA-Z-]+(?::|(?=\))))/g, '(?:').replaceAll(/([*+?}])\+/g, '$1')
  return (compileNative(pattern, 'u') ?? compileNative(portable, '')) !== undefined
}

/** Returns false only if no text can match both patterns, because they require different prefixes. */
export function canOverlap(a: string, b: string): boolean {
  const prefixOf = (pattern: string) => (pattern.includes('|') ? '' : (/^\^([\w-]*)(?![*?{])/.exec(pattern)?.[1] ?? ''))
  return prefixOf(a).startsWith(prefixOf(b)) || prefixOf(b).startsWith(prefixOf(a))
}

export class Patterns {
  readonly #budget: Budget
  readonly #matchers = new Map<string, Matcher>()

  constructor(budget: Budget) {
    this.#budget = budget
  }

  test(pattern: string, text: string): boolean {
    const matcher = this.#matchers.get(pattern) ?? this.#linear(pattern) ?? this.#backtracking(pattern)
    this.#matchers.set(pattern, matcher)
    return matcher(text)
  }

  /** Returns what `properties`, `patternProperties` and `additionalProperties` of `node` demand of a property. */
  schemasOfProperty(node: SchemaNode, name: string): SchemaNode[] {
    this.#budget.spend(1)
    const matching = [...node.patternProperties].flatMap(([pattern, schema]) =>
      this.test(pattern, name) ? schema : []
    )
    const own = node.properties.get(name) ?? (matching.length === 0 ? node.additionalProperties : undefined)
    return own === undefined ? matching : [own, ...matching]
  }

  #linear(pattern: string): Matcher | undefined {
    if (pattern.length > MAX_LINEAR_PATTERN_LENGTH) return undefined
    try {
      const compiled = RE2JS.compile(RE2JS.translateRegExp(pattern))
      this.#budget.spend(10 * compiled.programSize())
      const hasSpaceClass = /\\s/i.test(pattern)
      return (text) => {
        if (hasSpaceClass && NON_RE2_SPACE.test(text)) return this.#backtracking(pattern)(text)
        this.#budget.spend(1 + (text.length * compiled.programSize()) / 20)
        return compiled.test(text)
      }
    } catch (error) {
      if (error instanceof RE2JSException) return undefined
      throw error
    }
  }

  #backtracking(pattern: string): Matcher {
    // Without the flag `u`, these escapes would silently match their letters.
    const compiled =
      compileNative(pattern, 'u') ?? (/\\[pPAzZQ]/.test(pattern) ? undefined : compileNative(pattern, ''))
    if (compiled === undefined) {
      throw new InvalidValueError(`the pattern ${quote(pattern)} is not supported; rewrite it in ECMAScript syntax`)
    }
    const clock = systemClock()
    return (text) => {
      const result = runWithTimeout(TIMEOUT_MS, () => {
        const startMs = clock.monotonicMs()
        return { isMatch: testNative(compiled, text), elapsedMs: clock.monotonicMs() - startMs }
      })
      if (result === TIMED_OUT) {
        throw new InvalidValueError(`matching the pattern ${quote(pattern)} exceeds the limit of ${TIMEOUT_MS} ms`)
      }
      // Arming the timeout starts a thread, which has a cost even if the match is fast.
      this.#budget.spend((0.2 + result.elapsedMs) * STEPS_PER_MS)
      return result.isMatch
    }
  }
}

function testNative(pattern: RegExp, text: string): boolean {
  try {
    return pattern.test(text)
  } catch (error) {
    // V8 finds that a pattern is too large, or needs too much stack, only when it runs.
    throw new InvalidValueError(`the pattern ${quote(pattern.source)} is too complex to match`, { cause: error })
  }
}

function compileNative(pattern: string, flags: string): RegExp | undefined {
  try {
    return new RegExp(pattern, flags)
  } catch (error) {
    if (isError(error, SyntaxError)) return undefined
    throw error
  }
}
