// Decides how long a fetch waits for records from the bucket. A download never delays the records of other partitions.

import { bucketFault } from './read-fault.ts'
import type { FetchOutcome } from './partition-read.ts'

/** A long poll returns empty after this time at the earliest, as with Kafka's remote.fetch.max.wait.ms. */
const POLL_WAIT_MS = 500
/** A request without a wait takes an empty response for the end of the log, so it gets an error after this time. */
const READ_WAIT_MS = 3_000

/** Returns how long the request lasts at least, which is 0 if there is something to send or nothing to wait for. */
export function downloadWaitMs(maxWaitMs: number, outcomes: readonly FetchOutcome[]): number {
  if (outcomes.every(({ download }) => download === undefined)) return 0
  if (outcomes.some(({ bytes, fault }) => bytes > 0 || fault !== undefined)) return 0
  return maxWaitMs > 0 ? POLL_WAIT_MS : READ_WAIT_MS
}

/** Returns the response to a request whose wait has ended. */
export function failOverdueDownloads(maxWaitMs: number, outcomes: readonly FetchOutcome[]): readonly FetchOutcome[] {
  if (maxWaitMs > 0 || downloadWaitMs(maxWaitMs, outcomes) === 0) return outcomes
  const fault = bucketFault(`the records have not arrived from the bucket within ${READ_WAIT_MS} ms`)
  return outcomes.map((outcome) => (outcome.download === undefined ? outcome : { ...outcome, fault }))
}
