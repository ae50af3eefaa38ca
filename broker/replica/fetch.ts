// Fetches records for every listener: consumers read below the high watermark, and wait for more by long poll.

import { nextTurn } from '../../src/base/async.ts'
import { ErrorCode } from '../../src/base/error-code.ts'
import type { Quotas, QuotaClient } from '../../src/access/quotas.ts'
import type { Principal } from '../../src/base/principal.ts'
import type { Caller, Clock, Metrics, Timers } from '../../src/ports.ts'
import { releaseBuffer } from '../log/buffer-pool.ts'
import { authorizeAndFindReplica, type ReadScope } from './lookup.ts'
import {
  readPartition,
  type FetchOutcome,
  type Isolation,
  type ReadFrom,
  type ReadDependencies
} from './partition-read.ts'
import type { Partition } from './partition.ts'
import type { PushPolicy } from './push-stream.ts'
import type { Watcher } from './watchers.ts'

export interface FetchDependencies extends ReadDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly metrics: Metrics
  readonly quotas: Quotas
}

export interface FetchPartition extends ReadFrom {
  readonly maxBytes: number
  /** Code of the fault that the client was told when it last asked for the same. */
  readonly previousFault?: number
}

export interface FetchRequest {
  readonly scope: ReadScope
  /** Default: uncommitted. */
  readonly isolation?: Isolation
  readonly maxWaitMs: number
  readonly minBytes: number
  readonly maxBytes: number
  readonly partitions: readonly FetchPartition[]
  /** The caller will `release` the outcomes. */
  readonly releases?: boolean
}

/** The consumer, and whether it still waits. */
export interface FetchCaller extends Pick<Caller, 'principal' | 'signal'> {
  readonly clientId?: string
  /** When it began to wait for its quota, monotonic ms. */
  readonly throttledSinceMs?: number | undefined
}

/** Minimum time between two answers with the same fault, ms: not every client backs off by itself. */
const FAULT_REPEAT_MS = 100
/** Interval at which an unknown topic is looked up again, ms: it may have just been created. */
const LOOK_AGAIN_MS = 100
/** How long a request may wait when `max.parked.requests` others do, ms. */
const CROWDED_WAIT_MS = 100
/** Partitions read in one turn of the event loop, so that a large request does not delay the broker's heartbeats. */
const PARTITIONS_PER_TURN = 1_000

const UNKNOWN_TOPIC: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.UNKNOWN_TOPIC_ID])

/** How far a partition was read, and how many bytes there were from the asked offset on. */
interface Progress {
  readonly offset: number
  readonly bytes: number
}

/**
 * Answers when `minBytes`, or all that the limits allow, are there, when a partition gets a fault, when the wait is
 * over or the caller went away. While it waits it keeps no records: only what is new is read, to count it.
 *
 * With a quota, the response has at most one second's worth or one batch, and no records while the caller is above it.
 */
