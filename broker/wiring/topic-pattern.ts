// Compiles the regular expressions of topic subscriptions. As in Kafka, they use RE2 syntax. Matching takes linear time
// and the size of an expression is limited, so a client cannot stall the broker with one.

import { createRequire } from 'node:module'

import type * as Re2 from 're2js'

import { errFrom, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import type { TopicPattern } from '../group/consumer/regex-subscriptions.ts'
import { estimateRegexCost } from './regex-cost.ts'

const LENGTH_MAX = 1_000
/** The maximum number of instructions in a compiled expression. */
const STEPS_MAX = 1_000
/**
 * The maximum length of an expression after expanding its repetitions. This limit is much higher than `STEPS_MAX`,
 * because the compiler merges alternatives, so a long expression may compile to only a few steps.
 */
const EXPANDED_LENGTH_MAX = 20_000
const UNICODE_SETS_MAX = 16
const FEWER_REPETITIONS = 'use smaller repetition counts'

// The engine is loaded on first use, to keep broker startup fast.
const require = createRequire(import.meta.url)
let engine: typeof Re2 | undefined

export function compileTopicPattern(text: string): Result<TopicPattern> {
  if (text.length > LENGTH_MAX)
    return errFrom(invalid(`the expression has ${text.length} characters, but the limit is ${LENGTH_MAX}`))
  const { expandedLength, unicodeSets } = estimateRegexCost(text)
  if (expandedLength > EXPANDED_LENGTH_MAX) {
    return errFrom(
      invalid(
        `the expression expands to ${expandedLength} characters, but the limit is ${EXPANDED_LENGTH_MAX}`,
        FEWER_REPETITIONS
      )
    )
  }
  if (unicodeSets > UNICODE_SETS_MAX) {
    return errFrom(
      invalid(
        `the expression has ${unicodeSets} Unicode classes and ranges, but the limit is ${UNICODE_SETS_MAX}`,
        'topic names contain only ASCII characters'
      )
    )
  }
  engine ??= require('re2js') as typeof Re2
  try {
    const compiled = engine.RE2JS.compile(text)
    const steps = compiled.programSize()
    return steps <= STEPS_MAX
      ? ok({ steps, matches: (name) => compiled.testExact(name) })
      : errFrom(
          invalid(`the expression compiles to ${steps} instructions, but the limit is ${STEPS_MAX}`, FEWER_REPETITIONS)
        )
  } catch (error) {
    if (!(error instanceof engine.RE2JSException)) throw error
    return errFrom(invalid(error.message))
  }
}

function invalid(reason: string, hint = 'use RE2 syntax, without lookahead or backreferences'): Fault {
  return fault('INVALID_REGULAR_EXPRESSION', `the regular expression is invalid: ${reason}`, hint)
}
