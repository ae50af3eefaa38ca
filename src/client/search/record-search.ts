// Implements `Weir.search`. It fetches from the partition that is furthest behind in result order, until no partition
// can contribute to the page anymore or a limit is reached.

import { weirError } from '../../lib/base/error-code.ts'
import * as batch from '../../lib/records/batch.ts'
import { catchUnreadable, markerAt, RecordWalker, type StoredRecord } from '../../lib/records/record.ts'
import type { FetchResult, Isolation } from '../../lib/rpc/messages.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { DecodedRecord, RecordDecoder } from '../schema/decoder-types.ts'
import { mayNameSchema } from '../schema/framing.ts'
import { filteredForm, foundParts, type FilteredRecord } from './decoded-forms.ts'
import { LOOKAHEAD_RECORDS, PartitionMerge } from './partition-merge.ts'
import { PartitionScan } from './partition-scan.ts'
import { compileFilter, type CompiledFilter } from './record-filter.ts'
import { recordBytes, ResultPage, truncatedCopy } from './result-page.ts'
import { formatCursor, parseCursor, type OffsetRange } from './search-cursor.ts'
import { checkedSearchOptions, searchLimits, type SearchLimits } from './search-options.ts'
import { resolveRanges } from './search-ranges.ts'
import { SearchSession } from './search-session.ts'
import type { FoundRecord, SearchOptions, SearchResult } from './search-types.ts'
import { orderWarnings, transactionWarnings, unmergedWarnings, unreadableWarnings } from './search-warnings.ts'
import { withOutcomes } from './transaction-outcomes.ts'

/** The number of partitions whose first fetch shares one request. */
const PARTITIONS_PER_FETCH = 64
/** A search checks whether it should pause after it has examined this many bytes. */
const PAUSE_CHECK_BYTES = 16 * 1024
/** The largest batch or record to which the whole filter is applied without a pause. */
const UNINTERRUPTED_BYTES_MAX = 1024 * 1024
/** A batch with more records is decoded in several passes, which bounds the memory for records that await decoding. */
const DECODED_RECORDS_PER_WALK = 20_000

type AddMatch = (match: StoredRecord, decoded?: DecodedRecord) => void

export async function searchRecords(cluster: ClusterClient, given: SearchOptions): Promise<SearchResult> {
  const options = checkedSearchOptions(given)
  const limits = searchLimits(options)
  const filter = compileFilter(options.filter ?? {})
  const cursor = options.cursor === undefined ? undefined : parseCursor(options.cursor)
  const isolation = options.isolation === 'read_uncommitted' ? 0 : 1
  const session = new SearchSession(cluster, options, cursor?.topicId)
  try {
    const { hidden, ranges, unresolved, ...topic } = await resolveRanges(session, options, cursor, isolation)
    const search = new RecordSearch({ session, options, limits, filter, isolation }, ranges)
    const limit = await search.run()
    // A tail does not go back for the records that a page leaves out.
    const isTail = cursor?.isTail === true
    const unmerged = limit === undefined || isTail || options.order === 'partition' ? [] : search.endPageInOrder()
    const { cutoff, records } = search.page
    const remaining = [...search.scans.values()].map((scan) => scan.remaining).filter(({ end, start }) => start < end)
    const leaderless = remaining.map(({ partition }) => partition).filter((one) => session.leaderOf(one) === '')
    const isFull = remaining.length > leaderless.length
    const checksOrder = options.order === 'newest' && !isTail && limit === undefined && isFull
    const warnings = [
      ...transactionWarnings(session.topic, hidden),
      ...(checksOrder ? await orderWarnings(session, remaining, -cutoff) : []),
      ...(records.length > 0 ? unmergedWarnings(session.topic, unmerged) : []),
      ...unreadableWarnings(search.skipped),
      ...(filter?.warnings ?? [])
    ]
    return {
      ...topic,
      ...(warnings.length > 0 && { warnings }),
      records: isolation === 0 ? await withOutcomes(session, records) : records,
      stoppedBy: remaining.length === 0 ? 'end' : (limit ?? (isFull ? 'records' : 'unavailable')),
      cursor:
        remaining.length === 0 ? undefined : formatCursor({ topicId: topic.topicId, isTail: false, ranges: remaining }),
      scannedBytes: search.scannedBytes,
      scannedOffsets: countOffsets(ranges) - countOffsets(remaining),
      remainingOffsets: countOffsets(remaining),
      unavailablePartitions: [...unresolved, ...leaderless]
    }
  } finally {
    session.close()
  }
}

