// Computes the per-partition error codes of OffsetCommit and TxnOffsetCommit. As in Kafka, the error for an
// unauthorized or unknown partition takes precedence over a group-level error.

import type { ActionName } from '../../../src/lib/access/actions.ts'
import type { Access } from '../../../src/lib/access/authorizer.ts'
import { ErrorCode, type Result } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { checkPartitionExists } from '../../coordinator/partition-check.ts'
import type { PartitionCommitResult, OffsetToCommit } from '../../group/requests.ts'

export interface CommitErrorDependencies {
  readonly access: Access
  image(): MetadataImage
}

export function partitionError(
  deps: CommitErrorDependencies,
  principal: Principal,
  entry: Pick<OffsetToCommit, 'topic' | 'partition'>,
  action: ActionName = 'fetch'
): number | undefined {
  return deps.access.isAuthorized(principal, action, entry.topic)
    ? checkPartitionExists(deps.image(), entry)?.code
    : ErrorCode.TOPIC_AUTHORIZATION_FAILED
}

/** Returns one error code per offset. The caller must already have authorized `principal` to commit for the group. */
export function commitErrors(
  deps: CommitErrorDependencies,
  principal: Principal,
  offsets: readonly OffsetToCommit[],
  committed: Result<readonly PartitionCommitResult[]>
): readonly number[] {
  return committed.ok
    ? committed.value.map(({ fault }) => fault?.code ?? 0)
    : offsets.map((offset) => partitionError(deps, principal, offset) ?? committed.fault.code)
}
