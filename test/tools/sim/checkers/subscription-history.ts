// Checks the responses of `Records.Subscribe` streams, and the offsets that their group commits (N5 to N7).

import type { SubscribeResponse } from '../../../../src/lib/rpc/messages.ts'
import type { CommittedLog } from './committed-log.ts'

export type Offsets = Map<CommittedLog, number>

export interface Delivery extends Pick<SubscribeResponse, 'nextOffset' | 'notice'> {
  readonly log: CommittedLog
  readonly records: readonly { readonly offset: number }[]
}

/**
 * Checks that a response accounts for every offset from `position` on, with a record or a notice. Unlike W4, this also
 * applies to records that retention has deleted. `position` is undefined if the stream may start at the oldest record.
 */
export function findGap({ log, nextOffset, notice, records }: Delivery, position?: number): string | undefined {
  if (notice !== null && (notice.reason !== 'RECORDS_DELETED' || nextOffset > log.startOffset)) {
    return `N5: a notice is false: ${notice.reason} up to ${log.name}@${nextOffset}, which starts at ${log.startOffset}`
  }
  let from = position ?? Infinity
  for (const offset of [...records.map((record) => record.offset), notice?.previousOffset ?? nextOffset]) {
    const skipped = log.firstUncompacted(from, offset)
    if (skipped !== undefined) return `N5: a gap has no notice: ${skipped.id} at ${log.name}@${skipped.offset}`
    from = offset + 1
  }
  return undefined
}

/** The highest offsets of one group. */
export class GroupCommits {
  readonly #acknowledged: Offsets = new Map()
  readonly #attempted: Offsets = new Map()
  readonly #committed: Offsets = new Map()
  readonly #hasOtherMembers: boolean
  readonly #fail: (what: string) => void

  /** `hasOtherMembers` is true if SDK or Kafka consumers, which pass over deleted records silently, also commit. */
  constructor(hasOtherMembers: boolean, fail: (what: string) => void) {
    this.#hasOtherMembers = hasOtherMembers
    this.#fail = fail
  }

  /** Reports a new stream. Returns the function that checks each of its responses. */
  opening(): (delivery: Delivery) => void {
    return this.#follow(new Map(this.#committed))
  }

  /** Like `opening`, for a stream that returns to its acknowledged positions after a discard. */
  discarding(): (delivery: Delivery) => void {
    const positions = new Map(this.#committed)
    for (const log of positions.keys()) raise(positions, log, this.#acknowledged.get(log) ?? 0)
    return this.#follow(positions)
  }

  #follow(positions: Offsets): (delivery: Delivery) => void {
    return (delivery) => {
      const { log, nextOffset } = delivery
      // Other members may have read the partition between two responses.
      if (positions.has(log)) raise(positions, log, this.#attempted.get(log)!)
      const gap = findGap(delivery, positions.get(log))
      if (gap !== undefined) this.#fail(gap)
      if (positions.has(log)) positions.set(log, nextOffset)
    }
  }

  acknowledged({ log, nextOffset }: Delivery): void {
    raise(this.#acknowledged, log, nextOffset)
  }

  /** Reports a commit that has reached a broker. Call the returned function if it succeeds. */
  committing(log: CommittedLog, offset: number): () => void {
    raise(this.#attempted, log, offset)
    const skipped = log.firstUncompacted(this.#acknowledged.get(log) ?? log.startOffset, offset)
    if (skipped !== undefined && !this.#hasOtherMembers) {
      this.#fail(`N6: an unacknowledged record is committed: ${skipped.id} at ${log.name}@${skipped.offset}`)
    }
    return () => raise(this.#committed, log, offset)
  }

  /** Reports an acknowledged response of a stream that has ended with the status OK. */
  confirmed({ log, records }: Delivery): void {
    const last = records.at(-1)?.offset ?? -1
    if (last < (this.#committed.get(log) ?? 0) || log.deletions > 0) return
    this.#fail(`N7: a stream ended with OK, but its ack is not committed: ${log.name}@${last}`)
  }
}

function raise(offsets: Offsets, log: CommittedLog, offset: number): void {
  offsets.set(log, Math.max(offsets.get(log) ?? 0, offset))
}
