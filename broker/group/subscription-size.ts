// Limits the size of a subscription in the heartbeats of consumer groups and share groups.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'

/** A subscription with up to this many names is cheap to process, and may still contain duplicates. */
const SUBSCRIBED_NAMES_UNCHECKED = 2_000

/**
 * Rejects a subscription that cannot fit in its member's record. The write would fail too, but only after the names have
 * been looked up and encoded, which can block the event loop for 300 ms. A member that leaves stores no subscription.
 */
export function checkSubscriptionFits(
  request: { readonly memberEpoch: number; readonly subscribedTopicNames: readonly string[] | null },
  batchBytesMax: number
): Fault | undefined {
  const names = request.subscribedTopicNames ?? []
  if (request.memberEpoch < 0 || names.length <= SUBSCRIBED_NAMES_UNCHECKED) return undefined
  const bytes = names.reduce((sum, name) => sum + name.length, 0)
  if (bytes <= batchBytesMax) return undefined
  return fault(
    'RECORD_LIST_TOO_LARGE',
    `the subscribed topic names have at least ${bytes} bytes, which exceeds max.message.bytes=${batchBytesMax}`,
    'subscribe to fewer topics, or increase max.message.bytes of __consumer_offsets'
  )
}
