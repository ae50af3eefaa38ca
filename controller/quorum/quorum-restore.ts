// Restores the quorum from a backup after all controllers have lost their disks. The backup takes the place of the
// surviving controller in a quorum recovery (see quorum-recovery.ts), and seeds an empty Raft store.

import { valueOf, weirError } from '../../src/lib/base/error-code.ts'
import { supports } from '../../src/lib/base/features.ts'
import { decodeRecord, MetadataCodecError, splitRecords } from '../../src/lib/metadata/codec.ts'
import { MetadataDelta } from '../../src/lib/metadata/delta.ts'
import { NEWEST_FEATURE_LEVEL } from '../../src/lib/metadata/feature-level.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { HistoryRecord } from '../../src/lib/metadata/records.ts'
import { epochCeiling } from '../../src/lib/metadata/restore.ts'
import { encodeSnapshot } from '../../src/lib/metadata/snapshot.ts'
import { decodeBackupFile } from '../../src/lib/storage/quorum-backup.ts'
import { MetadataHistory } from '../history/metadata-history.ts'
import { nextEpoch, soleVoterOf, type RecoveryOptions } from './quorum-recovery.ts'
import { withRestoredCopies } from '../state/mirror/restored-copies.ts'
import { recoveredImage } from '../state/recovered-metadata.ts'
import { restoredMetadata, type BrokerSurvey, type RestoredMetadata } from '../state/restored-metadata.ts'
import { identityPathIn } from '../store/directory-identity.ts'
import type { RaftStoreOptions } from '../store/open-store.ts'
import { RaftStore } from '../store/raft-store.ts'

export { encodeBackupFile } from '../../src/lib/storage/quorum-backup.ts'
export type { BrokerInventory, BrokerSurvey, StoredReplica, TopicDifference } from '../state/restored-metadata.ts'

/**
 * The recovery epoch grows with the age of the backup by one for each such interval, up to `AGE_EPOCHS_MAX`. A second
 * restore of the same backup therefore exceeds the offsets of the first, unless those grew at an even higher rate.
 */
const MS_PER_EPOCH = 100
const AGE_EPOCHS_MAX = 500_000_000

export interface Backup {
  readonly image: MetadataImage
  readonly term: number
  readonly createdMs: number
  readonly history?: readonly HistoryRecord[]
}

export interface RestorePlan extends RestoredMetadata {
  readonly recoveryEpoch: number
  readonly history: readonly HistoryRecord[]
}

/** Decodes a backup file. Throws a WeirError that refers to it as `name` if the file is invalid or too new. */
export function decodeBackup(bytes: Uint8Array, name: string): Backup {
  const { createdMs, featureLevel, offset, records, term } = valueOf(decodeBackupFile(bytes, name))
  const tooNew = (reason: string) =>
    weirError('UNSUPPORTED_VERSION', `${name} ${reason}`, 'use the release that wrote the backup, or a later one')
  if (featureLevel > NEWEST_FEATURE_LEVEL) {
    throw tooNew(`has feature level ${featureLevel}, but this release supports at most level ${NEWEST_FEATURE_LEVEL}`)
  }
  try {
    const delta = new MetadataDelta(EMPTY_IMAGE)
    const decoded = splitRecords(records).map(decodeRecord)
    for (const record of decoded) delta.replay(record)
    return { image: delta.apply(offset), term, createdMs, history: decoded.filter((one) => one.kind === 'history') }
  } catch (error) {
    if (error instanceof MetadataCodecError) throw tooNew(`cannot be read by this release: ${error.message}`)
    throw error
  }
}

/** Computes the metadata of the restored quorum. Throws a WeirError if the survey does not match the backup. */
export function planRestore(backup: Backup, survey: BrokerSurvey | undefined, wallMs: number): RestorePlan {
  const { createdMs, image, term } = backup
  const restored = valueOf(restoredMetadata(image, survey))
  const ageEpochs = Math.min(Math.floor(Math.max(wallMs - createdMs, 0) / MS_PER_EPOCH), AGE_EPOCHS_MAX)
  // The inner epoch is the one that a quorum recovery would have used at the time of the backup.
  let highest = nextEpoch(Math.max(epochCeiling(image), term), createdMs) + ageEpochs
  for (const { replicas } of survey?.inventories ?? []) {
    for (const { lastEpoch, promotedEpoch = -1 } of replicas) highest = Math.max(highest, lastEpoch, promotedEpoch)
  }
  const recoveryEpoch = nextEpoch(highest, wallMs)
  const history = new MetadataHistory(backup.history)
  if (supports(restored.image, 'history')) {
    const detail = `${Math.round(Math.max(wallMs - createdMs, 0) / 60_000)} min`
    history.add(wallMs, { cause: 'backup-restore', detail }, [{ type: 'quorum-recovered' }])
  }
  return {
    ...restored,
    recoveryEpoch,
    image: recoveredImage(withRestoredCopies(restored.image, survey?.inventories ?? [], recoveryEpoch), recoveryEpoch),
    history: history.records()
  }
}

/**
 * Seeds the store in `options.dir` with `plan`, unless `confirm` resolves with false. Resolves with whether it did so.
 * An interrupted restore can be run again. Rejects with the same errors as `RaftStore.open`, with
 * INCONSISTENT_CLUSTER_ID if the backup belongs to another cluster, and with INVALID_REQUEST if the store has metadata.
 */
export async function restoreQuorum(
  options: RecoveryOptions,
  plan: RestorePlan,
  confirm: () => Promise<boolean>
): Promise<boolean> {
  if (plan.image.clusterId !== options.clusterId) {
    throw weirError(
      'INCONSISTENT_CLUSTER_ID',
      `the backup belongs to cluster ${plan.image.clusterId}, but this controller has cluster.id ${options.clusterId}`,
      'use a backup of this cluster, or correct cluster.id'
    )
  }
  // A backup has no membership, so the configuration alone determines the voters.
  const soleVoter = soleVoterOf(options, undefined, plan.image)
  // Opening a store creates its directory, so a new store is opened only after the confirmation.
  if (await options.disk.exists(identityPathIn(options.dir))) await (await openEmptyStore(options)).close()
  if (!(await confirm())) return false
  const store = await openEmptyStore(options)
  try {
    // If the disk is full, fail instead of waiting for space.
    store.stopWaiting()
    await store.becomeSeed(plan.recoveryEpoch, encodeSnapshot(plan.image, plan.history), soleVoter)
    return true
  } finally {
    await store.close()
  }
}

async function openEmptyStore(options: RaftStoreOptions): Promise<RaftStore> {
  const store = await RaftStore.open({ ...options, forRecovery: true })
  if (store.loaded.snapshot === undefined && store.loaded.entries.length === 0) return store
  await store.close()
  throw weirError(
    'INVALID_REQUEST',
    `data.dir ${options.dir} already contains metadata, which may be newer than the backup`,
    'to recover from that metadata, omit --from; to restore the backup, move the directory aside first'
  )
}
