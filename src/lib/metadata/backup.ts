// The committed state of the cluster's backup. See docs/internals/backup.md.

import { currentArchive, type RemoteImage } from './remote.ts'

export interface RoundRef {
  readonly sequence: number
  /** The key of the round's object or of its marker. */
  readonly key: string
  readonly timeMs: number
}

/** Every round's record repeats the lists of keys, so each has this limit. */
export const DAMAGED_KEYS_MAX = 100

/** What verification, repair and expiry must remember across a failover. */
export interface BackupUpkeep {
  /** The time in the archive's identity object, or -1 until a coordinator has read it. */
  readonly createdMs: number
  /** The next floor. The markers before it are being deleted, so no restore may start from them. */
  readonly nextFloorSequence: number
  /** Objects of the newest point or the tiers. A check of existence would not find a flipped bit again. */
  readonly damagedKeys: readonly string[]
  /** Damaged objects that only older points need, and the markers of points that reach such objects in a tier. */
  readonly olderKeys: readonly string[]
  /** The round at which `damagedKeys` began to omit corrupt objects, or 0 if it omits none. */
  readonly omittedSequence: number
  /** The last round at which `olderKeys` was cut, or 0. */
  readonly olderOmittedSequence: number
  /** Objects that a broker could not read, and that no pass has checked yet. */
  readonly suspectKeys: readonly string[]
  /** The position of an unfinished content scan, or empty. */
  readonly scanCursor: string
  /** When that scan began, or -1 if it has left something out. */
  readonly scanStartMs: number
}

const NO_UPKEEP: BackupUpkeep = {
  createdMs: -1,
  nextFloorSequence: 0,
  damagedKeys: [],
  olderKeys: [],
  omittedSequence: 0,
  olderOmittedSequence: 0,
  suspectKeys: [],
  scanCursor: '',
  scanStartMs: -1
}

export interface BackupState {
  readonly archiveId: string
  /** The round that the next one continues. */
  readonly latest: RoundRef
  /** The newest round that is a restore point. */
  readonly newest: RoundRef | undefined
  /** The oldest retained restore point. Objects that only earlier rounds reach may be deleted. */
  readonly floor: RoundRef | undefined
  readonly upkeep?: BackupUpkeep
}

/** Replaces the state. Needs feature level 3, or `FEATURE_LEVELS.backupUpkeep` with `upkeep`. */
export interface BackupRecord {
  readonly kind: 'backup'
  readonly state: Omit<BackupState, 'upkeep'> | undefined
  readonly upkeep?: BackupUpkeep
}

export function backupRecord(whole: BackupState | undefined): BackupRecord {
  if (whole?.upkeep === undefined) return { kind: 'backup', state: whole }
  const { upkeep, ...state } = whole
  return { kind: 'backup', state, upkeep }
}

export function upkeepOf(state: BackupState | undefined): BackupUpkeep {
  return state?.upkeep ?? NO_UPKEEP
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
