// The routes that search, download and produce records.
//
// The server keeps no state for a search. Each request does a bounded part of it and returns a cursor, so a search ends
// when the browser stops asking. Live tail is a series of such requests too.

import type { FoundRecord, SearchOptions, SearchResult } from '../../../../client/types.ts'
import { ApiError, badRequest, notFound } from '../../../http/server/api-error.ts'
import {
  boolean,
  integer,
  listOf,
  nullable,
  object,
  oneOf,
  optional,
  text,
  type Field,
  type ValuesOf
} from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { ListedRecord, ProduceResponse, SearchResponse } from '../../api/records.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { bodyOf, queryOf } from '../parameters.ts'
import { changesNothing } from '../read-only.ts'
import { contentOf, DETAIL_BYTES, LISTED_BYTES } from '../records/record-content.ts'
import { exportFileName, exportRecords } from '../records/record-export.ts'
import { DOWNLOADS_MAX, RequestSlots, SEARCHES_MAX, SearchPacer } from '../records/search-throttle.ts'
import { streamDownload } from '../streaming.ts'

const KIB = 1024
const MIB = 1024 * KIB
/** The limits of one request of a search. */
const STEP_LIMITS = { maxBytes: 64 * MIB, maxDurationMs: 1_000, maxResultBytes: 4 * MIB }
const PRODUCE_TIMEOUT_MS = 10_000

export const DECODE = optional(boolean, false)
const TOPIC = text(249, 1)
const PARTITION = integer(0, 1e9 - 1)
const SELECTION = {
  topic: TOPIC,
  partition: optional(PARTITION),
  offset: optional(integer()),
  timestamp: optional(integer()),
  key: optional(text(4 * KIB)),
  text: optional(text()),
  ignoreCase: optional(boolean, false),
  where: optional(text(4 * KIB)),
  isolation: optional(oneOf('read_committed', 'read_uncommitted'), 'read_committed'),
  decode: DECODE
}
const LOCATION = { topic: TOPIC, topicId: text(32, 32), partition: PARTITION, offset: integer(), decode: DECODE }

type Search = SearchOptions & { readonly decode: boolean }

/** Rejects unpaired surrogates, which would be replaced silently when the text is encoded as UTF-8. */
const content: Field<string> = (value, name, isQuery) => {
  const checked = text(2 * MIB)(value, name, isQuery)
  if (/\p{Surrogate}/u.test(checked)) throw badRequest(`${name} contains an unpaired surrogate`)
  return checked
}

const pacer = new SearchPacer()
const searches = new RequestSlots(SEARCHES_MAX, 'searches')
const downloads = new RequestSlots(DOWNLOADS_MAX, 'downloads')

export const recordRoutes = new Hono<ConsoleEnv>()

// This is a POST because the cursor of a topic with many partitions does not fit in a URL.
recordRoutes.post('/records/search', changesNothing, async (c) => {
  const { cursor, limit, order, ...selection } = await bodyOf(c, {
    ...SELECTION,
    order: optional(oneOf('oldest', 'newest'), 'oldest'),
    cursor: optional(text(2 * MIB)),
    limit: optional(integer(1, 500), 50)
  })
  searches.take(c.var.signal)
  const result = await search(c, {
    ...optionsOf(selection),
    ...(cursor !== undefined && { cursor }),
    order,
    markers: selection.isolation === 'read_uncommitted',
    maxRecords: limit,
    truncateBytes: LISTED_BYTES
  })
  return c.json({ ...result, records: result.records.map(listed) } satisfies SearchResponse)
})

recordRoutes.get('/records/record', async (c) => {
  const location = queryOf(c, LOCATION)
  searches.take(c.var.signal)
  return c.json(listed(await readRecord(c, location, DETAIL_BYTES)))
})

recordRoutes.get('/records/bytes', async (c) => {
  const { part, ...location } = queryOf(c, { ...LOCATION, part: oneOf('key', 'value') })
  downloads.take(c.var.signal)
  const record = await readRecord(c, location, Number.MAX_SAFE_INTEGER)
  const decoded = part === 'key' ? record.decodedKey : record.decodedValue
  const [bytes, extension] =
    decoded?.status === 'decoded' ? [new TextEncoder().encode(decoded.json), 'json'] : [record[part], 'bin']
  if (bytes === null) throw notFound(`the ${part} of this record is null`)
  return streamDownload(
    c,
    `${location.topic}-${location.partition}-${location.offset}-${part}.${extension}`,
    async (write) => {
      for (let at = 0; at < bytes.length; at += MIB) await write(bytes.slice(at, at + MIB))
    }
  )
})

