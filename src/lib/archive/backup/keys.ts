// The keys of a backup's objects. Each has the sequence of the round that it was written for:
//
//   ARCHIVE/backup/SEQUENCE-RANDOM.pack | .pages.pack | .index | .overriding.index | .metadata | .round
//   ARCHIVE/points/SEQUENCE-TIME-END_TIME-RANDOM.point

import type { Random } from '../../ports.ts'
import { sortableNumber } from '../keys.ts'

const BACKUP_KEY = /^[^/]+\/backup\/(\d{16})-[0-9a-f]{32}\.((pages\.)?pack|(overriding\.)?index|metadata|round)$/
const MARKER_KEY = /^[^/]+\/points\/(\d{16})-(\d{16})-(\d{16})-[0-9a-f]{32}\.point$/

export type PackSuffix = 'pack' | 'pages.pack'
export type IndexSuffix = 'index' | 'overriding.index'

export interface RoundTarget {
  readonly archiveId: string
  readonly sequence: number
}

export interface PointTimes {
  /** The point has everything that was committed before this wall clock time. */
  readonly timeMs: number
  /** The point has nothing that was committed after this wall clock time. */
  readonly endTimeMs: number
}

/** A published restore point. `key` is that of its marker. */
export interface ListedPoint extends PointTimes {
  readonly key: string
  readonly sequence: number
}

export function backupPrefix(archiveId: string): string {
  return `${archiveId}/backup/`
}

export function markerPrefix(archiveId: string): string {
  return `${archiveId}/points/`
}

export function newBackupKey(
  target: RoundTarget,
  random: Pick<Random, 'id'>,
  kind: PackSuffix | IndexSuffix | 'metadata' | 'round'
): string {
  return `${backupPrefix(target.archiveId)}${sortableNumber(target.sequence)}-${random.id()}.${kind}`
}

export function newMarkerKey(point: RoundTarget & PointTimes, random: Pick<Random, 'id'>): string {
  const numbers = [point.sequence, point.timeMs, point.endTimeMs].map(sortableNumber)
  return `${markerPrefix(point.archiveId)}${numbers.join('-')}-${random.id()}.point`
}

/** Returns undefined unless `key` has the form that `newBackupKey` creates. */
export function sequenceOfBackupKey(key: string): number | undefined {
  const match = BACKUP_KEY.exec(key)
  return match === null ? undefined : Number(match[1])
}

/** Without such an index, the other indexes of a point may split transactions. */
export function isOverridingIndex(key: string): boolean {
  return key.endsWith('.overriding.index')
}

export function parseMarkerKey(key: string): ListedPoint | undefined {
  const match = MARKER_KEY.exec(key)
  if (match === null) return undefined
  return { key, sequence: Number(match[1]), timeMs: Number(match[2]), endTimeMs: Number(match[3]) }
}
