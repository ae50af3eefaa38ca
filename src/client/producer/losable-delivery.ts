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

/** Returns the `weirTimestamp` of a marked result, or of any other object. */
export function markedTimestamp(saved: object): unknown {
  const marked: Marked = saved
  // A `toJSON` of the application is inherited or enumerable, and is not called.
  const isResult = Object.getOwnPropertyDescriptor(saved, 'toJSON')?.enumerable === false
  return (isResult ? marked.toJSON!() : marked).weirTimestamp
}
