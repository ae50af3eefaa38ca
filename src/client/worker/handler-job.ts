// The object that a handler receives.

import type { Job as WireJob } from '../../lib/rpc/messages.ts'
import { RecordWithAccessors } from '../consumer/record-accessors.ts'
import type { ActiveJob } from './worker-types.ts'

export type JobChoice = 'defer' | 'reject' | 'retryAfter'

export interface JobControl {
  signal(): AbortSignal
  choose(call: JobChoice, reason: string | undefined, delayMs: number): void
}

const CONTROL = Symbol('control')
/** All jobs share this getter. With one of its own, each job would be a slow object that outlives minor collections. */
const SIGNAL = {
  get(this: HandlerJob): AbortSignal {
    return this[CONTROL].signal()
  },
  enumerable: true,
  configurable: true
}

/** The members of `Job` are own properties, so that a spread copy is still a `Job`. */
export class HandlerJob extends RecordWithAccessors implements ActiveJob {
  readonly attempt: number
  declare readonly signal: AbortSignal
  readonly retryAfter: ActiveJob['retryAfter']
  readonly reject: ActiveJob['reject']
  /** Not a private field, which the getters could not read through a proxy. */
  declare readonly [CONTROL]: JobControl

  constructor({ attempt, headers, key, offset, partition, timestamp, topic, value }: WireJob, control: JobControl) {
    super({
      topic,
      partition,
      offset,
      timestamp,
      key: key ?? null,
      value: value ?? null,
      headers: headers.map((header) => ({ key: header.key, value: header.value ?? null }))
    })
    this.attempt = attempt
    this.retryAfter = (delayMs, reason) => control.choose('retryAfter', reason, delayMs)
    this.reject = (reason) => control.choose('reject', reason, 0)
    Object.defineProperty(this, CONTROL, { value: control })
    Object.defineProperty(this, 'signal', SIGNAL)
  }

  /** A getter, so that it can be destructured like `retryAfter`. */
  get defer(): ActiveJob['defer'] {
    return (delayMs) => this[CONTROL].choose('defer', undefined, delayMs)
  }
}
