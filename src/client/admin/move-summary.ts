// Sums up the progress of a list of partition moves.

import type { MoveProgress, PartitionMove } from './move-types.ts'

/** The totals of a list of moves. The sizes cover only the moves whose progress is known. */
export interface MovesSummary extends MoveProgress {
  readonly running: number
  readonly queued: number
  readonly stalled: number
}

export function summarizeMoves(moves: readonly PartitionMove[]): MovesSummary {
  const known = moves.flatMap(({ progress }) => progress ?? [])
  const sum = (field: keyof MoveProgress) => known.reduce((total, progress) => total + (progress[field] ?? 0), 0)
  const queued = moves.filter((move) => move.queued === true).length
  const stalled = moves.filter(({ stall }) => stall !== undefined).length
  const remainingBytes = sum('remainingBytes')
  const catchUpRate = sum('bytesPerSecond') - sum('inflowBytesPerSecond')
  // Assume that a move of unknown size is as large as the average of the others.
  const unknownBytes = ((moves.length - known.length) * sum('totalBytes')) / known.length
  return {
    running: moves.length - queued,
    queued,
    stalled,
    totalBytes: sum('totalBytes'),
    remainingBytes,
    bytesPerSecond: sum('bytesPerSecond'),
    inflowBytesPerSecond: sum('inflowBytesPerSecond'),
    ...(stalled === 0 &&
      catchUpRate > 0 && { etaMs: Math.ceil(((remainingBytes + unknownBytes) * 1000) / catchUpRate) })
  }
}
