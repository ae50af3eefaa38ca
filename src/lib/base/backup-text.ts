// The words for the state of a backup and for its damage, which the command line and the console share.

interface BackupSummary {
  readonly current: boolean
  readonly newest?: unknown
  readonly problems: readonly { readonly code: string }[]
}

interface OffsetRange {
  readonly fromOffset: number
  readonly toOffset: number
}

export type BackupState = 'current' | 'damaged' | 'partial' | 'failing' | 'starting' | 'unverified' | 'late'

export function backupState({ current, newest, problems }: BackupSummary): BackupState {
  if (current) return 'current'
  const codes = problems.map(({ code }) => code)
  if (codes.includes('damaged')) return 'damaged'
  if (codes.includes('stale')) return 'partial'
  if (codes.some((code) => code !== 'unverified')) return 'failing'
  if (newest === undefined) return 'starting'
  return codes.length > 0 ? 'unverified' : 'late'
}

/** `toOffset` is exclusive, and -1 means unknown. The text names the first and the last offset. */
export function damagedOffsets({ fromOffset, toOffset }: OffsetRange): string {
  if (toOffset < 0) return fromOffset < 0 ? 'unknown' : `from ${fromOffset} on`
  if (toOffset <= fromOffset) return 'none'
  return `${fromOffset < 0 ? 'up' : fromOffset} to ${toOffset - 1}`
}
