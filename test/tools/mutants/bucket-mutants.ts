// Mutants of tiering, backups, restores and undelete, which the simulator must detect in swarm mode.

import type { Mutant, SourceEdit } from './mutant.ts'

const TRANSACTIONS = 'old transactions,new transactions,-retention,-trim'

function mutant(id: number, title: string, breaks: string, features: string, ...edits: readonly SourceEdit[]): Mutant {
  return { id, title, breaks, tool: 'swarm', budget: 100, features, edits }
}

export const BUCKET_MUTANTS: readonly Mutant[] = [
  mutant(720, 'a local segment may be deleted before its upload is committed', 'O3', 'only tiering', {
    file: 'broker/features/bucket/tier/led-tier.ts',
    find: 'this.#pending = { archiveId: archive.id, proposal }',
    replace: 'this.#pending = { archiveId: archive.id, proposal }; this.partition.log.tier.setHead(head)'
  }),
  mutant(721, 'a deposed leader commits an upload from a dead branch', 'O4', 'only tiering', {
    file: 'controller/state/remote/tier-commands.ts',
    find: 'state.leader === brokerId && state.leaderEpoch === leaderEpoch',
    replace: 'true'
  }),
  mutant(
    722,
    'a read from the bucket uses the aborted transactions of the local log',
    'W3',
    `only tiering,${TRANSACTIONS}`,
    {
      file: 'broker/replica/fetch/partition-read.ts',
      find: 'remoteAborted ?? log',
      replace: 'log'
    }
  ),
  mutant(723, 'retention counts the records that are in both tiers twice', 'P15', 'only tiering,retention,-trim', {
    file: 'broker/log/cleanup/tier-expiry.ts',
    find: 'notUploaded.reduce(',
    replace: 'segments.reduce('
  }),
  mutant(724, 'a segment with an open transaction is uploaded', 'O2', `only tiering,${TRANSACTIONS}`, {
    file: 'broker/features/bucket/tier/led-tier.ts',
    find: 'endOffset <= this.partition.log.lastStableOffset',
    replace: 'endOffset <= this.partition.log.highWatermark'
  }),
  mutant(
    725,
    'a remote segment omits the aborted transactions whose markers follow it',
    'O2',
    `only tiering,${TRANSACTIONS}`,
    {
      file: 'broker/features/bucket/tier/segment-upload.ts',
      find: 'aborted.within(startOffset, endOffset)',
      replace: 'aborted.within(startOffset, endOffset).filter((one) => one.lastOffset < endOffset)'
    }
  ),
  mutant(726, 'a stale leader does not restart its log at the end of the tier', 'O4', 'only tiering', {
    file: 'broker/features/bucket/tier/head-recovery.ts',
    find: 'partition.log.tier.needsRestart ||',
    replace: ''
  }),
  mutant(727, 'the sweeper of a tier ignores restore points', 'O9', 'only tiering', {
    file: 'broker/features/bucket/tier/tier-sweeper.ts',
    find: 'tierHeadOf(point, tier.partition.topicId, tier.partition.index)',
    replace: 'tier.head'
  }),
  mutant(728, 'replaced manifest nodes are never swept', 'O10', 'only tiering', {
    file: 'src/lib/archive/manifest.ts',
    find: 'root.key === object.ownerKey',
    replace: "object.ownerKey.endsWith('.node')"
  }),
  mutant(
    729,
    'a backup does not wait for the markers of committed transactions',
    'O7',
    `only bucket restore,SDK exactly-once,${TRANSACTIONS}`,
    {
      file: 'broker/transaction/commit-gate.ts',
      find: 'this.#running.add(commit)',
      replace: ''
    }
  ),
  mutant(
    730,
    'a backup continues although the log has purged tombstones that it lacks',
    'O6',
    'only bucket restore,compaction,-tiering,-retention,-trim',
    {
      file: 'broker/features/bucket/backup/chains.ts',
      find: 'compaction.purgedOffset <= Math.max(chainEnd(chain), chain.appliedOffset)',
      replace: 'true'
    },
    {
      file: 'broker/features/bucket/backup/chains.ts',
      find: 'compaction.purgedOffset > chain.appliedOffset ||',
      replace: ''
    }
  ),
  mutant(731, 'a restore omits the records that are not tiered', 'O8', 'only bucket restore', {
    file: 'broker/features/bucket/restore/log-restorer.ts',
    find: 'readPieces(this.#deps.archives, point, backup, log.logEndOffset)',
    replace: '[]'
  }),
  mutant(
    732,
    'an undeleted topic aborts the transactions that ended while it was deleted',
    'U1, W2',
    `only undelete,${TRANSACTIONS}`,
    {
      file: 'broker/replica/produce/marker-append.ts',
      find: '...missed, topic,',
      replace: '...missed, isCommitted: false, topic,'
    }
  ),
  mutant(733, 'a deleted topic loses its group offsets at once', 'U1', 'only undelete,classic group', {
    file: 'broker/group/group-shard.ts',
    find: "isPurged(this.#context.image(), value?.topicId ?? '')",
    replace: '!this.#topicExists(value)'
  }),
  mutant(
    734,
    'verification skips the parts of tiered segments',
    'O11',
    'only bucket restore,tiering,-retention,-trim',
    {
      file: 'src/lib/archive/walk.ts',
      find: 'index?.blocks ?? []',
      replace: '[]'
    }
  ),
  mutant(
    735,
    'a partial point advances partitions that share a transaction with a stale one',
    'O7',
    `only bucket restore,${TRANSACTIONS}`,
    {
      file: 'broker/features/bucket/backup/stale-set.ts',
      find: '[...group].some((name) => stale.has(name))',
      replace: 'false'
    }
  )
]
