// Distinguishes offset resets from regular commits for the audit log. Kafka's admin client resets offsets with the same
// OffsetCommit request that a standalone consumer sends, but a consumer reuses its connection and its offsets increase.

import type { Result } from '../../../src/base/error-code.ts'
import type { GroupCoordinator } from '../../group/group-coordinator.ts'
import type { PartitionCommitResult, CommitRequest } from '../../group/requests.ts'
import type { ConnectionContext } from './dispatch.ts'

/** The maximum number of partitions tracked per connection. Keys longer than `KEY_CHARS_MAX` are not tracked. */
const PARTITIONS_MAX = 10_000
const KEY_CHARS_MAX = 1_000

type CommitResult = Result<readonly PartitionCommitResult[]>

export class OffsetResets {
  readonly #groups: GroupCoordinator
  /**
   * Tracks commits from clients that are not group members, by connection and then by partition. The value is false if
   * a commit was only attempted, and true once a commit has succeeded.
   */
  readonly #succeeded = new WeakMap<ConnectionContext, Map<string, boolean>>()

  constructor(groups: GroupCoordinator) {
    this.#groups = groups
  }

  /**
   * Commits offsets. A commit from outside the group is audited as a reset if it moves an offset backward. It is also
   * audited if it is the connection's first attempt or first success for a partition.
   */
  commit(client: ConnectionContext, request: CommitRequest): Promise<CommitResult> {
    if (request.generationIdOrMemberEpoch >= 0) return this.#groups.commit(request, client.principal)
    const movesBack = this.#groups.movesBack(request)
    return this.#groups.reset(
      request,
      client.principal,
      (committed) => this.#recordCommit(client, request, committed) || movesBack
    )
  }

  /**
   * Stores the outcome of a commit. Returns true if, for at least one partition, this was the connection's first
   * attempt or first success.
   */
  #recordCommit(client: ConnectionContext, { groupId, offsets }: CommitRequest, committed: CommitResult): boolean {
    let succeeded = this.#succeeded.get(client)
    if (succeeded === undefined) this.#succeeded.set(client, (succeeded = new Map<string, boolean>()))
    let isFirst = false
    // If the request has more partitions than can be tracked, treat it as a reset.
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
