// Tells offset resets from ordinary commits, for the audit log. Kafka's admin client resets a group with the same
// OffsetCommit that a consumer outside a group sends, but such a consumer keeps its connection and moves forward.

import type { Result } from '../../../src/base/error-code.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { PartitionCommitResult, CommitRequest } from '../../group/requests.ts'
import type { Client } from './dispatch.ts'

/** Partitions that are remembered for one connection, and the longest key that is. */
const PARTITIONS_MAX = 10_000
const KEY_CHARS_MAX = 1_000

type Committed = Result<readonly PartitionCommitResult[]>

export class OffsetResets {
  readonly #groups: GroupCoordinator
  /** The partitions for which each connection has committed without a member, and whether it ever succeeded. */
  readonly #succeeded = new WeakMap<Client, Map<string, boolean>>()

  constructor(groups: GroupCoordinator) {
    this.#groups = groups
  }

  /**
   * A commit without a member is logged as a reset if it moves an offset of the group back, or if it is its
   * connection's first attempt or first success for a partition.
   */
  commit(client: Client, request: CommitRequest): Promise<Committed> {
    if (request.generationIdOrMemberEpoch >= 0) return this.#groups.commit(request, client.principal)
    const movesBack = this.#groups.movesBack(request)
    return this.#groups.reset(
      request,
      client.principal,
      (committed) => this.#remember(client, request, committed) || movesBack
    )
  }

  /** Returns whether the request was the first attempt or the first success for a partition. */
  #remember(client: Client, { groupId, offsets }: CommitRequest, committed: Committed): boolean {
    let succeeded = this.#succeeded.get(client)
    if (succeeded === undefined) this.#succeeded.set(client, (succeeded = new Map<string, boolean>()))
    let isFirst = false
    // Too many to remember: each would push out another.
    if (offsets.length > PARTITIONS_MAX) return true
    for (const [index, { partition, topic }] of offsets.entries()) {
      const key = `${partition} ${topic} ${groupId}`
      const isSuccess = committed.ok && committed.value[index]!.fault === undefined
      const before = succeeded.get(key)
      if (before === true || before === isSuccess) continue
      isFirst = true
      if (succeeded.size >= PARTITIONS_MAX && before === undefined) succeeded.clear()
      if (key.length <= KEY_CHARS_MAX) succeeded.set(key, isSuccess)
    }
    return isFirst
  }
}
