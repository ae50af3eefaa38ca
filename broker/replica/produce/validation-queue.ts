// Validates the produced batches that are too expensive to validate on arrival: in a later slice if one is enough, and
// otherwise in a worker thread. A request of a few hundred kilobytes can decompress to gigabytes.
//
// Large compressed batches are first offloaded: another thread validates them with the allowance of one slice. They
// have their own queue, so that ordinary traffic never waits for the expensive batches of other partitions.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { EventLoop } from '../../../src/lib/base/scheduler.ts'
import { TaskQueue, type Task } from '../../../src/lib/base/task-queue.ts'
import { codecOf } from '../../../src/lib/records/batch.ts'
import {
  OVER_ALLOWANCE,
  validateProduceBatch,
  type Allowance,
  type BatchLimits
} from '../../../src/lib/records/validate.ts'

const MIB = 1024 * 1024
/** The listeners' backpressure normally keeps the queue below this size. */
const WAITING_BYTES_MAX = 512 * MIB
/** Each batch counts as this many additional bytes. */
const OVERHEAD_BYTES = 4096
const SLICE_BYTES = 8 * MIB
/** The batches of ended requests are dropped each time that this many bytes have been added. */
const SWEEP_BYTES = 32 * MIB
/** Validating a smaller batch costs little more than sending it to a thread. */
const OFFLOAD_BYTES_MIN = 128 * 1024
const OFFLOAD_BYTES_MAX = 2 * MIB
const OFFLOAD_TIMEOUT_MS_MIN = 1_000
/** Bounds the copies that the thread holds. While it has this many, batches are validated on arrival. */
const OFFLOADED_BATCHES_MAX = 8

/** Returns the validation work that a request of `bytes` may do synchronously. Its remaining batches are queued. */
export function allowanceOnArrival(bytes: number): Allowance {
  return { bytes: Math.min(Math.max(100 * bytes, MIB), SLICE_BYTES) }
}

/** False if waiting could cause a timeout, or an error that the producer would never see. */
export function canWaitForThread({ acks, timeoutMs }: { readonly acks: number; readonly timeoutMs: number }): boolean {
  return acks !== 0 && timeoutMs >= OFFLOAD_TIMEOUT_MS_MIN
}

/** Runs `validateProduceBatch` in another thread. A call with an allowance never waits for one without. */
export type ValidateBatch = (
  batch: Uint8Array,
  limits: BatchLimits,
  allowance?: Allowance
) => Promise<Fault | undefined>

interface WaitingBatch extends Pick<Task<Fault | undefined>, 'key' | 'done' | 'failed'> {
  readonly batch: Uint8Array
  /** Undefined if the batch is valid, and only waits for earlier batches with the same key. */
  readonly limits: BatchLimits | undefined
  /** Returns the error that has ended the batch's request, if any. */
  readonly failure: () => Fault | undefined
}

function sizeOf({ batch }: WaitingBatch): number {
  return batch.length + OVERHEAD_BYTES
}

export class ValidationQueue {
  readonly #tasks: TaskQueue
  readonly #offloaded: TaskQueue
  readonly #validate: ValidateBatch
  /** The queued batches, each with the function that cancels its task. */
  readonly #waiting = new Map<WaitingBatch, () => void>()
  #waitingBytes = 0
  #bytesSinceSweep = 0
  #offloadedCount = 0

  constructor(loop: EventLoop, validate: ValidateBatch = (...args) => Promise.resolve(validateProduceBatch(...args))) {
    this.#tasks = new TaskQueue(loop)
    this.#offloaded = new TaskQueue(loop)
    this.#validate = validate
  }

  has(key: unknown): boolean {
    return this.#tasks.has(key) || this.#offloaded.has(key)
  }

  /** True if `add` would send `batch` to a thread at once, so that its records need not be validated on arrival. */
  canOffload(batch: Uint8Array): boolean {
    const isLarge = batch.length >= OFFLOAD_BYTES_MIN && batch.length <= OFFLOAD_BYTES_MAX
    return isLarge && codecOf(batch) !== 0 && this.#offloadedCount < OFFLOADED_BATCHES_MAX
  }

