// Sends the batches of Publish calls to their leaders, and retries through leader changes until the deadline.

import { noop, sleep, yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { ErrorCode, fault, isRetriable, throwIf, WeirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { backoffMs } from '../../../src/lib/base/retry.ts'
import { ErrorBoundary, INTERNAL_ERROR } from '../../../src/lib/error-boundary.ts'
import type { Caller, Random, Timer } from '../../../src/lib/ports.ts'
import type { RecordPosition } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { BrokerCalls } from '../../cluster/broker-calls.ts'
import { checkConnected, checkExists, unavailable, type AdmissionDependencies } from '../admission.ts'
import { AppendLink } from './append-link.ts'
import type { CallBatch } from './call-batches.ts'
import { APPEND_BATCHES_MAX, appendAsLeader, type BatchResult, type LeaderAppendDependencies } from './leader-append.ts'
import type { ProducerToken } from './producer-token.ts'

/** Batches of this total size fit in a request with the smallest max.request.bytes. A larger record travels alone. */
export const APPEND_BYTES_MAX = 1_000_000
const RETRY_BACKOFF = { firstMs: 5, maxMs: 100 }
const CHECK_MS = 100
const CLOSE_GRACE_MS = 500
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

  /** Resolves with the positions of the `count` records once all are committed. Rejects with WeirError. */
  async store(call: RoutedCall, partitions: readonly BatchQueue[], count: number): Promise<RecordPosition[]> {
    const { clock, random, timers } = this.#deps
    const positions = new Array<RecordPosition>(count)
    let queues = partitions
    for (let attempt = 0; ; ) {
      const failure = await this.#sendNextBatches(call, queues, positions)
      queues = queues.filter(({ length }) => length > 0)
      if (queues.length === 0) return positions
      const delayMs = backoffMs(RETRY_BACKOFF, attempt, random)
      const waitMs = failure === undefined ? 0 : delayMs
      if (failure !== undefined) attempt++
      if (call.caller.signal.aborted || clock.monotonicMs() + 2 * waitMs >= call.deadlineMs) {
        const cause = failure ?? fault('REQUEST_TIMED_OUT', 'the deadline has passed')
        throw new WeirError({ ...cause, hint: 'some records of this call may be stored, so repeat the same request' })
      }
      if (waitMs > 0) await sleep(timers, waitMs)
    }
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
    positions: RecordPosition[]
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
      attempts.push(this.#send(call, group))
    }
    let failure: Fault | undefined
    for (const [at, results] of (await Promise.all(attempts)).entries()) {
      for (const [index, queue] of groups[at]!.queues.entries()) {
        const result = 'code' in results ? results : results[index]!
        if (typeof result === 'number') setPositions(positions, queue.shift()!, result)
        else if (!isRetriable(result.code)) throw new WeirError(result)
        else failure = UNKNOWN_AT_LEADER.has(result.code) ? fault('LEADER_NOT_AVAILABLE', result.message) : result
      }
    }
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
  #send(call: RoutedCall, group: LeaderGroup): Promise<readonly BatchResult[] | Fault> {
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
      batch: isLocal ? Buffer.from(next!.bytes) : next!.bytes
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
        this.#attempts.delete(attempt)
        forget()
        resolve(results)
      }
      const attempt: Attempt = { call, group, finish, hasLostLeader: false }
      this.#attempts.add(attempt)
      this.#scheduleCheck()
      if (!isLocal) forget = this.#linkTo(leader).forward(caller.principal, append, finish)
      else {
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

function setPositions(positions: RecordPosition[], { indices, partition }: CallBatch, baseOffset: number): void {
  for (let at = 0; at < indices.length; at++) positions[indices[at]!] = { partition, offset: baseOffset + at }
}
