// The constants of the `Queues.Work` stream that the broker and the SDK share.

import { STORED_BATCH_BYTES_MAX } from '../base/size-limits.ts'

export const JobOutcome = { ACCEPT: 1, RETRY: 2, REJECT: 3, RETURN: 4 } as const

export const CONCURRENCY_MAX = 10_000
export const WORKER_TOPICS_MAX = 1_000
/** The largest response that a broker sends, whatever the client accepts. */
export const RESPONSE_BYTES_MAX = STORED_BATCH_BYTES_MAX
export const HEARTBEAT_MS = 1_000
const REASON_CHARACTERS_MAX = 1_000

export function truncateReason(reason: string): string {
  if (reason.length <= REASON_CHARACTERS_MAX) return reason
  // Do not leave half of a surrogate pair, which has no UTF-8 encoding.
  return reason.slice(0, REASON_CHARACTERS_MAX).replace(/[\uD800-\uDBFF]$/, '')
}