function countOffsets(ranges: readonly OffsetRange[]): number {
  return ranges.reduce((sum, { end, start }) => sum + end - start, 0)
}

interface SearchPlan {
  readonly session: SearchSession
  readonly options: SearchOptions
  readonly limits: SearchLimits
  readonly filter: CompiledFilter | undefined
  readonly isolation: Isolation
}

class RecordSearch {
  readonly page: ResultPage
  readonly scans = new Map<number, PartitionScan>()
  scannedBytes = 0
  /** The unreadable batches. */
  skipped: { readonly first: string; count: number } | undefined
  readonly #plan: SearchPlan
  readonly #merge: PartitionMerge
  readonly #isBackward: boolean
  readonly #endMs: number
  /** The limits apply only after the first progress, so that a series of searches always terminates. */
  #hasProgressed = false

  constructor(plan: SearchPlan, ranges: readonly OffsetRange[]) {
    this.#plan = plan
    this.#isBackward = plan.options.order === 'newest'
    this.#endMs = plan.session.cluster.nowMs + plan.limits.maxDurationMs
    this.page = new ResultPage(plan.limits, ({ offset, partition }) => {
      this.scans.get(partition)!.omit(offset)
    })
    this.#merge = new PartitionMerge(this.page, plan.options.order)
    for (const range of ranges) {
      const scan = new PartitionScan(range, this.#isBackward)
      if (plan.options.order === 'partition') scan.rank = range.partition
      if (!scan.isFinished) this.scans.set(range.partition, scan)
    }
  }

  /** Resolves with the limit that stopped the search, if any. */
  async run(): Promise<'bytes' | 'time' | undefined> {
    const limit = await this.#scan()
    for (const scan of this.scans.values()) this.#merge.flush(scan)
    return limit
  }

  /**
   * Leaves the records that are ahead of the slowest partition to the next search. If partitions have not been read at
   * all, it only returns them: it would have to leave every record, and a series of searches would never advance.
   */
  endPageInOrder(): readonly OffsetRange[] {
    const open = [...this.scans.values()].filter((scan) => this.#isOpen(scan))
    const unread = open.filter(({ hasAdvanced }) => !hasAdvanced)
    if (unread.length === 0) this.page.endAt(open.reduce((least, { rank }) => Math.min(least, rank), Infinity))
    return unread
  }

  /** Returns true if the partition can still contribute to the page. */
  #isOpen({ isFinished, partition, rank }: PartitionScan): boolean {
    return !isFinished && rank < this.page.cutoff && this.#plan.session.leaderOf(partition) !== ''
  }

  async #scan(): Promise<'bytes' | 'time' | undefined> {
    const { isolation, session } = this.#plan
    for (let stalls = 0; ;) {
      const scans = this.#nextScans()
      if (scans.length === 0) return undefined
      if (this.#reachedLimit !== undefined) return this.#reachedLimit
      await session.pause()
      const results = await session.fetch(scans, isolation)
      let isStalled = results.length > 0
      for (const [index, scan] of scans.entries()) {
        scan.hasFetched = true
        const result = results[index]
        if (result !== undefined && (await this.#scanResponse(scan, result))) isStalled = false
        if (scan.isFinished) this.#merge.flush(scan)
      }
      if (!isStalled) stalls = 0
      else if (session.cluster.nowMs >= this.#endMs) return 'time'
      // The user's quota is exhausted, or the high watermark of a new leader has not caught up yet.
      else await session.wait(session.cluster.backOff(stalls++, Infinity, undefined))
    }
  }

  get #reachedLimit(): 'bytes' | 'time' | undefined {
    const { limits, session } = this.#plan
    if (!this.#hasProgressed) return undefined
    if (this.scannedBytes >= limits.maxBytes) return 'bytes'
    return session.cluster.nowMs >= this.#endMs ? 'time' : undefined
  }

  /** Returns the partitions for the next fetch request, which all have the same leader. */
  #nextScans(): readonly PartitionScan[] {
    const { options, session } = this.#plan
    const open: PartitionScan[] = []
    let next: PartitionScan | undefined
    for (const scan of this.scans.values()) {
      if (!this.#isOpen(scan)) continue
      if (!scan.hasFetched) open.push(scan)
      if (next === undefined || scan.rank < next.rank) next = scan
    }
    if (next === undefined) return []
    if (open.length === 0 || options.order === 'partition') return [next]
    const leader = session.leaderOf(open[0]!.partition)
    return open.filter(({ partition }) => session.leaderOf(partition) === leader).slice(0, PARTITIONS_PER_FETCH)
  }

  /** Resolves with false if the response contains nothing new. */
  async #scanResponse(scan: PartitionScan, result: FetchResult): Promise<boolean> {
    const { batches: bytes, highWatermark, logStartOffset, nextOffset } = result
    const offset = scan.fetchOffset
    if (errorOf(result.status) !== undefined) {
      // Retention or a truncation has removed part of the range.
      if (offset < logStartOffset) scan.start = logStartOffset
      else scan.end = Math.min(offset, highWatermark)
      return true
    }
    if (nextOffset <= offset) return false
    const batches = scan.batchesToScan(bytes, nextOffset)
    if (batches === undefined) {
      this.scannedBytes += bytes.length
      return true
    }
    for (const at of batches) {
      if (scan.isFinished || this.#reachedLimit !== undefined) return true
      if (!(await this.#scanBatch(scan, bytes, at))) return true
      scan.passBatch(bytes, at)
      this.#hasProgressed = true
    }
    scan.pass(offset, nextOffset)
    this.#hasProgressed = true
    return true
  }

  /** Resolves with false if it stops before the end of the batch. */
  async #scanBatch(scan: PartitionScan, bytes: Uint8Array, at: number): Promise<boolean> {
    const { filter, limits, options, session } = this.#plan
    if (session.isPauseDue) await session.pause()
    const size = batch.batchBytes(bytes, at)
    const problem = batch.checkFrame(bytes, at, at + size)
    if (problem !== undefined) throw weirError('CORRUPT_MESSAGE', `a fetched batch is corrupt: ${problem}`)
    const walker = catchUnreadable(() => new RecordWalker(bytes, at))
    if (!(walker instanceof RecordWalker)) {
      this.skipped ??= { first: walker.describeSkip(session.topic, scan.partition), count: 0 }
      this.skipped.count++
      this.scannedBytes += size
      return true
    }
    const content = batch.codecOf(bytes, at) === 0 ? bytes.subarray(at, at + size) : walker.bytes
    this.scannedBytes += content.length
    const isControl = batch.isControl(bytes, at)
    let hasMatches = false
    const add: AddMatch = (match, decoded) => {
      const whole = this.#describe(match, scan.partition, bytes, at)
      const record = {
        ...truncatedCopy(whole, limits.truncateBytes),
        ...(decoded && foundParts(decoded, limits.truncateBytes))
      }
      this.#merge.add(scan, { timestamp: match.timestamp, bytes: recordBytes(whole), record })
      hasMatches = true
    }
    if (
      options.decoder !== undefined &&
      !isControl &&
      (content.length > UNINTERRUPTED_BYTES_MAX || mayNameSchema(walker, content))
    ) {
      for (; ; walker.rewind()) {
        const records = await this.#findMatches(scan, walker, undefined, DECODED_RECORDS_PER_WALK)
        if (!(await this.#scanDecoded(scan, records, options.decoder, add))) return false
        if (records.length < DECODED_RECORDS_PER_WALK) break
      }
    } else if (
      isControl
        ? options.markers === true && filter === undefined && markerAt(bytes, at) !== undefined
        : filter === undefined || content.length > UNINTERRUPTED_BYTES_MAX || filter.mayMatch(content)
    ) {
      for (const match of await this.#findMatches(scan, walker, filter, limits.maxRecords + LOOKAHEAD_RECORDS + 1)) {
        add(match)
        if (scan.isFinished) break
      }
    } else if (!isControl && walker.next() && walker.value?.[0] === 0) {
      // Nothing matches, but the filter warns if that is for lack of a decoder.
      filter?.matches(walker)
    }
    // A marker has the broker's time, which says nothing about the timestamps of the records around it.
    if (!hasMatches && !isControl)
      this.#merge.add(scan, { timestamp: batch.maxTimestamp(bytes, at), bytes: content.length })
    return true
  }

  /** Decoding even a tiny record can be slow, so the time limit applies after each. Resolves with false if it stops early. */
  async #scanDecoded(
    scan: PartitionScan,
    records: readonly StoredRecord[],
    decoder: RecordDecoder,
    add: AddMatch
  ): Promise<boolean> {
    const { filter, session } = this.#plan
    for (const record of records) {
      if (scan.isFinished || (this.#hasProgressed && session.cluster.nowMs >= this.#endMs)) return false
      if (session.isPauseDue) await session.pause()
      const result = decoder.decode({ ...record, topic: session.topic })
      const decoded = 'then' in result ? await session.wait(result) : result
      const form = filter && filteredForm(record, decoded)
      const isLarge = (form?.key?.length ?? 0) + (form?.value?.length ?? 0) > UNINTERRUPTED_BYTES_MAX
      if (filter === undefined || (isLarge ? await this.#matchesLarge(filter, form!) : filter.matches(form!)))
        add(record, decoded)
      scan.pass(record.offset, record.offset + 1)
      this.#hasProgressed = true
    }
    return true
  }

  /** Returns the first matches of a batch in scan order: all of them, or at least `needed`. */
  async #findMatches(
    scan: PartitionScan,
    walker: RecordWalker,
    filter: CompiledFilter | undefined,
    needed: number
  ): Promise<readonly StoredRecord[]> {
    const { session } = this.#plan
    let matches: StoredRecord[] = []
    let uncheckedBytes = 0
    while (walker.next() && walker.offset < scan.end) {
      uncheckedBytes += walker.sizeBytes
      if (uncheckedBytes >= PAUSE_CHECK_BYTES) {
        uncheckedBytes = 0
        if (session.isPauseDue) await session.pause()
      }
      if (walker.offset < scan.start) continue
      const isLarge = walker.sizeBytes > UNINTERRUPTED_BYTES_MAX
      if (filter !== undefined && !(isLarge ? await this.#matchesLarge(filter, walker) : filter.matches(walker)))
        continue
      matches.push(walker.record())
      if (!this.#isBackward && matches.length === needed) break
      if (matches.length === 2 * needed) matches = matches.slice(needed)
    }
    return this.#isBackward ? matches.toReversed() : matches
  }

  async #matchesLarge({ tests }: CompiledFilter, record: FilteredRecord): Promise<boolean> {
    for (const test of tests) {
      if (!test(record)) return false
      await this.#plan.session.pause()
    }
    return true
  }

  #describe(record: StoredRecord, partition: number, bytes: Uint8Array, at: number): FoundRecord {
    const { isolation, session } = this.#plan
    const found = {
      topic: session.topic,
      partition,
      ...record,
      keyBytes: record.key?.length ?? -1,
      valueBytes: record.value?.length ?? -1,
      headerCount: record.headers.length,
      headersTruncated: false,
      producerId: batch.producerId(bytes, at)
    }
    if (batch.isControl(bytes, at))
      return { ...found, marker: markerAt(bytes, at)!.type === 'COMMIT' ? 'commit' : 'abort' }
    if (!batch.isTransactional(bytes, at)) return found
    return { ...found, transaction: isolation === 0 ? 'pending' : 'committed' }
  }
}
