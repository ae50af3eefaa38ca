// Accepts the Subscribe streams of a broker, and ends them when their topics, permissions or broker go away.

import { SerialQueue, sleep } from '../../../../src/lib/base/async.ts'
import { fault, throwIf, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { MemoryBudget } from '../../../../src/lib/base/memory/memory-budget.ts'
import { hostOf, type Principal } from '../../../../src/lib/base/principal.ts'
import { SUBSCRIBER_SESSION_TIMEOUT_MS } from '../../../../src/lib/base/records-service.ts'
import { ErrorBoundary, INTERNAL_ERROR, type BoundaryDependencies } from '../../../../src/lib/error-boundary.ts'
import { topicByName, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Caller, Network, Peer, Random, Timer } from '../../../../src/lib/ports.ts'
import type { SubscribeOpen } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import {
  checkConnected,
  checkExists,
  requireMetadata,
  unavailable,
  type AdmissionDependencies,
  type ExpectedPartition
} from '../admission.ts'
import { subscribeOptions, type SubscribeOptions } from './subscribe-options.ts'
import { SubscriberClient } from './subscriber-client.ts'
import { startConsumer } from './subscriber-consumer.ts'
import { Subscription, type Subscriber, type SubscriptionDependencies } from './subscription.ts'

const SUBSCRIPTIONS_MAX = 2_000
/** The fraction of the open file limit that the connections to leaders may use, at each of their ends. */
const OPEN_FILES_FRACTION = 1 / 6
const PREFETCH_BYTES_MIN = 64 * 1024
const PREFETCH_BYTES_MAX = 4 * 1024 * 1024
const OPEN_TIMEOUT_MS = 30_000
const START_INTERVAL_MS = 5
const TICK_MS = 500
/**
 * How long subscriptions continue once this broker counts as cut off from the controller, which takes two seconds. They
 * end before their sessions can expire at a new coordinator, of which this broker would not learn.
 */
const DISCONNECTED_MS_MAX = SUBSCRIBER_SESSION_TIMEOUT_MS - 3_000
/** The part of a shutdown's timeout in which members can finish their records. The rest is for the final commits. */
const HANDOVER_FRACTION = 0.9
const ERROR_CONTEXT = { method: methods.records.subscribe.path }
const OPEN_EXPECTED = fault('INVALID_REQUEST', 'expected `open` in the first message, and only acks in later ones')
const CLOSED = fault('NETWORK_EXCEPTION', 'the stream was closed')

export interface SubscriptionsDependencies
  extends AdmissionDependencies,
    SubscriptionDependencies,
    BoundaryDependencies {
  readonly random: Random
  readonly network: Network
  readonly memory: MemoryBudget
  readonly openFilesMax: number
  /** The value of grpc.max.concurrent.streams. */
  readonly streamsMax: number
  /** True if this broker presents its certificate, with which an undelegated call would have every permission. */
  readonly dialsWithTls: boolean
  /** Returns the id of the group's coordinator in this broker's metadata, or -1. */
  coordinatorOf(group: string): number
}

interface ActiveSubscription {
  readonly subscription: Subscription
  readonly boundary: ErrorBoundary
  /** Returns an error if the subscription must end after a metadata change. */
  readonly recheck: () => Fault | undefined
  readonly followCoordinator: () => void
  readonly ended: Promise<void>
}

export class Subscriptions {
  readonly #deps: SubscriptionsDependencies
  readonly #active = new Set<ActiveSubscription>()
  readonly #peers = new Map<string, Peer>()
  readonly #turns = new SerialQueue()
  #waitingCount = 0
  #timer: Timer | undefined
  #disconnectedSinceMs: number | undefined
  #closed: Fault | undefined

  constructor(deps: SubscriptionsDependencies) {
    this.#deps = deps
  }

  serve(stream: Subscriber['stream'], caller: Caller): void {
    const boundary = new ErrorBoundary(this.#deps, ERROR_CONTEXT, () => stream.destroy(INTERNAL_ERROR))
    const openTimer = boundary.after(OPEN_TIMEOUT_MS, () => stream.destroy(OPEN_EXPECTED))
    let subscription: Subscription | undefined
    let isClosed = false
    const open = async (request: SubscribeOpen) => {
      boundary.cancel(openTimer)
      stream.pause()
      try {
        const options = subscribeOptions(request, hostOf(caller.peer), this.#deps.clock.wallMs())
        await this.#waitForTurn(() => isClosed)
        const image = await this.#admit(caller.principal, options)
        if (isClosed) return
        subscription = this.#start({ stream, caller, boundary }, options, image)
        stream.resume()
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        stream.destroy(error.fault())
      }
    }
    stream.handle({
      message: (request) => {
        if (subscription !== undefined) {
          if (request.open === null) subscription.receive(request)
          else subscription.stop(OPEN_EXPECTED)
        } else if (request.open === null || request.ack !== 0) stream.destroy(OPEN_EXPECTED)
        else boundary.spawn(open(request.open))
      },
      drain: () => subscription?.drained(),
      end: () => {
        if (subscription === undefined) stream.destroy(OPEN_EXPECTED)
        else subscription.requestsEnded()
      },
      close: () => {
        isClosed = true
        boundary.cancel(openTimer)
        subscription?.stop(CLOSED)
      }
    })
  }

  metadataChanged(previous: MetadataImage, next: MetadataImage): void {
    if (next.acls !== previous.acls || next.topicIdByName !== previous.topicIdByName) {
      for (const { recheck, subscription } of this.#active) {
        const error = recheck()
        if (error !== undefined) subscription.stop(error)
      }
    }
    if (next.brokers === previous.brokers) return
    const addresses = new Set([...next.brokers.values()].map(({ address }) => address))
    for (const [address, peer] of this.#peers) {
      if (addresses.has(address)) continue
      this.#peers.delete(address)
      peer.close()
    }
  }

  /**
   * Starts a planned shutdown: hands the partitions of all members over, as in a rebalance. A member leaves only after
   * `drained`, because its coordinator may be moving away from this broker, and the next one would keep waiting for it.
   */
  async handOver(drained: Promise<unknown>, timeoutMs: number): Promise<void> {
    const { timers } = this.#deps
    const closed = this.#refuseStreams()
    const members = [...this.#active].flatMap((active) => {
      const finished = active.subscription.handOver()
      if (finished === undefined) return []
      active.boundary.spawn(Promise.all([finished, drained]).then(() => active.subscription.stop(closed)))
      return [active]
    })
    const timer = timers.after(Math.floor(timeoutMs * HANDOVER_FRACTION), () => {
      const canHold = supports(this.#deps.image(), 'subscriberHandover')
      for (const { subscription } of members) subscription.abandonHandover(closed, canHold)
    })
    await Promise.allSettled(members.map(({ ended }) => ended))
    timers.cancel(timer)
  }

  /** Ends the remaining streams, so that their subscribers continue on another broker. */
  async close(): Promise<void> {
    const closed = this.#refuseStreams()
    if (this.#timer !== undefined) this.#deps.timers.cancel(this.#timer)
    for (const { subscription } of this.#active) subscription.stop(closed)
    await Promise.allSettled([...this.#active].map(({ ended }) => ended))
    for (const peer of this.#peers.values()) peer.close()
  }

  #refuseStreams(): Fault {
    return (this.#closed ??= unavailable(this.#deps, 'is shutting down'))
  }

  /**
   * When a broker fails, all its subscribers arrive at once. Starting them together would delay heartbeats and lookups
   * beyond their timeouts. At most one starts in each event loop iteration, so the rate falls as the load rises.
   */
  async #waitForTurn(isClosed: () => boolean): Promise<void> {
    throwIf(this.#checkCapacity())
    this.#waitingCount++
    await this.#turns.run(() => (isClosed() ? Promise.resolve() : sleep(this.#deps.timers, START_INTERVAL_MS)))
    this.#waitingCount--
  }

  #admit(principal: Principal, options: SubscribeOptions): Promise<MetadataImage> {
    throwIf(checkConnected(this.#deps) ?? this.#authorize(principal, options))
    const expected = [...options.topics.map((topic) => ({ topic })), ...options.offsets]
    return requireMetadata(this.#deps, principal, (image) => checkAllExist(image, expected))
  }

  #authorize(principal: Principal, { allTopics, group }: SubscribeOptions): Fault | undefined {
    const { access } = this.#deps
    let denied = group === undefined ? undefined : access.authorize(principal, 'subscribeInGroup', group)
    for (const topic of allTopics) denied ??= access.authorize(principal, 'fetch', topic)
    return denied
  }

  #checkCapacity(): Fault | undefined {
    const { openFilesMax, streamsMax } = this.#deps
    // Group members share one connection to a coordinator. Each keeps a stream open on it, and needs another for calls.
    if (2 * this.#active.size >= streamsMax) {
      const condition = `already serves the maximum of ${this.#active.size} subscriptions`
      return unavailable(this.#deps, `${condition} with grpc.max.concurrent.streams=${streamsMax}`)
    }
    const affordable = Math.ceil((openFilesMax * OPEN_FILES_FRACTION) / this.#deps.image().brokers.size)
    const limit = Math.min(affordable, SUBSCRIPTIONS_MAX)
    if (this.#active.size + this.#waitingCount < limit) return undefined
    const cause = limit < SUBSCRIPTIONS_MAX ? ` with an open file limit (ulimit -n) of ${openFilesMax}` : ''
    return unavailable(this.#deps, `already serves the maximum of ${limit} subscriptions${cause}`)
  }

  #start(subscriber: Subscriber, options: SubscribeOptions, image: MetadataImage): Subscription {
    throwIf(this.#closed ?? this.#checkCapacity())
    const deps = this.#deps
    const { boundary, caller, stream } = subscriber
    const { principal } = caller
    const host = hostOf(caller.peer)
    const user = deps.dialsWithTls && principal.type === 'User' ? { name: principal.name, host } : undefined
    const peerAt = (address: string) => getOrCreate(this.#peers, address, () => deps.network.dial(address))
    const cluster = new SubscriberClient({ ...deps, peerAt }, boundary, user)
    const partitionCounts = new Map(
      options.allTopics.map((name) => [name, topicByName(image, name)!.partitions.length])
    )
    const context = { cluster, partitionCounts, maxBufferedBytes: this.#prefetchBytes() }
    const source = startConsumer(options, context)
    const subscription = new Subscription(deps, subscriber, options, source)
    const topics = options.allTopics.map((topic) => ({ topic, topicId: image.topicIdByName.get(topic)! }))
    const active: ActiveSubscription = {
      subscription,
      boundary,
      recheck: () => this.#authorize(principal, options) ?? checkAllExist(deps.image(), topics),
      followCoordinator: () => {
        const address = options.group && this.#coordinatorAddress(options.group)
        if (address) source.member!.follow(address)
      },
      ended: subscription
        .run()
        .then((failure) => (failure === undefined ? stream.end() : stream.destroy(failure)))
        .finally(() => {
          this.#active.delete(active)
          cluster.close()
        })
    }
    this.#active.add(active)
    boundary.spawn(active.ended)
    this.#scheduleTick()
    return subscription
  }

  /** The nth subscription gets 1 / (16 × n) of the response memory, so 2,000 of them get half of it. */
  #prefetchBytes(): number {
    const share = Math.floor(this.#deps.memory.pools.responses.limitBytes / (16 * (this.#active.size + 1)))
    return Math.min(Math.max(share, PREFETCH_BYTES_MIN), PREFETCH_BYTES_MAX)
  }

  #scheduleTick(): void {
    this.#timer ??= this.#deps.timers.after(TICK_MS, () => {
      this.#timer = undefined
      const disconnected = this.#checkLastingDisconnection()
      for (const { boundary, followCoordinator, subscription } of this.#active) {
        boundary.run(followCoordinator)
        boundary.run(() => (disconnected === undefined ? subscription.tick() : subscription.stop(disconnected)))
      }
      if (this.#active.size > 0) this.#scheduleTick()
      else this.#disconnectedSinceMs = undefined
    })
  }

  /** Returns undefined if there is no coordinator, or this broker's metadata may be stale. */
  #coordinatorAddress(group: string): string | undefined {
    if (this.#deps.readiness().state === 'disconnected') return undefined
    return this.#deps.image().brokers.get(this.#deps.coordinatorOf(group))?.address
  }

  #checkLastingDisconnection(): Fault | undefined {
    const disconnected = checkConnected(this.#deps)
    const nowMs = this.#deps.clock.monotonicMs()
    this.#disconnectedSinceMs = disconnected && (this.#disconnectedSinceMs ?? nowMs)
    return nowMs - (this.#disconnectedSinceMs ?? nowMs) >= DISCONNECTED_MS_MAX ? disconnected : undefined
  }
}

function checkAllExist(image: MetadataImage, partitions: readonly ExpectedPartition[]): Fault | undefined {
  let missing: Fault | undefined
  for (const partition of partitions) missing ??= checkExists(image, partition)
  return missing
}
