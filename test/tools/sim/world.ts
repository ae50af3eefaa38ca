// The simulator's event loop on virtual time. Events run one at a time, ordered by time and sequence number, and all
// microtasks finish before the next event.
//
// Simulated code uses only its ports, so the seed determines the whole run, which the trace hash verifies. While an
// event runs, the host's clock, random number, timer and file APIs are blocked (see `host-api-guard.ts`).

import type { Random } from '../../../src/lib/ports.ts'
import { allowNativeZstd } from '../../../src/lib/records/codec-libraries.ts'
import { EventHeap, type SimEvent } from './event-heap.ts'
import { HostApiGuard } from './host-api-guard.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import { Coverage } from './coverage.ts'
import { TimeBasedRandom } from './time-based-random.ts'
import { Trace } from './trace.ts'

/**
 * The number of simulated events after which the simulator yields to the real event loop, so that Node can report
 * unhandled rejections.
 */
const EVENTS_PER_ITERATION = 2_000
/** The maximum number of events at the same virtual time. Exceeding it is reported as an infinite loop. */
const STUCK_EVENTS = 200_000
const SOON_PER_EVENT = 10_000_000
const realImmediate = setImmediate
/** Used to queue microtasks. `then` is cheaper than `queueMicrotask`, which creates an AsyncResource per call. */
const SETTLED = Promise.resolve()

/** Thrown when the system under test violates an invariant or the simulation itself fails. */
export class Violation extends Error {
  readonly checker: string
  readonly atMs: number

  constructor(checker: string, message: string, atMs: number, cause?: unknown) {
    super(`${checker} at ${atMs.toFixed(3)} ms: ${message}`, { cause })
    this.name = 'Violation'
    this.checker = checker
    this.atMs = atMs
  }
}