export async function fetch(
  deps: FetchDependencies,
  asked: FetchRequest,
  caller: FetchCaller
): Promise<readonly FetchOutcome[]> {
  const quotaBytes = quotaBytesMax(deps, caller)
  const request = quotaBytes < asked.maxBytes ? { ...asked, maxBytes: quotaBytes } : asked
  const { principal, signal } = caller
  const { waiterLimit } = deps.replicas
  const start = request.partitions.map(({ offset }): Progress => ({ offset, bytes: 0 }))
  const startMs = deps.clock.monotonicMs()
  let progress = start
  let deadlineMs = Infinity
  let firstFaults: readonly number[] | undefined
  for (;;) {
    const move = watchForMove(deps, principal)
    try {
      for (let index = 0; index < start.length; index++) {
        if (start.length > PARTITIONS_PER_TURN && index % PARTITIONS_PER_TURN === 0) await nextTurn(deps.timers)
        move.watch(request.partitions[index]!)
      }
      const outcomes = await readAll(deps, principal, request, progress)
      const faults = outcomes.map(({ fault: found }) => found?.code ?? 0)
      if (firstFaults === undefined) {
        firstFaults = faults
        deadlineMs = startMs + Math.min(request.maxWaitMs, waitDespite(faults, request))
      }
      const leftMs = deadlineMs - deps.clock.monotonicMs()
      if (leftMs <= 0 || signal.aborted || hasNewFault(firstFaults, faults) || isEnough(request, progress, outcomes)) {
        if (progress !== start) release(outcomes)
        const answer = progress === start ? outcomes : await readAll(deps, principal, request, start)
        const fetched = answer.reduce((sum, { bytes }) => sum + bytes, 0)
        // Checked after the read, in the turn of the charge: other requests may have used the quota meanwhile.
        if (fetched > 0 && deps.quotas.delayMs(caller, 'consumer_byte_rate', caller.throttledSinceMs) > 0) {
          return withhold(request, answer)
        }
        deps.metrics.count('weir_fetched_bytes_total', fetched)
        deps.quotas.record(caller, 'consumer_byte_rate', fetched)
        return answer
      }
      release(outcomes)
      if (outcomes.some(({ bytes }) => bytes > 0)) progress = advanced(progress, outcomes)
      if (waiterLimit.full) {
        // Clients know no error for this. They get an early answer, after a wait that keeps them from asking in a loop.
        deadlineMs = Math.min(deadlineMs, deps.clock.monotonicMs() + CROWDED_WAIT_MS)
        await move.happened(Math.min(leftMs, CROWDED_WAIT_MS), signal)
      } else {
        waiterLimit.enter()
        await move.happened(faults.every((code) => code === 0) ? leftMs : Math.min(leftMs, LOOK_AGAIN_MS), signal)
        waiterLimit.leave()
      }
    } finally {
      move.stop()
    }
  }
}

/** Most bytes in one response or push that the consumer's quota allows; Infinity without one. */
export function quotaBytesMax({ quotas }: FetchDependencies, caller: QuotaClient): number {
  return Math.ceil(quotas.perSecond(caller, 'consumer_byte_rate'))
}

/** Releases the records, and returns the outcomes without them. */
function withhold({ partitions }: FetchRequest, outcomes: readonly FetchOutcome[]): FetchOutcome[] {
  release(outcomes)
  return outcomes.map((outcome, index) => ({
    ...outcome,
    parts: [],
    bytes: 0,
    aborted: [],
    nextOffset: partitions[index]!.offset
  }))
}

/** Nobody reads the bytes of these outcomes any more. At most once. */
export function release(outcomes: readonly FetchOutcome[]): void {
  for (const { parts } of outcomes) for (const bytes of parts) releaseBuffer(bytes)
}

/**
 * How long the request may wait for records although some of its partitions have a fault from the start, ms. As in
 * Kafka, an unknown topic does not end the wait for the others, and any other fault is answered at once. A fault that
 * the client knows already is repeated after `FAULT_REPEAT_MS`.
 */
function waitDespite(faults: readonly number[], { partitions }: FetchRequest): number {
  const someCanBeRead = faults.includes(0)
  let waitMs = Infinity
  for (const [index, code] of faults.entries()) {
    if (code === 0 || (UNKNOWN_TOPIC.has(code) && someCanBeRead)) continue
    waitMs = Math.min(waitMs, code === partitions[index]!.previousFault ? FAULT_REPEAT_MS : 0)
  }
  return waitMs
}

function hasNewFault(before: readonly number[], now: readonly number[]): boolean {
  return now.some((code, index) => code !== 0 && code !== before[index])
}

/** A partition that has more than its limit allows counts with the whole limit: batches rarely end exactly there. */
function isEnough(
  { maxBytes, minBytes, partitions }: FetchRequest,
  progress: readonly Progress[],
  outcomes: readonly FetchOutcome[]
): boolean {
  let found = 0
  let allowed = 0
  let left = maxBytes
  for (const [index, outcome] of outcomes.entries()) {
    if (outcome.fault !== undefined) continue
    const bytes = progress[index]!.bytes + outcome.bytes
    const limit = Math.max(partitions[index]!.maxBytes, 0)
    found += outcome.isFull ? Math.max(Math.min(limit, left), bytes) : bytes
    allowed += limit
    left = Math.max(left - bytes, 0)
  }
  return found >= Math.max(Math.min(minBytes, maxBytes, allowed), 1)
}

