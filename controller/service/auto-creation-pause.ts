// Pauses automatic topic creation between the parts of a large CreateTopics request. MirrorMaker 2 starts its producers
// without waiting for the response, so they would otherwise create the topics of later parts with default settings.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import type { Caller, Clock } from '../../src/lib/ports.ts'
import { requestedBy } from './request-origin.ts'

/** The time that a broker has to send the next part. */
const PAUSE_MS = 5_000
const PAUSED = fault(
  'LEADER_NOT_AVAILABLE',
  'automatic topic creation is paused while other topics are created',
  'retry'
)

export class AutoCreationPause {
  readonly #clock: Clock
  #runningParts = 0
  #untilMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Pauses automatic creation while `part` is pending, and for `PAUSE_MS` afterwards. */
  during<T>(part: Promise<T>): Promise<T> {
    this.#runningParts++
    return part.finally(() => {
      this.#runningParts--
      this.#untilMs = this.#clock.monotonicMs() + PAUSE_MS
    })
  }

  /** Returns an error if the caller must retry later. Internal topics are never delayed. */
  check(caller: Caller): Fault | undefined {
    const isPaused = this.#runningParts > 0 || this.#clock.monotonicMs() < this.#untilMs
    return isPaused && requestedBy(caller).cause === 'auto-creation' ? PAUSED : undefined
  }
}
