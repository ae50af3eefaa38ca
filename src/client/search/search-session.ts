// The state that the parts of one search share: its limits, its pauses, its cancellation, and its fetch requests.

import { yieldToEventLoop } from '../../lib/base/async.ts'
import { ErrorCode, weirError } from '../../lib/base/error-code.ts'
import { retry } from '../../lib/base/retry.ts'
import type { FetchResult, Isolation } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { callUserFunction } from '../callbacks.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { TopicView } from '../cluster/cluster-view.ts'
import { asWeirError, isRetriableError } from '../errors.ts'
import { Lifetime } from '../lifetime.ts'
import type { SearchOptions } from './search-types.ts'

const FORM_BATCHES = 1
const FETCH_TIMEOUT_MS = 15_000
/** The search yields to the event loop after working for this long. */
const STEP_MS = 1
/** The most work that a fetch counts as. The rest of its duration is network and scheduling latency. */
const FETCH_WORK_MS = 1

export interface FetchRange {
  readonly partition: number
  readonly fetchOffset: number
  readonly fetchBytes: number
}

export class SearchSession {
  readonly cluster: ClusterClient
  readonly topic: string
  readonly #lifetime: Lifetime
  readonly #pace: SearchOptions['pace']
  #topicId: string | undefined
  #stepStartMs: number

  /** `topicId` is the id that the topic must have, if it is already known. */
  constructor(cluster: ClusterClient, { pace, signal, topic }: SearchOptions, topicId: string | undefined) {
    this.cluster = cluster
    this.topic = topic
    this.#topicId = topicId
    this.#pace = pace
    this.#stepStartMs = cluster.nowMs
    const lifetime = new Lifetime(cluster.ports.clock, cluster.ports.timers)
    this.#lifetime = lifetime
    const abort = () => {
      lifetime.end('search', signal?.reason)
    }
    if (signal?.aborted === true) abort()
    signal?.addEventListener('abort', abort)
    const stopWatching = cluster.lifetime.onEnd((error) => {
      lifetime.end('search', error)
    })
    lifetime.onEnd(() => {
      signal?.removeEventListener('abort', abort)
      stopWatching()
    })
  }

  /** The deadline for an operation that starts now. */
  get deadlineMs(): number {
    return this.cluster.nowMs + this.cluster.timeoutMs
  }

  get isPauseDue(): boolean {
    return this.cluster.nowMs - this.#stepStartMs >= STEP_MS
  }

  /** Ends the current step. Rejects if the search has been aborted. */
  async pause(): Promise<void> {
    const pace = this.#pace
    const busyMs = this.cluster.nowMs - this.#stepStartMs
    const pauseMs = pace === undefined ? 0 : callUserFunction('pace', () => pace(busyMs))
    await this.wait(pauseMs >= 1 ? this.#lifetime.sleep(pauseMs) : yieldToEventLoop(this.cluster.ports.timers))
  }

  /** Awaits something that does not count as work. Rejects if the search is aborted first. */
  async wait<T>(promise: Promise<T>): Promise<T> {
    const result = await this.#lifetime.within(promise)
    this.#stepStartMs = this.cluster.nowMs
    return result
  }

  /** Refreshes the topic's metadata. Rejects if the topic has been deleted or re-created. */
  async refreshTopic(): Promise<TopicView> {
    const view = await this.wait(this.cluster.refreshTopic(this.topic, this.deadlineMs))
    this.#topicId ??= view.topicId
    if (view.topicId === this.#topicId) return view
    throw weirError('UNKNOWN_TOPIC_ID', `topic ${this.topic} was deleted and re-created`, 'start a new search')
  }

  /** Returns the address of the partition's leader, or an empty string if it has none. */
  leaderOf(partition: number): string {
    return this.cluster.partition(this.topic, partition)?.address ?? ''
  }

  /**
   * Fetches from the leader of the first range, and retries until that range has a result. The result of any other
   * range is undefined if it needs a retry. The only error that a result can have is OFFSET_OUT_OF_RANGE. Resolves with
   * no results if the first partition has no leader.
   */
  fetch(ranges: readonly FetchRange[], isolation: Isolation): Promise<readonly (FetchResult | undefined)[]> {
    const { cluster, deadlineMs } = this
    return retry({
      run: async () => {
        const address = this.leaderOf(ranges[0]!.partition)
        if (address === '') return []
        const results = await this.#lifetime.within(this.#fetchAt(address, ranges, isolation))
        this.#stepStartMs = Math.max(this.#stepStartMs, cluster.nowMs - FETCH_WORK_MS)
        return results
      },
      pause: async (attempt, error) => {
        this.#lifetime.throwIfEnded()
        const isUnknown = (error as { readonly code?: unknown }).code === ErrorCode.UNKNOWN_TOPIC_ID
        if (!isUnknown && !isRetriableError(error)) throw asWeirError(error)
        await this.wait(cluster.backOff(attempt, deadlineMs, error))
        await this.refreshTopic()
      }
    })
  }

  async #fetchAt(address: string, ranges: readonly FetchRange[], isolation: Isolation) {
    const { cluster, topic } = this
    const partitions = ranges.map(({ fetchBytes, fetchOffset, partition }) => ({
      topic,
      topicId: this.#topicId!,
      partition,
      offset: fetchOffset,
      leaderEpoch: cluster.partition(topic, partition)?.leaderEpoch ?? -1,
      maxBytes: fetchBytes
    }))
    const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, form: FORM_BATCHES, partitions, isolation } as const
    const response = await cluster.callAt(cluster.brokerAt(address), methods.data.fetch, request, FETCH_TIMEOUT_MS)
    return response.partitions.map((result, index) => {
      const error = errorOf(result.status)
      if (error === undefined || error.code === ErrorCode.OFFSET_OUT_OF_RANGE) return result
      if (error.leader !== undefined) cluster.applyLeaderHint(topic, result.partition, error.leader)
      if (index === 0) throw error
      return undefined
    })
  }

  close(): void {
    this.#lifetime.end('search')
  }
}
