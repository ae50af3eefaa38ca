// Defines when a volume is nearly full.

const LOW_SHARE = 0.1
const AMPLE_BYTES = 10 * 1024 ** 3

/** Returns the free space below which a volume of this size counts as nearly full. */
export function lowSpaceBytes(totalBytes: number): number {
  return Math.min(totalBytes * LOW_SHARE, AMPLE_BYTES)
}
