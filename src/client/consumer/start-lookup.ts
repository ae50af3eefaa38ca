// Looks up the start and end offsets of a consumer's partitions. A leaderless partition stays pending and is retried
// without blocking the others.

import { noop } from '../../lib/base/async.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { ConsumerSettings } from './consumer-settings.ts'
import { asWeirError, isRetriableError } from '../errors.ts'
import type { Lifetime } from '../lifetime.ts'
import { resolvePositions } from './offset-lookup.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import type { Position } from '../types.ts'

/** The timeout of one lookup on one leader. */
const ATTEMPT_TIMEOUT_MS = 5_000
/** The maximum time to wait for slower leaders before reporting results, so that partitions are reported together. */
const BATCH_MS = 1_000

export interface StartRequest extends TopicPartition {
  /** The expected topic id. If undefined, the id is taken from the metadata at the time of the lookup. */
  readonly topicId?: string | undefined
  readonly from: Position
}

export interface ResolvedStart<R> {
  readonly request: R
  readonly topicId: string
  readonly start: number
  /** The exclusive end offset, or Infinity if `until` is not set. */
  readonly end: number
}

export interface StartLookupEvents<R> {
  /**
   * Called with resolved offsets. A request stays pending until it is passed to `remove`. The list may include requests
   * that were removed during the lookup.
   */
  found(starts: readonly ResolvedStart<R>[]): void
  /** Called when a lookup fails with a non-retriable error or its deadline passes. */
  failed(error: unknown): void
}

export class StartLookup<R extends StartRequest> {
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #settings: Pick<ConsumerSettings, 'isolation' | 'until'>
  readonly #events: StartLookupEvents<R>
  readonly #pending = new Map<string, R>()

  constructor(
    cluster: ClusterClient,
    lifetime: Lifetime,
    settings: Pick<ConsumerSettings, 'isolation' | 'until'>,
    events: StartLookupEvents<R>
  ) {
    this.#cluster = cluster
    this.#lifetime = lifetime
    this.#settings = settings
    this.#events = events
  }

  get pending(): readonly R[] {
    return [...this.#pending.values()]
  }

  get isEmpty(): boolean {
    return this.#pending.size === 0
  }

  find(topic: string, partition: number): R | undefined {
    return this.#pending.get(keyOf({ topic, partition }))
  }

  /**
   * Starts a lookup for each request. A lookup is retried until `deadlineMs` (which may be Infinity), unless `remove`
   * cancels it first.
   */
  add(requests: readonly R[], deadlineMs: number): void {
    for (const request of requests) this.#pending.set(keyOf(request), request)
    this.#run(requests, deadlineMs).catch((error: unknown) => {
      if (this.#lifetime.endError === undefined) this.#events.failed(asWeirError(error))
    })
  }

  /** Removes a request. Returns false if it was no longer pending. */
  remove(request: R): boolean {
    return this.#isPending(request) && this.#pending.delete(keyOf(request))
  }

  #isPending(request: R): boolean {
    return this.#pending.get(keyOf(request)) === request
  }

  async #run(requests: readonly R[], deadlineMs: number): Promise<void> {
    for (let attempt = 0, remaining = requests; remaining.length > 0; attempt++) {
      const { failed, failure } = await this.#attempt(remaining, deadlineMs)
      if (failed.length === 0) return
      await this.#lifetime.within(this.#cluster.backOff(attempt, deadlineMs, failure))
      await this.#lifetime.within(this.#cluster.refresh().catch(noop))
      remaining = failed.filter((request) => this.#isPending(request))
    }
  }

  /**
   * Queries all leaders in parallel. In the result, `failed` lists the requests to retry, and `failure` is the error of
   * one failed lookup.
   */
  async #attempt(
    requests: readonly R[],
    deadlineMs: number
  ): Promise<{ readonly failed: readonly R[]; readonly failure: unknown }> {
    let found: readonly ResolvedStart<R>[] = []
    let failed: readonly R[] = []
    let failure: unknown
    let isLate = false
    const report = () => {
      isLate = true
      if (found.length > 0) this.#events.found(found)
      found = []
    }
    const cancel = this.#lifetime.after(BATCH_MS, report)
    await Promise.all(
      this.#groupByLeader(requests).map(async (group) => {
        try {
          const starts = await this.#lifetime.within(this.#lookUp(group, deadlineMs))
          found = [...found, ...starts]
        } catch (error) {
          if (!isRetriableError(error)) throw error
          failed = [...failed, ...group]
          failure = error
        }
        if (isLate) report()
      })
    ).finally(cancel)
    report()
    return { failed, failure }
  }

  /**
   * Splits the requests into one list per leader. Partitions that are missing from the metadata get a separate list per
   * topic, because one unknown partition makes the lookup fail for every request in the same list.
   */
  #groupByLeader(requests: readonly R[]): readonly (readonly R[])[] {
    const groups = new Map<string, R[]>()
    for (const request of requests) {
      const view = this.#cluster.topic(request.topic)
      const isCurrent = request.topicId === undefined || request.topicId === view?.topicId
      const address = isCurrent ? view?.partitions[request.partition]?.address : undefined
      const key = address ?? `topic ${request.topic}`
      if (!groups.has(key)) groups.set(key, [])
      groups.get(key)!.push(request)
    }
    return [...groups.values()]
  }

  async #lookUp(requests: readonly R[], deadlineMs: number): Promise<readonly ResolvedStart<R>[]> {
    const { isolation, until } = this.#settings
    const attemptDeadlineMs = () => Math.min(deadlineMs, this.#cluster.nowMs + ATTEMPT_TIMEOUT_MS)
    const topicIds: string[] = []
    for (const { topic, topicId } of requests) {
      const view = await this.#cluster.trackTopic(topic, attemptDeadlineMs())
      topicIds.push(topicId ?? view.topicId)
    }
    const resolve = (position: (request: R) => Position) =>
      resolvePositions(
        this.#cluster,
        requests.map((request, index) => ({
          topic: request.topic,
          topicId: topicIds[index],
          partition: request.partition,
          position: position(request),
          isolation
        })),
        attemptDeadlineMs()
      )
    // A numeric offset normally needs no query. Query the leader anyway to check the topic id, because an id from
    // cached metadata may be outdated.
    await resolve(({ from, topicId }) => (topicId === undefined && typeof from === 'number' ? 'start' : 0))
    // Resolve the end offsets first, so that records written during the lookup can affect only the start offsets.
    const ends = until === undefined ? undefined : await resolve(() => until)
    const starts = await resolve(({ from }) => from)
    return requests.map((request, index) => ({
      request,
      topicId: topicIds[index]!,
      start: starts[index]!.offset,
      end: ends?.[index]!.offset ?? Infinity
    }))
  }
}

function keyOf({ partition, topic }: TopicPartition): string {
  return `${topic}-${partition}`
}
