// Marks the result of a send whose record can be lost without a trace in the metadata, as with acks=1. Another record
// then gets its offset, so a job at that position must always be compared by its timestamp.
//
// The property `timestamp` cannot demand that, because a program of release 0.5 may put a time of its own there. Such a
// program may also compare the result, or insert its properties as columns, so the mark shows only in its JSON.

import type { Delivery } from './producer-types.ts'

interface Marked {
  readonly weirTimestamp?: unknown
  toJSON?(): Marked
}

export function markLosable(delivery: Delivery): Delivery {
  const weirTimestamp = delivery.timestamp
  const value = () => ({ ...delivery, weirTimestamp })
  return Object.defineProperty(delivery, 'toJSON', { value, writable: true, configurable: true })
}

/** Returns the record's timestamp if `saved` is a marked result, or was parsed from the JSON of one. */
export function markedTimestamp(saved: object): number | undefined {
  const marked: Marked = saved
  // A `toJSON` of the application is inherited or enumerable, and is not called.
  const isResult = Object.getOwnPropertyDescriptor(saved, 'toJSON')?.enumerable === false
  const { weirTimestamp } = isResult ? marked.toJSON!() : marked
  return Number.isSafeInteger(weirTimestamp) ? (weirTimestamp as number) : undefined
}
