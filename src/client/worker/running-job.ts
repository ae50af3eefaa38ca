// One job on its way through a worker: the object that the handler receives, and the outcome that the handler chooses.

import { weirError, type WeirError } from '../../base/error-code.ts'
import type { Job as WireJob, Settlement } from '../../rpc/messages.ts'
import { JobOutcome, truncateReason } from '../../rpc/work-protocol.ts'
import { applyRule, STRING } from '../arguments/argument-rules.ts'
import type { Job, JobHandler, JobSettlement } from './worker-types.ts'

const DELAY_MS_MAX = 2 ** 31 - 1
const WIRE_OUTCOMES = { accept: JobOutcome.ACCEPT, retry: JobOutcome.RETRY, reject: JobOutcome.REJECT } as const

export class RunningJob {
  readonly id: number
  readonly #job: Job
  /** Created on first use, because an AbortController costs more than the rest of a job. */
  #controller: AbortController | undefined
  #lostBy: WeirError | undefined
  #outcome: JobSettlement['outcome'] = 'accept'
  #delayMs: number | undefined
  #reason = ''
  #thrown: unknown
  #isFinished = false

  constructor({ attempt, headers, id, key, offset, partition, timestamp, topic, value }: WireJob) {
    const signal = () => this.#signal()
    this.id = id
    this.#job = {
      topic,
      partition,
      offset,
      timestamp,
      key: key ?? null,
      value: value ?? null,
      headers: headers.map((header) => ({ key: header.key, value: header.value ?? null })),
      attempt,
      get signal() {
        return signal()
      },
      retryAfter: (delayMs, reason) => {
        if (!Number.isFinite(delayMs) || delayMs < 0 || delayMs > DELAY_MS_MAX) {
          throw weirError(
            'INVALID_REQUEST',
            `retryAfter: delayMs=${delayMs}: expected a number from 0 to ${DELAY_MS_MAX}`
          )
        }
        this.#choose('retryAfter', reason, Math.ceil(delayMs))
      },
      reject: (reason) => this.#choose('reject', reason, undefined)
    }
  }

  /** Never rejects. A choice that the handler has made stands even if the handler then throws. */
  async run(handler: JobHandler): Promise<void> {
    try {
      await handler(this.#job)
    } catch (error) {
      this.#thrown = error
      if (this.#outcome === 'accept') this.#outcome = 'retry'
      this.#reason ||= describeThrown(error)
    }
    this.#isFinished = true
  }

  lose(error: WeirError): void {
    if (this.#isFinished) return
    this.#lostBy ??= error
    this.#controller?.abort(error)
  }

  get lostBy(): WeirError | undefined {
    return this.#lostBy
  }

  toWire(): Settlement {
    const settlement = { id: this.id, outcome: WIRE_OUTCOMES[this.#outcome], reason: truncateReason(this.#reason) }
    return this.#delayMs === undefined ? settlement : { ...settlement, delayMs: this.#delayMs }
  }

  toSettlement(error: WeirError | undefined): JobSettlement {
    return { job: this.#job, outcome: this.#outcome, thrown: this.#thrown, error }
  }

  #signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#lostBy !== undefined) this.#controller.abort(this.#lostBy)
    return this.#controller.signal
  }

  #choose(call: 'reject' | 'retryAfter', reason: string | undefined, delayMs: number | undefined): void {
    if (this.#isFinished) {
      throw weirError('INVALID_REQUEST', `${call}: the job's handler has already finished`, 'call it before returning')
    }
    applyRule(STRING, reason, call, 'reason')
    this.#outcome = call === 'reject' ? 'reject' : 'retry'
    this.#reason = reason ?? ''
    this.#delayMs = delayMs
  }
}

export function describeThrown(thrown: unknown): string {
  try {
    return String(thrown)
  } catch (error) {
    return `a value that cannot be converted to a string (${error instanceof Error ? error.message : typeof thrown})`
  }
}
