// Validates the options of a search, and applies the defaults of its limits.

import {
  ABORT_SIGNAL,
  applyRule,
  BOOLEAN,
  CHECKED_ON_USE,
  FUNCTION,
  INTEGER,
  invalidArgumentError,
  listOf,
  oneOf,
  required,
  STRING,
  withoutNulls,
  type ArgumentRule
} from '../arguments/argument-rules.ts'
import { shape } from '../arguments/argument-shape.ts'
import { POSITION } from '../arguments/arguments.ts'
import { integerOption, TIMEOUT_MS } from '../arguments/numeric-options.ts'
import type { PageLimits } from './result-page.ts'
import type { RecordFilter, SearchOptions } from './search-types.ts'

const MIB = 1024 * 1024
const ANY_SIZE = { min: 1, max: Number.MAX_SAFE_INTEGER }

export interface SearchLimits extends PageLimits {
  readonly maxBytes: number
  readonly maxDurationMs: number
}

const KEY: ArgumentRule = {
  check: (value, call, path) => {
    if (typeof value === 'string' || ArrayBuffer.isView(value)) return
    throw invalidArgumentError(call, path, 'a string or a Uint8Array', value)
  }
}

const DECODER: ArgumentRule = {
  check: (value, call, path) => {
    if (typeof (value as { readonly decode?: unknown }).decode === 'function') return
    throw invalidArgumentError(call, path, 'the result of createDecoder', value)
  }
}

const SEARCH = required(
  shape<SearchOptions>(
    {
      topic: required(STRING),
      partitions: listOf(INTEGER),
      from: POSITION,
      until: POSITION,
      cursor: STRING,
      order: oneOf('oldest', 'newest', 'partition'),
      filter: shape<RecordFilter>(
        { key: KEY, text: listOf(STRING), ignoreCase: BOOLEAN, where: listOf(STRING) },
        { aliases: { grep: 'text', value: 'text' } }
      ),
      isolation: oneOf('read_committed', 'read_uncommitted'),
      decoder: DECODER,
      markers: BOOLEAN,
      maxRecords: CHECKED_ON_USE,
      maxResultBytes: CHECKED_ON_USE,
      truncateBytes: CHECKED_ON_USE,
      maxBytes: CHECKED_ON_USE,
      maxDurationMs: CHECKED_ON_USE,
      pace: FUNCTION,
      signal: ABORT_SIGNAL
    },
    {
      aliases: {
        key: 'filter',
        text: 'filter',
        where: 'filter',
        decode: 'decoder',
        limit: 'maxRecords',
        abortSignal: 'signal'
      }
    }
  )
)

/** Returns the options without those that are null, which means omitted. Throws INVALID_REQUEST if one is invalid. */
export function checkedSearchOptions(options: SearchOptions): SearchOptions {
  applyRule(SEARCH, options, 'search', 'options')
  return withoutNulls({
    ...options,
    partitions: options.partitions?.map(Number),
    filter: withoutNulls(options.filter ?? {})
  }) as SearchOptions
}

export function searchLimits(options: SearchOptions): SearchLimits {
  const limit = (name: keyof SearchLimits, range: typeof ANY_SIZE, defaultValue: number) =>
    integerOption(options[name], { name, ...range, defaultValue })
  return {
    maxRecords: limit('maxRecords', { min: 1, max: 10_000 }, 100),
    maxResultBytes: limit('maxResultBytes', ANY_SIZE, 16 * MIB),
    truncateBytes: limit('truncateBytes', ANY_SIZE, ANY_SIZE.max),
    maxBytes: limit('maxBytes', ANY_SIZE, 1024 * MIB),
    maxDurationMs: limit('maxDurationMs', TIMEOUT_MS, 10_000)
  }
}
