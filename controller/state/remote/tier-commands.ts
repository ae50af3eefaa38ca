// Commits the heads of remote tiers, and tracks the tiers of purged topics until their objects have been swept.

import { err, errFrom, fault, type Fault } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import { isOrphanedTier } from '../../../src/lib/metadata/deleted-topics.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import { partitionOf, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../../src/lib/metadata/records.ts'
import { headRecord } from '../../../src/lib/metadata/remote-records.ts'
import {
  currentArchive,
  finalHead,
  isTieringEnabled,
  recoveredSequence,
  tierHeadOf,
  type HeadProposal
} from '../../../src/lib/metadata/remote.ts'
import { checkBrokerEpoch } from '../broker-epoch.ts'
import { accept, type CommandResult } from '../command-result.ts'

export interface CommitTiers {
  readonly kind: 'commitTiers'
  readonly brokerId: number
  readonly brokerEpoch: number
  /** The archive in which the broker has written or deleted objects. */
  readonly archiveId: string
  readonly proposals: readonly HeadProposal[]
  /** Purged topics that have no objects left. */
  readonly sweptTopicIds: readonly string[]
  /** Topics that have objects, but that the broker's metadata lacks. */
  readonly orphanedTopicIds: readonly string[]
}

/** Replies with the error of each proposal. */
export function commitTiers(image: MetadataImage, command: CommitTiers): CommandResult<readonly (Fault | undefined)[]> {
  const { archiveId, brokerEpoch, brokerId } = command
  const stale = checkBrokerEpoch(image, brokerId, brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  if (currentArchive(image)?.id !== archiveId)
    return err('INVALID_REQUEST', `archive ${archiveId} is not the current one`)
  const records = command.sweptTopicIds
    .filter((topicId) => image.remote.purgedTiers.has(topicId))
    .map((topicId): MetadataRecord => ({ kind: 'removeTier', topicId }))
  for (const topicId of command.orphanedTopicIds)
    if (isOrphanedTier(image, topicId)) records.push({ kind: 'purgeTier', topicId, metadataOffset: image.offset + 1 })
  const committed = new Set<string>()
  const reply = command.proposals.map((proposal) => {
    const { head, partition, topicId } = proposal
    const key = `${topicId} ${partition}`
    const error = committed.has(key)
      ? fault('INVALID_REQUEST', 'the partition appears more than once in the request')
      : (checkLeader(image, brokerId, proposal) ?? checkHead(image, proposal))
    if (error !== undefined) return error
    committed.add(key)
    records.push(headRecord(topicId, partition, head))
    return undefined
  })
  return accept(reply, records)
}

function checkLeader(
  image: MetadataImage,
  brokerId: number,
  { leaderEpoch, partition, topicId }: HeadProposal
): Fault | undefined {
  const state = partitionOf(image, topicId, partition)
  if (state === undefined) return fault('UNKNOWN_TOPIC_ID', `partition ${partition} of topic ${topicId} does not exist`)
  if (state.leader === brokerId && state.leaderEpoch === leaderEpoch) return undefined
  return fault(
    'FENCED_LEADER_EPOCH',
    `broker ${brokerId} in epoch ${leaderEpoch} is not the leader of epoch ${state.leaderEpoch}`
  )
}

function checkHead(
  image: MetadataImage,
  { baseSequence, head, isRecovered, partition, topicId }: HeadProposal
): Fault | undefined {
  const old = tierHeadOf(image, topicId, partition)
  if (baseSequence !== old.sequence || head.sequence <= old.sequence || head.sequence < recoveredSequence(image)) {
    return fault(
      'INVALID_UPDATE_VERSION',
      `head ${head.sequence}, based on ${baseSequence}, cannot follow head ${old.sequence}`
    )
  }
  const { endOffset, root } = finalHead(old)
  if (head.isBackupOnly) {
    return root === undefined || (isRecovered && head.root === undefined)
      ? checkFeatureLevel(image, FEATURE_LEVELS.backupHeads, 'a backup-only head')
      : fault('INVALID_REQUEST', 'a backup-only head cannot replace a tier that has records')
  }
  if (isRecovered || head.root === undefined) return undefined
  const oldEnd = root === undefined ? 0 : endOffset
  if (head.endOffset < oldEnd)
    return fault('INVALID_REQUEST', `the end of a tier cannot move from ${oldEnd} to ${head.endOffset}`)
  // The topic may be compacted by now.
  if (head.endOffset > oldEnd && !isTieringEnabled(image.configs.topics.get(topicId))) {
    return fault('POLICY_VIOLATION', 'remote.storage.enable was turned off during the upload')
  }
  return undefined
}

/** Adds an entry for the sweeper for each tiered topic that `records` remove for good. */
export function withPurgedTiers(image: MetadataImage, records: readonly MetadataRecord[]): readonly MetadataRecord[] {
  if (image.remote.heads.size === 0) return records
  const purges = records.flatMap((record): MetadataRecord[] =>
    (record.kind === 'removeTopic' || record.kind === 'purgeTopic') && image.remote.heads.has(record.topicId)
      ? [{ kind: 'purgeTier', topicId: record.topicId, metadataOffset: image.offset + 1 }]
      : []
  )
  return purges.length === 0 ? records : [...records, ...purges]
}
