// Collects what a broker has to tell a worker, and splits it into responses that fit the worker's message limit.

import type { FailedSettlement, Job, RenewedLock, Status, WorkResponse } from '../../../../src/lib/rpc/messages.ts'
import { jobBytes } from './job-decoder.ts'

const ID_BYTES = 10
/** The most that a status adds to its message and hint. */
const STATUS_OVERHEAD_BYTES = 400
/** Further warnings are dropped until the next flush. */
const WARNINGS_MAX = 10

interface OpenResponse extends WorkResponse {
  readonly jobs: Job[]
  readonly confirmed: number[]
  readonly failed: FailedSettlement[]
  readonly lost: number[]
  readonly renewed: RenewedLock[]
  readonly canceled: number[]
  readonly warnings: Status[]
  memberId: string
  settingsApplied?: boolean
  acceptsLongDelays?: boolean
}

export function emptyResponse(): OpenResponse {
  return {
    status: null,
    jobs: [],
    confirmed: [],
    failed: [],
    lost: [],
    renewed: [],
    canceled: [],
    warnings: [],
    memberId: ''
  }
}

export class WorkResponses {
  readonly #bytesMax: number
  #responses: OpenResponse[] = []
  /** An upper bound for the size of the last response. */
  #bytes = 0
  #warnings = 0
  /** The number of settlements that are waiting for their result. */
  unconfirmed = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** Ensures that there is a response, even an empty one. */
  heartbeat(): void {
    this.#withRoomFor(0)
  }

  join(memberId: string, settingsApplied: boolean, acceptsLongDelays: boolean): void {
    const response = this.#withRoomFor(ID_BYTES + Buffer.byteLength(memberId))
    response.memberId = memberId
    if (settingsApplied) response.settingsApplied = true
    if (acceptsLongDelays) response.acceptsLongDelays = true
  }

  deliver(job: Job): void {
    this.#withRoomFor(jobBytes(job)).jobs.push(job)
  }

  confirm(id: number): void {
    this.unconfirmed--
    this.#withRoomFor(ID_BYTES).confirmed.push(id)
  }

  fail(id: number, status: Status | null): void {
    this.unconfirmed--
    this.#withRoomFor(statusBytes(status)).failed.push({ id, status })
  }

  lose(id: number): void {
    this.#withRoomFor(ID_BYTES).lost.push(id)
  }

  renew(lock: RenewedLock): void {
    this.#withRoomFor(3 * ID_BYTES).renewed.push(lock)
  }

  cancel(id: number): void {
    this.#withRoomFor(ID_BYTES).canceled.push(id)
  }

  warn(status: Status): void {
    if (this.#warnings++ < WARNINGS_MAX) this.#withRoomFor(statusBytes(status)).warnings.push(status)
  }

  take(): readonly WorkResponse[] {
    const responses = this.#responses
    this.#responses = []
    this.#warnings = 0
    return responses
  }

  #withRoomFor(bytes: number): OpenResponse {
    if (this.#responses.length === 0 || this.#bytes + bytes > this.#bytesMax) {
      this.#responses.push(emptyResponse())
      this.#bytes = 0
    }
    this.#bytes += bytes
    return this.#responses.at(-1)!
  }
}

function statusBytes(status: Status | null): number {
  return STATUS_OVERHEAD_BYTES + Buffer.byteLength(status?.message ?? '') + Buffer.byteLength(status?.hint ?? '')
}
