// Fetches a mirror's partitions from one source broker, over one connection. The next fetch overlaps the replication and
// flushing of the previous ones. The loop ends when its connection fails or it has no partitions left.

import { sleep, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { ErrorCode, WeirError } from '../../../../src/lib/base/error-code.ts'
import { free } from '../../../../src/lib/base/free.ts'
import type { MemoryBudget } from '../../../../src/lib/base/memory/memory-budget.ts'
import { ALLOWANCE_BYTES, type Account } from '../../../../src/lib/base/memory/memory-pool.ts'
import type { FetchResult, KafkaSource, SourceConnection } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { Watcher } from '../../../replica/watchers.ts'
import type { CopyThrottle } from './copy-throttle.ts'
import { Sleeper } from './sleeper.ts'
import type { SourceLeader } from './source-leaders.ts'
import type { SourceLink } from './source-link.ts'
import { failureReason, listBounds, rejection, sendFetch } from './source-requests.ts'
import { SourceSession } from './source-session.ts'

const FETCH_BYTES_MAX = 8 * 1024 * 1024
const PARTITION_BYTES_MIN = 1024 * 1024
const LONG_POLL_MS = 500
/** The shortest interval between small fetches. It lets the records of a busy source share appends and flushes. */
const LINGER_MS = 10
const RECHECK_MS = 100
/** The time for which appends may block the event loop. */
const SLICE_MS = 5

export interface FetchLoopDependencies extends Pick<Ports, 'clock' | 'timers'> {
  readonly memory: MemoryBudget
  readonly throttle: CopyThrottle
  readonly source: KafkaSource
}

export class FetchLoop {
  readonly #deps: FetchLoopDependencies
  readonly #source: SourceLeader
  /** A partition moves to the end when it gets records, so that none starves if the source has no sessions. */
  readonly #links = new Map<string, SourceLink>()
  /** The names of topics, keyed by their id at the source. */
  readonly #names = new Map<string, string>()
  readonly #session = new SourceSession<SourceLink>()
  readonly #sleeper: Sleeper
  readonly #watcher: Watcher = { highWatermarkMoved: () => this.#sleeper.wake() }
  readonly #account: Account
  readonly #fetchBytesMax: number
  /** It follows the size of the responses, so that the long poll of an idle source reserves little memory. */
  #fetchBytes = ALLOWANCE_BYTES
  #ticket: number
  #connection: SourceConnection | undefined
  #isClosed = false

  /** All links must have the address of `source`, and must have a topic id if and only if it has one. */
  constructor(deps: FetchLoopDependencies, source: SourceLeader) {
    this.#deps = deps
    this.#source = source
    this.#sleeper = new Sleeper(deps.timers)
    this.#ticket = deps.throttle.charge(0)
    const evict = () => this.close('memory.budget.bytes is exhausted, and the source responds too slowly')
    this.#account = deps.memory.open(source.address, evict).accountFor(FETCH_BYTES_MAX)
    this.#fetchBytesMax = Math.min(FETCH_BYTES_MAX, Math.floor(this.#account.pool.limitBytes / 8))
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  add(link: SourceLink): void {
    const key = keyOf(link.topic, link.index)
    this.#links.get(key)?.copy.partition.watchers.remove(this.#watcher)
    this.#links.set(key, link)
    this.#names.set(link.sourceTopicId, link.topic)
    link.copy.partition.watchers.add(this.#watcher)
  }

  close(reason: string): void {
    this.#isClosed = true
    for (const link of this.#links.values()) {
      link.copy.partition.watchers.remove(this.#watcher)
      link.retry(reason)
    }
    this.#links.clear()
    this.#connection?.close()
    this.#sleeper.wake()
  }

  async run(): Promise<void> {
    let reason = 'an internal error occurred'
    try {
      const connection = (this.#connection = await this.#deps.source.connect(this.#source.address))
      while (this.#links.size > 0) {
        const links = this.#selectLinks()
        const delayMs = Math.max(
          links.size === 0 ? RECHECK_MS : 0,
          this.#deps.throttle.delayMs(this.#ticket),
          connection.throttledMs
        )
        if (delayMs > 0) await this.#sleeper.sleep(Math.min(delayMs, RECHECK_MS))
        else await this.#fetch(connection, links)
      }
    } catch (error) {
      reason = failureReason(error)
    } finally {
      this.close(reason)
    }
  }

  /** Returns the links to fetch now, which is none while more than one full response awaits replication. */
  #selectLinks(): ReadonlySet<SourceLink> {
    const selected = new Set<SourceLink>()
    let uncommittedBytes = 0
    for (const [key, link] of this.#links) {
      if (!link.isCurrent) {
        this.#links.delete(key)
        link.copy.partition.watchers.remove(this.#watcher)
      } else if (link.canFetch) {
        selected.add(link)
        uncommittedBytes += link.copy.uncommittedBytes
      }
    }
    if (uncommittedBytes > this.#fetchBytesMax) selected.clear()
    return selected
  }

  async #fetch(connection: SourceConnection, links: ReadonlySet<SourceLink>): Promise<void> {
    const { clock, throttle, timers } = this.#deps
    const { pool } = this.#account
    const maxBytes = Math.min(this.#fetchBytes, this.#fetchBytesMax, throttle.fetchBytesMax)
    let lease = pool.reserve(this.#account, maxBytes, () => this.#sleeper.wake())
    let nextMs
    try {
      while (!lease.isHeld && !this.#isClosed) await this.#sleeper.sleep(LONG_POLL_MS)
      if (this.#isClosed) return
      const sentMs = clock.monotonicMs()
      const partitionBytes = Math.max(Math.floor(this.#fetchBytesMax / links.size), PARTITION_BYTES_MIN)
      const request = { ...this.#session.next(links, partitionBytes), maxWaitMs: LONG_POLL_MS, minBytes: 1, maxBytes }
      const { frame, response } = await sendFetch(connection, this.#source.topicId, request)
      const parts = response.responses.flatMap(({ partitions }) => partitions.map(({ records }) => records))
      const bytes = parts.reduce((sum, part) => sum + (part?.length ?? 0), 0)
      // The first batch is returned whole, even if it exceeds the limit.
      lease.release()
      lease = pool.hold(this.#account, bytes)
      lease.clearDeadline()
      this.#account.transferredBytes = Math.max(bytes, 1)
      this.#ticket = throttle.charge(bytes)
      this.#fetchBytes = Math.max(4 * bytes, ALLOWANCE_BYTES)
      if (response.errorCode !== 0) {
        if (request.sessionEpoch !== 0) return this.#session.restart()
        throw new WeirError(rejection(connection, 'Fetch', response.errorCode).fault)
      }
      this.#session.accept(response.sessionId)
      await this.#deliver(connection, response, sentMs)
      for (const link of links) {
        if (!link.isCurrent) continue
        if (response.throttleTimeMs === 0 || bytes > 0) link.finishRound(sentMs, bytes === 0)
        else link.copy.wait(`a quota at the source delays fetches by ${response.throttleTimeMs} ms`)
      }
      free(frame)
      nextMs = sentMs + (bytes === 0 ? RECHECK_MS : bytes < PARTITION_BYTES_MIN / 2 ? LINGER_MS : 0)
    } finally {
      lease.release()
    }
    const lingerMs = nextMs - clock.monotonicMs()
    if (lingerMs > 0) await sleep(timers, lingerMs)
  }

  async #deliver(connection: SourceConnection, { responses }: FetchResult['response'], sentMs: number): Promise<void> {
    const { clock, timers } = this.#deps
    const outOfRange = new Set<SourceLink>()
    let sliceMs = clock.monotonicMs()
    for (const { partitions, topic, topicId } of responses) {
      for (const fetched of partitions) {
        const key = keyOf(topic || (this.#names.get(topicId) ?? ''), fetched.partitionIndex)
        const link = this.#links.get(key)
        if (link?.isCurrent !== true || this.#session.offsetOf(link) !== link.fetchOffset) continue
        if (fetched.records !== null && fetched.records.length > 0) {
          this.#links.delete(key)
          this.#links.set(key, link)
        }
        if (fetched.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) outOfRange.add(link)
        else await link.receive(fetched, sentMs, connection)
        if (clock.monotonicMs() - sliceMs < SLICE_MS) continue
        await yieldToEventLoop(timers)
        sliceMs = clock.monotonicMs()
      }
    }
    if (outOfRange.size === 0) return
    for (const [link, start] of await listBounds(connection, [...outOfRange], 'start')) {
      if (!start.ok) link.retry(start.fault.message)
      else if (link.isCurrent) await link.receiveOutOfRange(start.value, connection)
    }
  }
}

function keyOf(topic: string, partition: number): string {
  return `${topic}:${partition}`
}
