// The definition of a stalled partition, which health checks, metrics and `weir explain` share.

/** Work that makes no progress for this long is reported as stalled. */
export const STALL_MS = 3_000
/**
 * A stall that begins this soon after an outage is reported after `STALL_AFTER_OUTAGE_MS`. This holds even if some
 * records were committed in between, because a client that was backing off sees one continuous outage.
 */
const AFTER_OUTAGE_MS = 2_000
const STALL_AFTER_OUTAGE_MS = 500

/** `stalledMs` is how long the high watermark has been stuck below the log end offset. */
export function isStalled(stalledMs: number, sinceOutageMs = Infinity): boolean {
  return stalledMs >= (sinceOutageMs - stalledMs <= AFTER_OUTAGE_MS ? STALL_AFTER_OUTAGE_MS : STALL_MS)
}
