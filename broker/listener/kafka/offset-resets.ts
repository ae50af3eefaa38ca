// Distinguishes offset resets from regular commits for the audit log. Kafka's admin client resets offsets with the same
// OffsetCommit request that a standalone consumer sends, but a consumer reuses its connection and its offsets increase.

import type { Result } from '../../../src/lib/base/error-code.ts'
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
   * Commits offsets. A commit from outside the group is written to the audit log as an offset reset in these cases:
   * - The commit moves an offset backward.
   * - This connection is trying to commit an offset for a partition for the first time.
   * - This connection has successfully committed an offset for a partition for the first time.
   *
   * The lines for groups without offsets are rate-limited, because a client may use a new group for each request.
   */
  commit(client: ConnectionContext, request: CommitRequest): Promise<CommitResult> {
    if (request.generationIdOrMemberEpoch >= 0) return this.#groups.commit(request, client.principal)
    const movesBack = this.#groups.movesBack(request)
    return this.#groups.reset(
      request,
      client.principal,
      (committed) => this.#recordCommit(client, request, committed) || movesBack,
      !this.#groups.hasOffsets(request.groupId)
    )
  }

  /**
   * Stores the outcome of a commit. Returns true if, for any partition, this is the first commit that the connection
   * has attempted or the first that has succeeded.
   */
  #recordCommit(client: ConnectionContext, { groupId, offsets }: CommitRequest, committed: CommitResult): boolean {
    let succeeded = this.#succeeded.get(client)
    if (succeeded === undefined) this.#succeeded.set(client, (succeeded = new Map<string, boolean>()))
    let isFirst = false
    // With too many partitions to track, assume that this is a first commit, so that it is written to the audit log.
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
