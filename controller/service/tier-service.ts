// The RPCs with which brokers commit what they have stored in the bucket.

import { weirError } from '../../src/lib/base/error-code.ts'
import { checkItemCount } from '../../src/lib/metadata/item-limit.ts'
import type { HeadProposal } from '../../src/lib/metadata/remote.ts'
import { unary, type Handler } from '../../src/lib/ports.ts'
import type { TierProposal } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { statusOf } from '../../src/lib/rpc/status-codec.ts'
import type { TopicServiceDependencies } from './topic-service.ts'

const KEY_CHARS_MAX = 1_024

export function tierService({ controller }: Pick<TopicServiceDependencies, 'controller'>): readonly Handler[] {
  return [
    unary(methods.brokerLink.startArchive, async ({ archiveId, brokerEpoch, brokerId, url }) => {
      if (!/^[0-9a-f]{32}$/.test(archiveId)) throw weirError('INVALID_REQUEST', 'an archive id has 32 hex digits')
      await controller.submit({ kind: 'startArchive', brokerId, brokerEpoch, archiveId, url })
      return { metadataOffset: controller.image.offset }
    }),
    unary(methods.brokerLink.commitTiers, async (request) => {
      const { archiveId, brokerEpoch, brokerId, orphanedTopicIds, sweptTopicIds } = request
      for (const items of [request.proposals, orphanedTopicIds, sweptTopicIds]) checkItemCount(items)
      const proposals = request.proposals.map(proposalOf)
      const faults = await controller.submit({
        kind: 'commitTiers',
        brokerId,
        brokerEpoch,
        archiveId,
        proposals,
        orphanedTopicIds,
        sweptTopicIds
      })
      return { statuses: faults.map((error) => statusOf(error)), metadataOffset: controller.image.offset }
    })
  ]
}

function proposalOf(proposal: TierProposal): HeadProposal {
  const { baseSequence, isRecovered, leaderEpoch, partition, rootBytes, rootCrc, rootKey, topicId } = proposal
  const { bytes, discardedOffset, endOffset, lastEpoch, maxTimestamp, sequence, startOffset } = proposal
  const numbers = { sequence, startOffset, endOffset, lastEpoch, bytes, maxTimestamp, discardedOffset }
  if (
    rootKey.length > KEY_CHARS_MAX ||
    startOffset > endOffset ||
    !Object.values(numbers).every(Number.isSafeInteger)
  ) {
    throw weirError('INVALID_REQUEST', `the head of partition ${partition} is invalid`)
  }
  const root = rootKey === '' ? undefined : { key: rootKey, bytes: rootBytes, crc: rootCrc }
  const basis = { endOffset: proposal.basisEndOffset ?? endOffset, lastEpoch: proposal.basisLastEpoch ?? lastEpoch }
  if (!Number.isSafeInteger(basis.endOffset))
    throw weirError('INVALID_REQUEST', `the basis of partition ${partition} is invalid`)
  const backupOnly = proposal.isBackupOnly === true && ({ isBackupOnly: true, ...(root && { basis }) } as const)
  return { topicId, partition, leaderEpoch, baseSequence, isRecovered, head: { ...numbers, root, ...backupOnly } }
}
