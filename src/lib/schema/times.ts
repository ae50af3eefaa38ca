// Reads the dates, times and durations in conditions and fields, so that their spelling does not affect a comparison.

import { standardTime } from './cells.ts'
import { Timestamp } from './value.ts'

const CHARACTERS_MAX = 50
const TIME_START = /^[+-]?\d+[-:]\d/
const DURATION = /^(-?\d+)(?:\.(\d{1,9}))?s$/
/** Each kind, with the text that completes it to an instant. */
const KINDS = [
  ['times with a zone', '', ''],
  ['times without a zone', '', 'Z'],
  ['dates', '', 'T00:00Z'],
  ['times of day', '1970-01-01T', 'Z']
] as const

export interface Time {
  /** Only times of the same kind are comparable. */
  readonly kind: string
  readonly nanoseconds: bigint
}

/** Returns undefined unless the text is in ISO 8601, or is a Protobuf duration such as `1.5s`. */
export function parseTime(text: string | undefined): Time | undefined {
  if (text === undefined || text.length > CHARACTERS_MAX) return undefined
  const [, seconds, fraction = ''] = DURATION.exec(text) ?? []
  if (seconds !== undefined) return { kind: 'durations', nanoseconds: BigInt(seconds + fraction.padEnd(9, '0')) }
  if (!TIME_START.test(text)) return undefined
  const standard = standardTime(text.toUpperCase())
  for (const [kind, prefix, suffix] of KINDS) {
    const time = Timestamp.parse(prefix + standard + suffix)
    if (time !== undefined) return { kind, nanoseconds: time.epochNanoseconds }
  }
  return undefined
}
