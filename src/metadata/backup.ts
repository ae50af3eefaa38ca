// The committed state of the cluster's backup. See docs/internals/backup.md.

import { currentArchive, type RemoteImage } from './remote.ts'

export interface RoundRef {
  readonly sequence: number
  /** The key of the round's object or of its marker. */
  readonly key: string
  readonly timeMs: number
}

export interface BackupState {
  readonly archiveId: string
  /** The round that the next one continues. */
  readonly latest: RoundRef
  /** The newest round that is a restore point. */
  readonly newest: RoundRef | undefined
  /** The oldest retained restore point. Objects that only earlier rounds reach may be deleted. */
  readonly floor: RoundRef | undefined
}

/** Replaces the state. Needs feature level 3. */
export interface BackupRecord {
  readonly kind: 'backup'
  readonly state: BackupState | undefined
}

/** Returns undefined until a round has been committed in the current archive. */
export function currentBackup(image: {
  readonly remote: RemoteImage
  readonly backup: BackupState | undefined
}): BackupState | undefined {
  return image.backup?.archiveId === currentArchive(image)?.id ? image.backup : undefined
}

/** What a broker logs at a shutdown that leaves records without a backup. `weir up` repeats it. */
export const NO_LAST_POINT = 'shutting down without a complete last restore point'
