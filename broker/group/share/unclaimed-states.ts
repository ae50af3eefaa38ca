// Release 0.3 did not store whether a share group has workers or Kafka consumers, and the source of a mirror may not say.
// Such states are unclaimed until a member uses one of them. They hold their records like those of a worker queue, but
// have no other default of one.

import type { ShareStateRecord } from './share-records.ts'

/** `records` are the states of one group in one topic. */
export function areUnclaimed(records: Iterable<ShareStateRecord | undefined>): boolean {
  let isFound = false
  for (const record of records) {
    // The first byte is the format. From format 1 on, a state says whether a worker has used it.
    const isUnclaimed = record?.isUnclaimed ?? (record?.state.length ? record.state[0] === 0 : undefined)
    if (isUnclaimed === false) return false
    isFound ||= isUnclaimed === true
  }
  return isFound
}
