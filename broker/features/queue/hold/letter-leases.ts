// Holds dead letters from the moment at which a redrive reads them until its coordinator lists them. Every in-sync
// replica gets the lease, so that it survives a leader change.

import type { Clock } from '../../../../src/lib/ports.ts'
import type { DelayingQueue, HeldLetter } from '../../../../src/lib/rpc/messages.ts'
import type { Partition } from '../../../replica/partition.ts'

interface Lease extends Pick<DelayingQueue, 'group' | 'letters'> {
  readonly startMs: number
}

const LEASE_MS = 15_000
/** The steps of a redrive share a lease for this long, which bounds the number of leases. */
const SHARED_MS = 1_000

export class LetterLeases {
  readonly #clock: Clock
  readonly #leases = new WeakMap<Partition, readonly Lease[]>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(replica: Partition, group: string, letter: HeldLetter): void {
    const nowMs = this.#clock.monotonicMs()
    const leases = this.of(replica)
    const shared = leases.find((lease) => lease.group === group && nowMs - lease.startMs < SHARED_MS)
    if (shared !== undefined && shared.letters[0]!.offset <= letter.offset) return
    this.#leases.set(replica, [...leases.filter((one) => one !== shared), { group, letters: [letter], startMs: nowMs }])
  }

  of(replica: Partition): readonly Lease[] {
    return this.#leases.get(replica)?.filter(({ startMs }) => this.#clock.monotonicMs() - startMs < LEASE_MS) ?? []
  }
}
