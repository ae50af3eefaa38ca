// Tells offset resets from ordinary commits, for the audit log. Kafka's admin client resets a group with the same
// OffsetCommit that a consumer outside a group sends, but such a consumer keeps its connection and moves forward.

import type { CommitRequest } from '../../group/requests.ts'
import type { Client } from './dispatch.ts'

/** Partitions that are remembered for one connection, and the longest key that is. */
const PARTITIONS_MAX = 10_000
const KEY_CHARS_MAX = 1_000

export class OffsetResets {
  /** The latest offsets that each connection has committed without a member. */
  readonly #committed = new WeakMap<Client, Map<string, number>>()

  /** True for a commit without a member that is its connection's first for a partition, or that moves one back. */
  isReset(client: Client, request: CommitRequest): boolean {
    if (hasMember(request)) return false
    const committed = this.#committed.get(client)
    return request.offsets.some((one) => one.offset < (committed?.get(keyOf(request, one)) ?? Infinity))
  }

  /** To be called when the coordinator has accepted the request. */
  remember(client: Client, request: CommitRequest): void {
    if (hasMember(request)) return
    let committed = this.#committed.get(client)
    if (committed === undefined) this.#committed.set(client, committed = new Map<string, number>())
    for (const one of request.offsets) {
      const key = keyOf(request, one)
      if (committed.size >= PARTITIONS_MAX && !committed.has(key)) committed.clear()
      if (key.length <= KEY_CHARS_MAX) committed.set(key, one.offset)
    }
  }
}

function hasMember({ generationIdOrMemberEpoch }: CommitRequest): boolean { return generationIdOrMemberEpoch >= 0 }

function keyOf({ groupId }: CommitRequest, { partition, topic }: CommitRequest['offsets'][number]): string {
  return `${partition} ${topic} ${groupId}`
}
