// Encodes the position of a search as text. A cursor grants no access, so it is not signed.
//
// `TOPIC_ID~0:5-90,2:7-12` selects two offset ranges. `TOPIC_ID~tail~0:90,2:12` selects everything from those offsets
// on, and all of every other partition.

import { weirError } from '../../lib/base/error-code.ts'

const CURSOR_CHARACTERS_MAX = 4 * 1024 * 1024
const CURSOR = /^([0-9a-f]{32})~(tail~)?([\d:,-]*)$/
const RANGE = /^(\d{1,9}):(\d{1,16})(?:-(\d{1,16}))?$/

/** The offsets from `start` up to, but not including, `end`. */
export interface OffsetRange {
  readonly partition: number
  readonly start: number
  readonly end: number
}

export interface SearchCursor {
  readonly topicId: string
  /** If true, each range extends to the end of its partition, and its `end` is ignored. */
  readonly isTail: boolean
  readonly ranges: readonly OffsetRange[]
}

export function formatCursor({ isTail, ranges, topicId }: SearchCursor): string {
  const parts = isTail
    ? ranges.filter(({ start }) => start > 0).map(({ partition, start }) => `${partition}:${start}`)
    : ranges.map(({ end, partition, start }) => `${partition}:${start}-${end}`)
  return `${topicId}~${isTail ? 'tail~' : ''}${parts.join(',')}`
}

/** Throws INVALID_REQUEST if `text` is not a cursor. */
export function parseCursor(text: string): SearchCursor {
  const invalid = () => weirError('INVALID_REQUEST', 'invalid search cursor', 'pass the cursor of an earlier result')
  const [, topicId, tail, list = ''] = (text.length <= CURSOR_CHARACTERS_MAX ? CURSOR.exec(text) : null) ?? []
  if (topicId === undefined) throw invalid()
  const isTail = tail !== undefined
  const seen = new Set<number>()
  const ranges = (list === '' ? [] : list.split(',')).map((part) => {
    const [, partition, start, end] = RANGE.exec(part) ?? []
    const range = { partition: Number(partition), start: Number(start), end: Number(isTail ? start : end) }
    if (!Number.isSafeInteger(range.end) || range.start > range.end || seen.has(range.partition)) throw invalid()
    seen.add(range.partition)
    return range
  })
  return { topicId, isTail, ranges }
}
