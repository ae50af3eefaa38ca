// Writes the identity object of the current archive again. Without it, no broker writes to the archive.

import { readRound } from '../../../src/archive/backup/point.ts'
import { encodeObject } from '../../../src/archive/envelope.ts'
import { ARCHIVE_IDENTITY, identityKey, readIdentity, type ArchiveIdentity } from '../../../src/archive/identity.ts'
import { damageCodeOf } from '../../../src/archive/object-checks.ts'
import { currentBackup } from '../../../src/metadata/backup.ts'
import type { BackupDependencies } from './dependencies.ts'

/** Returns a function that repairs the identity if necessary. It rejects with WeirError or ObjectStoreError. */
export function identityRepair(deps: BackupDependencies, archiveId: string): () => Promise<void> {
  const { archives, currentImage, logger } = deps
  let original: ArchiveIdentity | undefined
  return async () => {
    const bucket = archives.own
    if (bucket === undefined || (original !== undefined && archives.isReadable(archiveId) !== false)) return
    try {
      original = await readIdentity(bucket, archiveId)
    } catch (error) {
      if (damageCodeOf(error) === undefined) throw error
      const state = currentBackup(await currentImage())
      if (state?.archiveId !== archiveId) return
      // A wrong URL, a missing mount and an outdated copy lack the latest round too.
      const { clusterId, timeMs } = await readRound(bucket, state.latest.key)
      original ??= { archiveId, clusterId, createdMs: timeMs }
      await bucket.put(identityKey(archiveId), encodeObject(ARCHIVE_IDENTITY, original))
      logger.warn('replaced the damaged identity object of the archive', { archiveId })
    }
  }
}
