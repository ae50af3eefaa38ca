// Renews the locks of ordered jobs whose handlers have outlived their worker. Otherwise the next job of such a key would
// start beside the handler. An open stream would keep the process alive, so each renewal uses a short one.

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import type { Peer, Recipient, Timer } from '../../lib/ports.ts'
import type { JobClaim, Settlement, WorkOpen, WorkResponse } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { dialNode } from '../../lib/rpc/recipient.ts'
import type { ClientPorts } from '../types.ts'

export interface KeptJob extends JobClaim {
  lockedUntilMs: number
}

/** What remains of a worker's connection. */
export interface Handover {
  readonly addresses: readonly string[]
  readonly recipient: Recipient
  readonly jobs: readonly KeptJob[]
  /** Returns the first message of the member's next stream. */
  nextOpen(claims: readonly JobClaim[]): WorkOpen
}

const PAUSE_MS_MIN = 250
const PAUSE_MS_MAX = 10_000
const TIMEOUT_MS = 2_000
/** A new leader restarts the timeouts of the locks, so one that seems to have expired may outlast an outage. */
const OUTAGE_MS_MAX = 300_000

export class KeyKeeper {
  readonly #ports: ClientPorts
  readonly #handover: Handover
  readonly #isBlameless: boolean
  readonly #jobs: Map<number, KeptJob & { settlement?: Settlement }>
  /** Undefined during a renewal, and once no job is left. */
  #timer: Timer | undefined
  #failures = 0

  constructor(ports: ClientPorts, handover: Handover, isBlameless: boolean) {
    this.#ports = ports
    this.#handover = handover
    this.#isBlameless = isBlameless
    this.#jobs = new Map(handover.jobs.map((job) => [job.id, job]))
    this.#schedule(this.#pauseMs)
  }

  /** Frees the key of a job whose handler has finished. */
  settle(settlement: Settlement): void {
    const job = this.#jobs.get(settlement.id)
    if (job === undefined) return
    job.settlement = settlement
    if (this.#timer === undefined) return
    this.#ports.timers.cancel(this.#timer)
    this.#timer = this.#ports.timers.after(0, () => void this.#renew())
  }

  get #pauseMs(): number {
    const nowMs = this.#ports.clock.monotonicMs()
    const pauses = [...this.#jobs.values()].map((job) => (job.settlement ? 0 : (job.lockedUntilMs - nowMs) / 3))
    return Math.ceil(Math.max(Math.min(PAUSE_MS_MAX, ...pauses), PAUSE_MS_MIN))
  }

  #schedule(delayMs: number): void {
    const { clock, timers } = this.#ports
    for (const { id, lockedUntilMs } of this.#jobs.values())
      if (clock.monotonicMs() > lockedUntilMs + OUTAGE_MS_MAX) this.#jobs.delete(id)
    if (this.#jobs.size === 0) return
    this.#timer = timers.after(delayMs, () => void this.#renew())
    this.#timer.unref?.()
  }

  async #renew(): Promise<void> {
    this.#timer = undefined
    const { addresses } = this.#handover
    const isDone = await this.#renewAt(addresses[this.#failures % addresses.length]!).catch(() => false)
    if (!isDone) this.#failures++
    this.#schedule(isDone ? this.#pauseMs : PAUSE_MS_MIN)
  }

  async #renewAt(address: string): Promise<boolean> {
    const open = this.#handover.nextOpen([...this.#jobs.values()])
    const peer = dialNode(this.#ports.network, address, this.#handover.recipient)
    try {
      // A stream would re-create a deleted queue.
      const isDeleted = await peer
        .call(methods.queues.describeQueue, { group: open.group }, Math.min(this.#pauseMs, TIMEOUT_MS))
        .then(
          () => false,
          (error: unknown) => error instanceof WeirError && error.code === ErrorCode.GROUP_ID_NOT_FOUND
        )
      if (isDeleted) this.#jobs.clear()
      return isDeleted || (await this.#exchange(peer, open))
    } finally {
      peer.close()
    }
  }

  /** Resolves with true if every job was renewed, settled or lost. */
  #exchange(peer: Peer, open: WorkOpen): Promise<boolean> {
    const { clock, timers } = this.#ports
    const pending = new Set(this.#jobs.keys())
    const stream = peer.open(methods.queues.work)
    return new Promise((resolve) => {
      // A half-close would release the locks.
      const finish = () => {
        timers.cancel(timer)
        stream.destroy('the renewal has ended')
        resolve(pending.size === 0)
      }
      const timer = timers.after(TIMEOUT_MS, finish)
      const message = (response: WorkResponse) => {
        for (const id of this.#apply(response)) pending.delete(id)
        if (pending.size === 0) finish()
      }
      stream.handle({ message, end: finish, close: finish })
      const settle = [...this.#jobs.values()].flatMap(({ settlement }) => settlement ?? [])
      stream.send({ open, settle, closing: this.#isBlameless, clockMs: Math.floor(clock.monotonicMs()) })
    })
  }

  /** Returns the ids of the jobs that the response covers. */
  #apply({ confirmed, failed, lost, renewed }: WorkResponse): readonly number[] {
    const ended = [...confirmed, ...lost, ...failed.map(({ id }) => id)]
    for (const id of ended) this.#jobs.delete(id)
    for (const { id, lockedUntilMs } of renewed) {
      const job = this.#jobs.get(id)
      if (job !== undefined) job.lockedUntilMs = lockedUntilMs
    }
    return [...ended, ...renewed.map(({ id }) => id)]
  }
}