  /** Calls `waiting.done` in order per key, or earlier with an error if the queue is full or the request has ended. */
  add(waiting: WaitingBatch): void {
    const bytes = sizeOf(waiting)
    if ((this.#bytesSinceSweep += bytes) >= SWEEP_BYTES) this.#sweep()
    if (this.#waitingBytes + bytes > WAITING_BYTES_MAX) {
      const problem = `the validation queue is full with ${this.#waitingBytes} bytes (limit: ${WAITING_BYTES_MAX})`
      return waiting.done(fault('THROTTLING_QUOTA_EXCEEDED', `${problem}; nothing was written`, 'retry later'))
    }
    this.#waitingBytes += bytes
    const isOffloaded = waiting.limits !== undefined && this.canOffload(waiting.batch)
    if (isOffloaded || this.#offloaded.has(waiting.key))
      this.#offload(waiting, isOffloaded ? waiting.limits : undefined)
    else this.#defer(waiting, waiting.limits)
  }

  /** Without `limits`, the batch only waits for the offloaded batches before it. */
  #offload(waiting: WaitingBatch, limits: BatchLimits | undefined): void {
    let error = waiting.limits === undefined ? undefined : OVER_ALLOWANCE
    let running: Promise<void> | undefined
    if (limits !== undefined) {
      this.#offloadedCount++
      const finish = (result: Fault | undefined) => {
        this.#offloadedCount--
        running = undefined
        error = result
      }
      // If the thread fails, the batch is validated like any other deferred batch.
      running = this.#validate(waiting.batch, limits, { bytes: SLICE_BYTES }).then(finish, () => finish(OVER_ALLOWANCE))
    }
    function* steps() {
      if (running !== undefined) yield running
    }
    const done = () => {
      if (error === OVER_ALLOWANCE) return this.#defer(waiting, waiting.limits)
      if (error === undefined && this.#tasks.has(waiting.key)) return this.#defer(waiting, undefined)
      this.#remove(waiting)
      waiting.done(error)
    }
    const weight = () => sizeOf(waiting) / SLICE_BYTES
    this.#waiting.set(waiting, this.#offloaded.add({ ...waiting, steps: steps(), weight, done }))
  }

  #defer(waiting: WaitingBatch, limits: BatchLimits | undefined): void {
    const allowance = { bytes: SLICE_BYTES }
    const weight = () => (sizeOf(waiting) + SLICE_BYTES - allowance.bytes) / SLICE_BYTES
    this.#waiting.set(waiting, this.#tasks.add({ ...waiting, steps: this.#steps(waiting, limits, allowance), weight }))
  }

  /** Drops the batches of ended requests, because the memory budget no longer counts them. */
  #sweep(): void {
    this.#bytesSinceSweep = 0
    for (const [waiting, cancel] of this.#waiting) {
      const failure = waiting.failure()
      if (failure === undefined) continue
      cancel()
      this.#remove(waiting)
      waiting.done(failure)
    }
  }

  #remove(waiting: WaitingBatch): void {
    this.#waiting.delete(waiting)
    this.#waitingBytes -= sizeOf(waiting)
  }

  *#steps(waiting: WaitingBatch, limits: BatchLimits | undefined, allowance: Allowance) {
    const { batch, failure } = waiting
    this.#remove(waiting)
    if (limits === undefined) return failure()
    let error = failure() ?? validateProduceBatch(batch, limits, allowance)
    if (error !== OVER_ALLOWANCE) return error
    yield this.#validate(batch, limits).then(
      (result) => (error = result),
      (cause: unknown) =>
        (error = fault('KAFKA_STORAGE_ERROR', `failed to validate the batch: ${String(cause)}`, 'retry'))
    )
    return error ?? failure()
  }
}
