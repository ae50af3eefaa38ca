// Describes what handlers throw, and prints the failures of jobs that no callback receives.

import { inspect } from 'node:util'

import { isError } from '../../lib/base/realms.ts'
import { emitWarning } from '../../lib/os/warning.ts'
import type { Lifetime } from '../lifetime.ts'
import type { Job } from './worker-types.ts'

const CODE = 'WEIR_JOB_FAILED'
const WINDOW_MS = 10_000
const PRINTED_PER_WINDOW = 10
const CAUSES_MAX = 5
const CHARACTERS_MAX = 4_000

export class FailurePrinter {
  readonly #lifetime: Lifetime
  readonly #group: string
  /** The failures in the current window. */
  #failures = 0
  #last: unknown

  constructor(lifetime: Lifetime, group: string) {
    this.#lifetime = lifetime
    this.#group = group
    lifetime.onEnd(() => this.#endWindow())
  }

  thrown(job: Job, thrown: unknown): void {
    if (!this.#admit(thrown)) return
    const stacks = describeChain(thrown, true).join('\ncaused by ')
    this.#print(`${jobName(job)} failed in attempt ${job.attempt}: ${stacks}`)
  }

  unsettled(job: Job, error: Error): void {
    if (this.#admit(error)) this.#print(`${jobName(job)} may be delivered again: ${describeThrown(error)}`)
  }

  #admit(failure: unknown): boolean {
    if (this.#failures === 0) this.#lifetime.after(WINDOW_MS, () => this.#endWindow())
    this.#last = failure
    return ++this.#failures <= PRINTED_PER_WINDOW
  }

  #endWindow(): void {
    const omitted = this.#failures - PRINTED_PER_WINDOW
    if (omitted > 0) this.#print(`${omitted} more failure(s), most recently ${describeThrown(this.#last)}`)
    this.#failures = 0
    this.#last = undefined
  }

  #print(message: string): void {
    emitWarning(CODE, `group ${this.#group}: ${message}`)
  }
}

export function jobName({ offset, partition, topic }: Job): string {
  return `the job at offset ${offset} of ${topic}-${partition}`
}

/** Returns the message of a thrown value and its causes. Never throws. */
export function describeThrown(thrown: unknown): string {
  return describeChain(thrown, false).join('; caused by ')
}

/** It omits the other properties of errors, where HTTP clients keep whole requests with their credentials. */
function describeChain(thrown: unknown, withStacks: boolean): readonly string[] {
  const chain = new Set([thrown])
  const texts: string[] = []
  try {
    for (const value of chain) {
      if (texts.push(describeOne(value, withStacks).slice(0, CHARACTERS_MAX)) > CAUSES_MAX) break
      if (!isError(value)) continue
      if (value.cause !== undefined) chain.add(value.cause)
      if (isError(value, AggregateError)) for (const one of value.errors.slice(0, CAUSES_MAX)) chain.add(one)
    }
  } catch (error) {
    texts.push(`a value that cannot be converted to a string (${isError(error) ? error.message : typeof thrown})`)
  }
  return texts
}

function describeOne(value: unknown, withStack: boolean): string {
  const text = String(value)
  if (text === '[object Object]') return inspect(value, { depth: 0, breakLength: Infinity })
  // The first line of a stack is stale if the error's name or message was set later.
  const frames = withStack && isError(value) ? value.stack?.match(/\n {4}at .*/g) : undefined
  return text + (frames?.join('') ?? '')
}
