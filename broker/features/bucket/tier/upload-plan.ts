// Decides which local segments are due for upload.

import type { TopicConfig } from '../../../../src/lib/config/keys.ts'
import { localNewestMs, type RetainedSegment } from '../../../log/retention.ts'

const COMMIT_SEGMENTS = 32
const COMMIT_BYTES = 128 * 1024 * 1024

export interface DueSegment {
  readonly endOffset: number
  readonly sizeBytes: number
  readonly newestMs: number
}

/** Returns the sealed segments with records from `from` on whose copy lag has passed, even if they are not stable yet. */
export function dueSegments(
  segments: readonly RetainedSegment[],
  from: number,
  config: TopicConfig,
  nowMs: number
): DueSegment[] {
  if (!config['remote.storage.enable'] || config['remote.log.copy.disable']) return []
  const lagMs = copyLag(config, 'ms')
  const lagBytes = copyLag(config, 'bytes')
  const due: DueSegment[] = []
  let bytesAfter = 0
  for (let index = segments.length - 2; index >= 0 && segments[index]!.nextOffset > from; index--) {
    const { newestMs, sizeBytes } = segments[index]!
    const next = segments[index + 1]!
    bytesAfter += next.sizeBytes
    // Segments are uploaded in order, so one that is due makes all earlier ones due.
    const isDue =
      due.length > 0 || Math.max(nowMs - localNewestMs(segments[index]!), 0) >= lagMs || bytesAfter >= lagBytes
    if (isDue && sizeBytes > 0) due.push({ endOffset: next.baseOffset, sizeBytes, newestMs })
  }
  return due.toReversed()
}

/** True if a head should be committed before more is uploaded. */
export function isFullCommit(segments: readonly { readonly bytes: number }[]): boolean {
  return segments.length >= COMMIT_SEGMENTS || segments.reduce((sum, { bytes }) => sum + bytes, 0) >= COMMIT_BYTES
}

/** A lag never exceeds the local retention, which can only delete what has been uploaded. */
function copyLag(config: TopicConfig, unit: 'ms' | 'bytes'): number {
  const local = config[`local.retention.${unit}`]
  const limits = [config[`remote.copy.lag.${unit}`], local === -2 ? config[`retention.${unit}`] : local]
  return Math.min(...limits.filter((limit) => limit >= 0))
}