function advanced(progress: readonly Progress[], outcomes: readonly FetchOutcome[]): Progress[] {
  return outcomes.map(({ bytes, nextOffset }, index) => ({ offset: nextOffset, bytes: progress[index]!.bytes + bytes }))
}

async function readAll(
  deps: FetchDependencies,
  reader: Principal,
  request: FetchRequest,
  progress: readonly Progress[]
): Promise<readonly FetchOutcome[]> {
  const outcomes: FetchOutcome[] = []
  let left = request.maxBytes - progress.reduce((sum, { bytes }) => sum + bytes, 0)
  let isFirst = progress.every(({ bytes }) => bytes === 0)
  for (const [index, wanted] of request.partitions.entries()) {
    if (index > 0 && index % PARTITIONS_PER_TURN === 0) await nextTurn(deps.timers)
    const { bytes, offset } = progress[index]!
    const outcome = await readPartition(
      deps,
      { ...wanted, offset },
      {
        reader,
        scope: request.scope,
        isolation: request.isolation ?? 'uncommitted',
        maxBytes: Math.min(left, wanted.maxBytes - bytes),
        atLeastOneBatch: isFirst,
        borrows: request.releases === true
      }
    )
    left -= outcome.bytes
    isFirst &&= outcome.bytes === 0
    outcomes.push(outcome)
  }
  return outcomes
}

/** Watches before the read, so that nothing between read and wait is missed. */
function watchForMove(
  deps: FetchDependencies,
  reader: Principal
): {
  watch(wanted: FetchPartition): void
  happened(timeoutMs: number, signal: AbortSignal): Promise<void>
  stop(): void
} {
  let moved = false
  let wake: (() => void) | undefined
  const move = () => {
    moved = true
    wake?.()
  }
  const watcher: Watcher = { highWatermarkMoved: move, lost: move }
  const partitions: Partition[] = []
  return {
    watch: (wanted) => {
      const found = authorizeAndFindReplica(deps, reader, 'fetch', wanted)
      if (!found.ok) return
      found.value.watchers.add(watcher)
      partitions.push(found.value)
    },
    happened: (timeoutMs, signal) =>
      new Promise((resolve) => {
        if (moved || signal.aborted) return resolve()
        const timer = deps.timers.after(timeoutMs, move)
        signal.addEventListener('abort', move, { once: true })
        wake = () => {
          deps.timers.cancel(timer)
          signal.removeEventListener('abort', move)
          resolve()
        }
      }),
    stop: () => {
      for (const partition of partitions) partition.watchers.remove(watcher)
    }
  }
}

/** A consumer stream's policy: below the high watermark, within the credit the client gave, and within its quota. */
export function consumerPolicy(
  deps: FetchDependencies,
  caller: Pick<Caller, 'principal'>,
  credit: { bytes: number },
  isolation: Isolation,
  emit: PushPolicy['emit']
): PushPolicy {
  const { clock, metrics, quotas } = deps
  let throttledSinceMs: number | undefined
  return {
    bound: ({ log }) => (isolation === 'committed' ? log.lastStableOffset : log.highWatermark),
    followsAppends: false,
    budget: () => credit.bytes,
    quota: {
      bytesMax: () => quotaBytesMax(deps, caller),
      pauseMs: () => {
        const pauseMs = quotas.pauseMs(caller, 'consumer_byte_rate', throttledSinceMs)
        if (pauseMs > 0) throttledSinceMs ??= clock.monotonicMs()
        return pauseMs
      }
    },
    spent: (_subscription, bytes) => {
      throttledSinceMs = undefined
      credit.bytes -= bytes
      metrics.count('weir_fetched_bytes_total', bytes)
      quotas.record(caller, 'consumer_byte_rate', bytes)
    },
    highWatermarkDelayMs: 0,
    emit
  }
}
