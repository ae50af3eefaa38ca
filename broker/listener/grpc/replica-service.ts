// The gRPC Replica service. A follower subscribes to partitions that this broker leads, receives new batches and
// acknowledges them. This file only translates messages. The replication logic is in
// broker/replica/replication/follower-stream.ts.

import { ErrorCode, type Fault } from '../../../src/lib/base/error-code.ts'
import { streamBoundary, type BoundaryDependencies, type ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import { stream, unary, type Handler, type MessageStream } from '../../../src/lib/ports.ts'
import type { ReplicaPush, ReplicaRequest, ReplicaResponse, ReplicaSubscribe } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { Partition } from '../../replica/partition.ts'
import { chooseAction } from '../../replica/replication/follower-rebuild.ts'
import { tierStateFor } from '../../replica/replication/follower-restart.ts'
import { checkPosition, FollowerStream, subscriptionFault } from '../../replica/replication/follower-stream.ts'
import type { Push } from '../../replica/push-policy.ts'
import { readProducers } from '../../replica/recovery/producer-repairs.ts'
import { readReplica } from '../../replica/recovery/replica-read.ts'
import type { ReplicationThrottle } from '../../replica/replication/replication-throttle.ts'
import { statusOf } from '../../../src/lib/rpc/status-codec.ts'

/** The maximum number of subscriptions on one follower stream. */
const SUBSCRIPTIONS_MAX = 100_000

/**
 * The maximum number of duplicate subscriptions on one stream. Duplicates are normally short-lived, because the
 * follower cancels the older subscription.
 */
const REPEATED_SUBSCRIPTIONS_MAX = 10_000
/**
 * The number of items of a message to process per event loop iteration. The limit is needed because older releases send
 * all their subscriptions in one message.
 */
const ITEMS_PER_TURN = 2_000

const NO_BYTES = new Uint8Array(0)

export interface ReplicaServiceDependencies extends BoundaryDependencies {
  readonly brokerId: number
  readonly windowBytes: number
  readonly throttle: ReplicationThrottle
  partition(topicId: string, index: number): Partition | undefined
  /** Called when a follower's stream is closed by a connection failure. */
  onFollowerLost(replicaId: number): void
}

type ReplicaStream = MessageStream<ReplicaResponse, ReplicaRequest>

export function replicaService(deps: ReplicaServiceDependencies): readonly Handler[] {
  return [
    stream(methods.replica.fetchStream, (incoming) => {
      serve(incoming, deps)
    }),
    unary(methods.replica.readCopy, (request) =>
      readReplica(deps.partition(request.topicId, request.partition)?.log, request)
    ),
    unary(methods.replica.readProducers, ({ offset, partition, topicId }) =>
      readProducers(deps.partition(topicId, partition), deps.brokerId, offset)
    ),
    unary(methods.replica.knownEpoch, ({ partition, topicId }) =>
      Promise.resolve({ leaderEpoch: deps.partition(topicId, partition)?.leaderEpoch ?? -1 })
    )
  ]
}

/** Counts distinct partitions. It holds only weak references, so deleted partitions can be garbage collected. */
class PartitionCount {
  count = 0
  readonly #seen = new WeakSet<Partition>()

  add(partition: Partition | undefined): void {
    if (partition === undefined || this.#seen.has(partition)) return
    this.#seen.add(partition)
    this.count++
  }
}

function serve(incoming: ReplicaStream, deps: ReplicaServiceDependencies): void {
  const boundary = streamBoundary(deps, methods.replica.fetchStream.path, incoming)
  let follower: FollowerStream | undefined
  let isClosed = false
  const partitions = new PartitionCount()
  /**
   * Processes the cancellations, acknowledgements and subscriptions as one list, in chunks from index `start`. The
   * stream is paused until all chunks have been processed.
   */
  const processFrom = (start: number, request: ReplicaRequest) => {
    if (isClosed) return
    const { acks, subscribe: requested, unsubscribe } = request
    const end = start + ITEMS_PER_TURN
    const updates = unsubscribe.length + acks.length
    for (let at = start; at < Math.min(end, updates); at++) {
      if (at < unsubscribe.length) {
        follower!.unsubscribe(unsubscribe[at]!)
      } else {
        const ack = acks[at - unsubscribe.length]!
        follower!.acknowledge(ack.subscription, ack)
      }
    }
    if (requested.length > 0 && end > updates) {
      const chunk = requested.slice(Math.max(start - updates, 0), end - updates)
      if (!subscribeAll(chunk, follower!, partitions, incoming, deps)) return
    }
    if (end < updates + requested.length) {
      incoming.pause()
      boundary.soon(() => {
        processFrom(end, request)
      })
    } else if (start > 0) {
      incoming.resume()
    }
  }
  incoming.handle({
    message: (request) => {
      follower ??= open(request, incoming, boundary, deps)
      if (follower !== undefined) processFrom(0, request)
    },
    drain: () => {
      follower?.drained()
    },
    end: () => {
      incoming.end()
    },
    close: (error) => {
      isClosed = true
      if (follower === undefined) return
      follower.close()
      if (error?.code === 'UNAVAILABLE') deps.onFollowerLost(follower.replicaId)
    }
  })
}

function open(
  request: ReplicaRequest,
  incoming: ReplicaStream,
  boundary: ErrorBoundary,
  deps: ReplicaServiceDependencies
): FollowerStream | undefined {
  const openRequest = request.open
  if (openRequest?.leaderId !== deps.brokerId) {
    incoming.destroy(
      `the first message must be an open request that names this broker (${deps.brokerId}) as the leader`
    )
    return undefined
  }
  return new FollowerStream({
    replicaId: openRequest.replicaId,
    brokerEpoch: openRequest.brokerEpoch,
    get windowBytes() {
      return deps.windowBytes
    },
    throttle: deps.throttle,
    boundary,
    emit: (pushes, whenSent) => incoming.send({ partitions: pushes.map(toWire) }, whenSent)
  })
}

/** Adds the subscriptions. Returns false if the subscription limit was exceeded and the stream was destroyed. */
function subscribeAll(
  all: readonly ReplicaSubscribe[],
  follower: FollowerStream,
  partitions: PartitionCount,
  incoming: ReplicaStream,
  deps: ReplicaServiceDependencies
): boolean {
  const rejections: ReplicaPush[] = []
  for (const requested of all) {
    partitions.add(deps.partition(requested.topicId, requested.partition))
    const max = Math.min(SUBSCRIPTIONS_MAX, partitions.count + REPEATED_SUBSCRIPTIONS_MAX)
    if (follower.size >= max) {
      incoming.destroy(
        `too many subscriptions on one stream: a stream for ${partitions.count} partitions can have at most ${max}`
      )
      return false
    }
    const rejection = subscribe(requested, follower, deps)
    // Each snapshot is sent separately, because several of them could exceed the maximum message size.
    if (rejection?.producerSnapshot !== undefined || rejection?.tierState !== undefined)
      incoming.send({ partitions: [rejection] })
    else if (rejection !== undefined) rejections.push(rejection)
  }
  if (rejections.length > 0) incoming.send({ partitions: rejections })
  return true
}

function subscribe(
  requested: ReplicaSubscribe,
  follower: FollowerStream,
  deps: ReplicaServiceDependencies
): ReplicaPush | undefined {
  const partition = deps.partition(requested.topicId, requested.partition)
  // The follower may have learned of the partition before this broker did. It will retry.
  if (partition === undefined) return emptyPush(requested, subscriptionFault(ErrorCode.UNKNOWN_TOPIC_ID), undefined)
  const checked = checkPosition(partition, follower.replicaId, requested)
  if (!checked.ok) {
    const isOutOfRange = checked.fault.code === ErrorCode.OFFSET_OUT_OF_RANGE
    const tierState = isOutOfRange ? tierStateFor(partition, requested.fetchOffset) : undefined
    return { ...emptyPush(requested, checked.fault, partition), ...(tierState && { tierState }) }
  }
  if (checked.value !== undefined) return { ...emptyPush(requested, undefined, partition), diverging: checked.value }
  const action = chooseAction(partition, follower, requested)
  if (!action.ok) return emptyPush(requested, action.fault, partition)
  if (action.value === 'recreate') return { ...emptyPush(requested, undefined, partition), mustRecreate: true }
  if (action.value === 'rebuild') {
    return { ...emptyPush(requested, undefined, partition), rebuildPurgedOffset: partition.log.compaction.purgedOffset }
  }
  // A subscription counts as an acknowledgement, so accepting it now could add the follower to the ISR before it can
  // detect retries of the deleted batches.
  const producerSnapshot = requested.needsProducers
    ? partition.log.producers.snapshotBefore(requested.fetchOffset)
    : undefined
  if (producerSnapshot !== undefined) return { ...emptyPush(requested, undefined, partition), producerSnapshot }
  follower.subscribe(partition, requested)
  return undefined
}

function emptyPush(
  requested: ReplicaSubscribe,
  reason: Fault | undefined,
  partition: Partition | undefined
): ReplicaPush {
  return {
    subscription: requested.subscription,
    status: statusOf(reason),
    leaderEpoch: partition?.leaderEpoch ?? -1,
    highWatermark: partition?.log.highWatermark ?? -1,
    logStartOffset: partition?.log.logStartOffset ?? -1,
    batches: NO_BYTES,
    diverging: null
  }
}

function toWire({ subscription, code, bytes }: Push): ReplicaPush {
  const { partition } = subscription
  return {
    subscription: subscription.id,
    status: code === 0 ? null : statusOf(subscriptionFault(code)),
    leaderEpoch: subscription.leaderEpoch,
    highWatermark: partition.log.highWatermark,
    logStartOffset: partition.log.logStartOffset,
    batches: bytes,
    diverging: null
  }
}
