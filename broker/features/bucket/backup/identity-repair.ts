// Writes the identity object of the current archive again. Without it, no broker writes to the archive.

import { readRound } from '../../../../src/lib/archive/backup/point.ts'
import type { Bucket } from '../../../../src/lib/archive/bucket.ts'
import { encodeObject } from '../../../../src/lib/archive/envelope.ts'
import {
  ARCHIVE_IDENTITY,
  identityKey,
  readIdentity,
  type ArchiveIdentity
} from '../../../../src/lib/archive/identity.ts'
import { damageCodeOf } from '../../../../src/lib/archive/object-checks.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { currentBackup, upkeepOf } from '../../../../src/lib/metadata/backup.ts'
import type { BackupDependencies } from './dependencies.ts'

/** Returns a function that repairs the identity if necessary. It rejects with WeirError or ObjectStoreError. */
export function identityRepair(deps: BackupDependencies, archiveId: string): () => Promise<void> {
  const { archives, commit, currentImage, image, logger } = deps
  let original: ArchiveIdentity | undefined
  const readOrRepair = async (bucket: Bucket) => {
    try {
      original = await readIdentity(bucket, archiveId)
    } catch (error) {
      if (damageCodeOf(error) === undefined) throw error
      const state = currentBackup(await currentImage())
      const { createdMs } = original ?? upkeepOf(state)
      if (state?.archiveId !== archiveId || createdMs < 0) return
      // A wrong URL, a missing mount and an outdated copy lack the latest round too.
      const { clusterId } = await readRound(bucket, state.latest.key)
      original ??= { archiveId, clusterId, createdMs }
      await bucket.put(identityKey(archiveId), encodeObject(ARCHIVE_IDENTITY, original))
      logger.warn('replaced the damaged identity object of the archive', { archiveId })
    }
  }
  return async () => {
    if (archives.own === undefined) return
    if (original === undefined || archives.isReadable(archiveId) === false) await readOrRepair(archives.own)
    const state = currentBackup(image())
    if (original && state && upkeepOf(state).createdMs !== original.createdMs && supports(image(), 'backupUpkeep'))
      await commit({ ...state.latest, archiveId, role: 'identity', timeMs: original.createdMs })
  }
}
