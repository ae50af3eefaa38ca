// The error code of each partition in OffsetCommit and TxnOffsetCommit. As in Kafka, a partition that is forbidden or
// unknown keeps its own error whatever the group says, and a request without any other partition does not reach the
// group: it neither creates it nor begins a transaction.

import type { Access } from '../../../src/access/authorizer.ts'
import { ErrorCode, type Result } from '../../../src/base/error-code.ts'
import type { Principal } from '../../../src/base/principal.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { checkPartitionExists } from '../../coordinator/partition-check.ts'
import type { CommitAnswer, CommitRequest } from '../../group/requests.ts'

export interface CommitErrorNeeds {
  readonly access: Access
  image(): MetadataImage
}

/** One code for each offset. `who` must be allowed to commit for the group. */
export async function commitErrors(needs: CommitErrorNeeds, who: Principal, { offsets }: CommitRequest,
  commit: () => Promise<Result<readonly CommitAnswer[]>>): Promise<readonly number[]> {
  const ownError = (offset: CommitRequest['offsets'][number]) => (
    !needs.access.may(who, 'fetch', offset.topic) ? ErrorCode.TOPIC_AUTHORIZATION_FAILED
      : checkPartitionExists(needs.image(), offset)?.code)
  if (offsets.every((offset) => ownError(offset) !== undefined)) {
    // Unlike `may`, `fault` logs the denial.
    return offsets.map(({ topic }) => (
      needs.access.fault(who, 'fetch', topic)?.code ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
  }
  const committed = await commit()
  return committed.ok ? committed.value.map(({ fault }) => fault?.code ?? 0)
    : offsets.map((offset) => ownError(offset) ?? committed.fault.code)
}