export class World {
  readonly seed: number
  readonly random: Random
  readonly trace: Trace
  readonly coverage = new Coverage()
  /** Called after each event, once all microtasks have finished. */
  onSettled: ((node: string) => void) | undefined
  /** A violation is ignored if one of these returns true. See `swarm/exemptions.ts`. */
  readonly excuses: ((checker: string, message: string) => boolean)[] = []
  readonly #heap = new EventHeap()
  readonly #hostApiGuard = new HostApiGuard()
  #nowMs = 0
  #sequence = 0
  #events = 0
  #eventsAtThisTime = 0
  #lastNode = ''
  #violation: Violation | undefined
  #finish: (() => void) | undefined
  readonly #step = () => {
    this.#next()
  }
  readonly #settle = () => {
    process.nextTick(this.#step)
  }

  constructor(seed: number, options: { readonly keepTrace?: number } = {}) {
    // A seed must replay on every host, whichever version of zstd it has.
    allowNativeZstd(false)
    this.seed = seed
    this.random = TimeBasedRandom.of(seed, this)
    this.trace = new Trace(options.keepTrace ?? 400)
  }

  /** The virtual time since the start of the run. The clocks of all nodes derive from it. */
  get nowMs(): number {
    return this.#nowMs
  }
  get events(): number {
    return this.#events
  }
  get violation(): Violation | undefined {
    return this.#violation
  }

  /** Calls `run` after `delayMs` (at least 0), unless the process has exited by then or the event was canceled. */
  after(
    delayMs: number,
    lifetime: ProcessLifetime | undefined,
    kind: string,
    run: () => void,
    detail = '',
    sum = 0
  ): SimEvent {
    if (!(delayMs >= 0)) throw new Error(`invalid delay ${delayMs} ms for event ${kind}: expected at least 0`)
    const event: SimEvent = {
      atMs: this.#nowMs + delayMs,
      sequence: ++this.#sequence,
      lifetime,
      kind,
      detail,
      sum,
      run,
      cancelled: false
    }
    this.#heap.push(event)
    return event
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.after(delayMs, undefined, 'sleep', resolve)
    })
  }

  /** Checks a condition at intervals of `everyMs`. Resolves with true once it is met, or with false after `limitMs`. */
  async until(holds: () => boolean | Promise<boolean>, limitMs: number, everyMs = 20): Promise<boolean> {
    const endMs = this.#nowMs + limitMs
    while (!(await holds())) {
      if (this.#nowMs >= endMs) return false
      await this.sleep(everyMs)
    }
    return true
  }

  /** Records an event in the simulation's printable trace, and includes the event in the trace hash. */
  note(node: string, kind: string, detail = ''): void {
    this.trace.add(this.#nowMs, node, kind, detail, 0)
    this.trace.keep(this.#nowMs, node, kind, detail)
  }

  /** Records the first violation. The run stops after the current event. */
  fail(checker: string, message: string, cause?: unknown): void {
    if (this.#violation !== undefined || this.excuses.some((excuse) => excuse(checker, message))) return
    this.#violation = new Violation(checker, message, this.#nowMs, cause)
    this.note('world', 'VIOLATION', `${checker}: ${message.split('\n', 1)[0]!}`)
  }

  /**
   * Calls `main`, and processes events until the promise from `main` settles. Rejects with a `Violation` or with the
   * error from `main`.
   */
  async run<T>(main: () => Promise<T>): Promise<T> {
    let outcome: { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: unknown } | undefined
    const restore = this.#catchUnhandled()
    try {
      await new Promise<void>((resolve) => {
        this.#finish = resolve
        this.after(0, undefined, 'main', () => {
          main()
            .then(
              (value) => {
                outcome = { ok: true, value }
              },
              (error: unknown) => {
                outcome = { ok: false, error }
              }
            )
            .finally(() => {
              this.#end()
            })
        })
        process.nextTick(this.#step)
      })
    } finally {
      restore()
    }
    if (this.#violation !== undefined) throw this.#violation
    if (outcome === undefined)
      throw new Violation('world', 'deadlock: the run has not finished, but no events are pending', this.#nowMs)
    if (!outcome.ok) throw outcome.error
    return outcome.value
  }

  #end(): void {
    const finish = this.#finish
    this.#finish = undefined
    this.#hostApiGuard.off()
    // Wait for one more event loop iteration, so that Node can report any remaining unhandled rejection.
    if (finish !== undefined) realImmediate(finish)
  }

  #next(): void {
    if (this.#finish === undefined) return
    this.#hostApiGuard.off()
    if (this.#lastNode !== '') this.onSettled?.(this.#lastNode)
    this.#lastNode = ''
    if (this.#violation !== undefined) return this.#end()
    const event = this.#pop()
    if (event === undefined) return this.#end()
    if (event.atMs > this.#nowMs) {
      this.#nowMs = event.atMs
      this.#eventsAtThisTime = 0
    } else if (++this.#eventsAtThisTime > STUCK_EVENTS) {
      this.fail('world', `virtual time did not advance for ${STUCK_EVENTS} events, last: ${event.kind} ${event.detail}`)
    }
    const node = event.lifetime?.node ?? ''
    this.#lastNode = node
    this.trace.add(this.#nowMs, node, event.kind, event.detail, event.sum)
    this.#hostApiGuard.on()
    try {
      event.run()
    } catch (error) {
      this.fail('uncaught', `${event.kind} ${event.detail} of ${node} threw ${String(error)}`, error)
    }
    if (++this.#events % EVENTS_PER_ITERATION === 0) {
      void SETTLED.then(() => {
        process.nextTick(() => {
          this.#hostApiGuard.off()
          realImmediate(this.#step)
        })
      })
    } else void SETTLED.then(this.#settle)
  }

  #pop(): SimEvent | undefined {
    for (let tries = 0; tries < SOON_PER_EVENT; tries++) {
      const event = this.#heap.pop()
      if (event?.lifetime === undefined) {
        if (event?.cancelled !== true) return event
      } else if (!event.cancelled && event.lifetime.alive) {
        if (event.lifetime.pausedUntilMs <= event.atMs) return event
        event.atMs = event.lifetime.pausedUntilMs
        event.sequence = ++this.#sequence
        this.#heap.push(event)
      }
    }
    return undefined
  }

  /** Makes unhandled errors fail the run instead of crashing the process. Returns a function that undoes this. */
  #catchUnhandled(): () => void {
    const caught = ['unhandledRejection', 'uncaughtException'] as const
    const before = caught.map((name) => process.listeners(name as 'uncaughtException'))
    const handlers = caught.map((name) => (error: unknown) => {
      this.#hostApiGuard.off()
      this.fail(name, error instanceof Error ? (error.stack ?? error.message) : String(error), error)
      this.#end()
    })
    caught.forEach((name, index) => {
      process.removeAllListeners(name)
      process.on(name as 'uncaughtException', handlers[index]!)
    })
    const undo = this.#hostApiGuard.install()
    return () => {
      undo()
      caught.forEach((name, index) => {
        process.removeListener(name, handlers[index]!)
        for (const listener of before[index]!) process.on(name as 'uncaughtException', listener)
      })
    }
  }
}
