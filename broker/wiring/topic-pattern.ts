// Regular expressions of clients, in RE2's syntax, as in Kafka. The engine takes linear time, and the size of an
// expression is limited, so nobody can hold up the broker with one.

import { createRequire } from 'node:module'

import type * as Re2 from 're2js'

import { fault, ok, refuseWith, type Fault, type Result } from '../../src/base/error-code.ts'
import type { TopicPattern } from '../group/consumer/regex-subscriptions.ts'
import { estimateRegexCost } from './regex-cost.ts'

const LENGTH_MAX = 1_000
/** Instructions of the compiled expression. */
const STEPS_MAX = 1_000
/** Far above `STEPS_MAX`, because the compiler merges alternatives. */
const EXPANDED_LENGTH_MAX = 20_000
const UNICODE_SETS_MAX = 16

// Loaded with the first expression, to keep the start of a broker fast.
const require = createRequire(import.meta.url)
let engine: typeof Re2 | undefined

export function compileTopicPattern(text: string): Result<TopicPattern> {
  if (text.length > LENGTH_MAX) return refuseWith(invalid(`${text.length} characters: at most ${LENGTH_MAX}`))
  const { expandedLength, unicodeSets } = estimateRegexCost(text)
  if (expandedLength > EXPANDED_LENGTH_MAX) {
    return refuseWith(
      invalid(`its repetitions expand to ${expandedLength} characters: at most ${EXPANDED_LENGTH_MAX}`, 'repeat less')
    )
  }
  if (unicodeSets > UNICODE_SETS_MAX) {
    return refuseWith(
      invalid(
        `${unicodeSets} Unicode classes and ranges: at most ${UNICODE_SETS_MAX}`,
        'topic names have only ASCII characters'
      )
    )
  }
  engine ??= require('re2js') as typeof Re2
  try {
    const compiled = engine.RE2JS.compile(text)
    const steps = compiled.programSize()
    return steps <= STEPS_MAX
      ? ok({ steps, matches: (name) => compiled.testExact(name) })
      : refuseWith(invalid(`it takes ${steps} steps: at most ${STEPS_MAX}`, 'repeat less'))
  } catch (error) {
    if (!(error instanceof engine.RE2JSException)) throw error
    return refuseWith(invalid(error.message))
  }
}

function invalid(reason: string, then = 'use the syntax of RE2, without look-ahead and back references'): Fault {
  return fault('INVALID_REGULAR_EXPRESSION', `the subscription's regular expression is invalid: ${reason}`, then)
}