// With `topicId` and `ranges`, such as `0:5-9,2:0-3`, only these offsets are searched. The end of a range is exclusive.
recordRoutes.get('/records/export', async (c) => {
  const { ranges, topicId, ...selection } = queryOf(c, {
    ...SELECTION,
    topicId: optional(text(32, 32), ''),
    ranges: optional(text(16 * KIB))
  })
  downloads.take(c.var.signal)
  const options: Search = { ...optionsOf(selection), order: 'partition', maxRecords: 10_000 }
  const next = (cursor: string | undefined) => search(c, { ...options, ...(cursor !== undefined && { cursor }) })
  const first = await next(ranges === undefined ? undefined : `${topicId}~${ranges}`)
  return streamDownload(c, exportFileName(selection.topic, first), (write) =>
    exportRecords({ clock: c.env.clock, first, next, write })
  )
})

recordRoutes.post('/records', async (c) => {
  const { partition, ...record } = await bodyOf(c, {
    topic: TOPIC,
    partition: optional(PARTITION),
    key: nullable(content),
    value: nullable(content),
    headers: optional(listOf(object({ key: content, value: nullable(content) }), 100), [])
  })
  const producer = c.var.weir.producer({
    // If the user may not write to any topic, an idempotent producer would time out instead of reporting that.
    idempotent: false,
    lingerMs: 0,
    maxBlockMs: PRODUCE_TIMEOUT_MS,
    requestTimeoutMs: PRODUCE_TIMEOUT_MS,
    deliveryTimeoutMs: PRODUCE_TIMEOUT_MS
  })
  try {
    const delivery = await producer.send({ ...record, ...(partition !== undefined && { partition }) })
    return c.json({ partition: delivery.partition, offset: delivery.offset } satisfies ProduceResponse)
  } finally {
    await producer.close()
  }
})

function search(c: ConsoleContext, { decode, ...options }: Search): Promise<SearchResult> {
  const pace = (busyMs: number) => pacer.pauseAfter(busyMs, c.env.clock.monotonicMs())
  const decoder = decode ? c.env.decoders.get(c.var.weir) : undefined
  return c.var.weir.search({ ...STEP_LIMITS, ...options, decoder, pace, signal: c.var.signal })
}

function optionsOf(selection: ValuesOf<typeof SELECTION>): Search {
  const { decode, ignoreCase, isolation, key, offset, partition, text: wanted, timestamp, topic, where } = selection
  if (offset !== undefined && timestamp !== undefined) throw badRequest('offset and timestamp are mutually exclusive')
  return {
    topic,
    isolation,
    decode,
    ...(partition !== undefined && { partitions: [partition] }),
    from: timestamp === undefined ? (offset ?? 'start') : { timestamp },
    filter: {
      ...(key !== undefined && { key }),
      text: wanted === undefined ? [] : [wanted],
      ignoreCase,
      where: where === undefined ? [] : [where]
    }
  }
}

async function readRecord(
  c: ConsoleContext,
  { decode, offset, partition, topic, topicId }: ValuesOf<typeof LOCATION>,
  truncateBytes: number
): Promise<FoundRecord> {
  const cursor = `${topicId}~${partition}:${offset}-${offset + 1}`
  const result = await search(c, { topic, cursor, decode, isolation: 'read_uncommitted', truncateBytes })
  const [record] = result.records
  if (record !== undefined) return record
  if (result.stoppedBy !== 'end') {
    throw new ApiError(
      503,
      'LEADER_NOT_AVAILABLE',
      `offset ${offset} of ${topic}-${partition} cannot be read right now`
    )
  }
  throw notFound(
    `${topic}-${partition} has no record at offset ${offset}`,
    'retention or compaction may have removed it'
  )
}

function listed(record: FoundRecord): ListedRecord {
  const { headerCount, marker, offset, partition, producerId, transaction } = record
  return { partition, offset, ...contentOf(record), headerCount, producerId, transaction, marker }
}
