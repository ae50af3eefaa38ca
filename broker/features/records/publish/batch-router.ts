// Sends the batches of Publish calls to their leaders, and retries through leader changes until the deadline.

import { noop, sleep, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { ErrorCode, fault, isRetriable, throwIf, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { backoffMs } from '../../../../src/lib/base/retry.ts'
import { ErrorBoundary, INTERNAL_ERROR } from '../../../../src/lib/error-boundary.ts'
import type { Caller, Random, Timer } from '../../../../src/lib/ports.ts'
import type { AppendPublishedResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import { checkConnected, checkExists, unavailable, type AdmissionDependencies } from '../admission.ts'
import { AppendLink } from './append-link.ts'
import type { CallBatch } from './call-batches.ts'
import { findLatestCall, laterCall } from './call-order.ts'
import type { CallOutcome } from './call-outcome.ts'
import {
  APPEND_BATCHES_MAX,
  appendAsLeader,
  isFailure,
  type BatchResult,
  type LeaderAppendDependencies
} from './leader-append.ts'
import { staleToken, type CallNumber, type ProducerToken } from './producer-token.ts'

/** Batches of this total size fit in a request with the smallest max.request.bytes. A larger record travels alone. */
export const APPEND_BYTES_MAX = 1_000_000
const RETRY_BACKOFF = { firstMs: 5, maxMs: 100 }
const CHECK_MS = 100
const CLOSE_GRACE_MS = 500
const LATEST_CALL_WAIT_MS = 500
/** From a leader, these errors mean that its metadata is behind. They must not reach the client as NOT_FOUND. */
const UNKNOWN_AT_LEADER: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
])

export interface BatchRouterDependencies extends AdmissionDependencies, LeaderAppendDependencies {
  readonly random: Random
  readonly brokerCalls: Pick<BrokerCalls, 'open'>
}

export interface RoutedCall {
  readonly caller: Caller
  readonly topic: string
  readonly topicId: string
  readonly token: ProducerToken | undefined
  /** On the monotonic clock. */
  readonly deadlineMs: number
}

/** The remaining batches of one partition. Only the first is sent, so that a failure cannot reorder them. */
type BatchQueue = CallBatch[]

/** The partitions whose next batches go to a leader in one request. */
interface LeaderGroup {
  readonly leader: number
  readonly queues: BatchQueue[]
  bytes: number
}

interface Attempt {
  readonly call: RoutedCall
  readonly group: LeaderGroup
  readonly finish: (results: readonly BatchResult[] | Fault) => void
  /** True if the previous check found that a partition has another leader. */
  hasLostLeader: boolean
}

export class BatchRouter {
  readonly #deps: BatchRouterDependencies
  readonly #boundary: ErrorBoundary
  readonly #links = new Map<number, AppendLink>()
  readonly #attempts = new Set<Attempt>()
  #timer: Timer | undefined
  #closed: Fault | undefined

  constructor(deps: BatchRouterDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { method: methods.records.publish.path })
  }

  /** Resolves once all batches are committed, or rejects with WeirError. Either way, `outcome` is then up to date. */
  async store(call: RoutedCall, partitions: readonly BatchQueue[], outcome: CallOutcome): Promise<void> {
    const { clock, random, timers } = this.#deps
    let queues = partitions
    for (let attempt = 0; ;) {
      const failure = await this.#sendNextBatches(call, queues, outcome)
      queues = queues.filter(({ length }) => length > 0)
      if (queues.length === 0) return
      const delayMs = backoffMs(RETRY_BACKOFF, attempt, random)
      const waitMs = failure === undefined ? 0 : delayMs
      if (failure !== undefined) attempt++
      if (call.caller.signal.aborted || clock.monotonicMs() + 2 * waitMs >= call.deadlineMs) {
        // A leader's hint is meant for clients of the Kafka protocol.
        const { code, message } = failure ?? fault('REQUEST_TIMED_OUT', 'the deadline has passed')
        throw new WeirError({ code, message })
      }
      if (waitMs > 0) await sleep(timers, waitMs)
    }
  }

  /**
   * Resolves with the call of `token`, or with the latest later one that a leader has stored. A leader that does not
   * respond in time is skipped, because a client must be able to abandon a call that this leader made fail.
   */
  async findLatestCall({ caller, deadlineMs, topic, topicId }: RoutedCall, token: CallNumber): Promise<CallNumber> {
    const deps = this.#deps
    const fencingId = token.firstProducerId
    let latest = laterCall(token, findLatestCall(deps, topicId, fencingId))
    const leaders = new Set(
      deps
        .image()
        .topics.get(topicId)
        ?.partitions.map(({ leader }) => leader)
    )
    const others = [...leaders].filter((leader) => leader >= 0 && leader !== deps.brokerId)
    if (others.length === 0 || this.#closed !== undefined) return latest
    const timeoutMs = Math.max(Math.min(LATEST_CALL_WAIT_MS, Math.floor(deadlineMs - deps.clock.monotonicMs())), 1)
    const query = { topic, topicId, timeoutMs, fencingId, partitions: [] }
    const cleanups: (() => void)[] = []
    await new Promise<void>((resolve) => {
      const timer = this.#boundary.after(timeoutMs, resolve)
      cleanups.push(() => this.#boundary.cancel(timer))
      let pending = others.length
      for (const leader of others) {
        let forget = noop
        forget = this.#linkTo(leader).forward(caller.principal, query, (response) => {
          forget()
          if (!('code' in response)) latest = laterCall(latest, response.latestCall ?? undefined)
          if (--pending === 0) resolve()
        })
        cleanups.push(forget)
      }
    })
    for (const cleanup of cleanups) cleanup()
    return latest
  }

  /** Lets the appends in progress finish first, because retrying a call without a token would duplicate them. */
  async close(): Promise<void> {
    this.#closed = unavailable(this.#deps, 'is shutting down')
    for (let waitedMs = 0; this.#attempts.size > 0 && waitedMs < CLOSE_GRACE_MS; waitedMs += CHECK_MS) {
      await sleep(this.#deps.timers, CHECK_MS)
    }
    if (this.#timer !== undefined) this.#boundary.cancel(this.#timer)
    for (const { finish } of this.#attempts) finish(this.#closed)
  }

  /** Removes the batches that were stored. Resolves with a retriable error if there was one, and throws any other. */
  async #sendNextBatches(
    call: RoutedCall,
    queues: readonly BatchQueue[],
    outcome: CallOutcome
  ): Promise<Fault | undefined> {
    throwIf(this.#closed ?? checkConnected(this.#deps) ?? checkExists(this.#deps.image(), call))
    const groups = this.#groupByLeader(call, queues)
    const attempts: Promise<readonly BatchResult[] | Fault>[] = []
    let sentInTurn = 0
    for (const group of groups) {
      if (sentInTurn >= APPEND_BATCHES_MAX) {
        sentInTurn = 0
        await yieldToEventLoop(this.#deps.timers)
      }
      sentInTurn += group.queues.length
      attempts.push(this.#send(call, group, outcome))
    }
    let failure: Fault | undefined
    for (const [at, results] of (await Promise.all(attempts)).entries()) {
      for (const [index, queue] of groups[at]!.queues.entries()) {
        const result = 'code' in results ? results : results[index]!
        if (!isFailure(result)) queue.shift()
        else if (failure === undefined || isRetriable(failure.code)) failure = faultForClient(call, queue, result)
      }
    }
    if (failure !== undefined && !isRetriable(failure.code)) throw new WeirError(failure)
    return failure
  }

  #groupByLeader(call: RoutedCall, queues: readonly BatchQueue[]): readonly LeaderGroup[] {
    const groups: LeaderGroup[] = []
    const latest = new Map<number, LeaderGroup>()
    for (const queue of queues) {
      const leader = this.#leaderOf(call, queue)
      const { length } = queue[0]!.bytes
      let group = latest.get(leader)
      if (
        group === undefined ||
        group.queues.length === APPEND_BATCHES_MAX ||
        group.bytes + length > APPEND_BYTES_MAX
      ) {
        group = { leader, queues: [], bytes: 0 }
        latest.set(leader, group)
        groups.push(group)
      }
      group.queues.push(queue)
      group.bytes += length
    }
    return groups
  }

  #leaderOf({ topicId }: RoutedCall, [next]: BatchQueue): number {
    return this.#deps.image().topics.get(topicId)?.partitions[next!.partition]?.leader ?? -1
  }

  /** Never rejects. An attempt outlives a canceled call, so that the call's memory lease covers the leader's copy. */
  #send(call: RoutedCall, group: LeaderGroup, outcome: CallOutcome): Promise<readonly BatchResult[] | Fault> {
    const { caller, deadlineMs, token, topic, topicId } = call
    const { leader, queues } = group
    if (this.#closed !== undefined) return Promise.resolve(this.#closed)
    if (leader < 0) {
      return Promise.resolve(fault('LEADER_NOT_AVAILABLE', `${topic}-${queues[0]![0]!.partition} has no leader`))
    }
    const isLocal = leader === this.#deps.brokerId
    // The produce path modifies a batch, which a retry could then not use.
    const partitions = queues.map(([next]) => ({
      partition: next!.partition,
      batch: isLocal ? Buffer.from(next!.bytes) : next!.bytes,
      idPartitionCount: next!.idPartitionCount
    }))
    const timeoutMs = Math.max(Math.floor(deadlineMs - this.#deps.clock.monotonicMs()), 1)
    const append = {
      topic,
      topicId,
      timeoutMs,
      tokenIssuedMs: token?.issuedMs,
      fencingId: token?.firstProducerId,
      partitions
    }
    return new Promise((resolve) => {
      let forget = noop
      const finish: Attempt['finish'] = (results) => {
        if (!this.#attempts.delete(attempt)) return
        forget()
        for (const [index, [batch]] of queues.entries()) {
          if ('code' in results) outcome.onUnanswered(batch!)
          else outcome.onResult(batch!, results[index]!)
        }
        resolve(results)
      }
      const attempt: Attempt = { call, group, finish, hasLostLeader: false }
      this.#attempts.add(attempt)
      this.#scheduleCheck()
      if (!isLocal) {
        forget = this.#linkTo(leader).forward(caller.principal, append, (response) => finish(resultsOf(response)))
      } else {
        appendAsLeader(this.#deps, caller, append).then(finish, (error: unknown) => {
          this.#boundary.fail(error)
          finish(INTERNAL_ERROR)
        })
      }
    })
  }

  #linkTo(leader: number): AppendLink {
    return getOrCreate(this.#links, leader, () => {
      const stream = this.#deps.brokerCalls.open(leader, methods.replica.appendPublished)
      return new AppendLink(leader, stream, () => this.#links.delete(leader))
    })
  }

  #scheduleCheck(): void {
    this.#timer ??= this.#boundary.after(CHECK_MS, () => {
      this.#timer = undefined
      for (const attempt of this.#attempts) {
        const reason = checkConnected(this.#deps) ?? this.#checkAttempt(attempt)
        if (reason !== undefined) attempt.finish(reason)
      }
      if (this.#attempts.size > 0) this.#scheduleCheck()
    })
  }

  /** Returns a reason to stop waiting, because a paused or isolated leader never responds. */
  #checkAttempt(attempt: Attempt): Fault | undefined {
    const { call, group } = attempt
    if (this.#deps.clock.monotonicMs() >= call.deadlineMs) {
      return fault('REQUEST_TIMED_OUT', `broker ${group.leader} did not commit the records before the deadline`)
    }
    if (attempt.hasLostLeader) return fault('NOT_LEADER_OR_FOLLOWER', `broker ${group.leader} is no longer the leader`)
    // A leader that has handed over gets time to respond, which spares a call without a token a duplicate.
    attempt.hasLostLeader = group.queues.some((queue) => this.#leaderOf(call, queue) !== group.leader)
    return undefined
  }
}

function resultsOf(response: AppendPublishedResponse | Fault): readonly BatchResult[] | Fault {
  return 'code' in response
    ? response
    : response.partitions.map(
        (result) => faultOf(result.status) ?? (result.offsets.length > 0 ? result : result.baseOffset)
      )
}

function faultForClient({ topic }: RoutedCall, [batch]: BatchQueue, error: Fault): Fault {
  if (UNKNOWN_AT_LEADER.has(error.code)) return fault('LEADER_NOT_AVAILABLE', error.message)
  // A leader of release 0.5 claims that the whole call was rejected, and recommends a new token.
  return error.code === ErrorCode.INVALID_PRODUCER_EPOCH ? staleToken(topic, batch!.partition) : error
}
