// The gRPC Replica service. A follower subscribes to partitions that this broker leads, receives new batches and
// acknowledges them. This file only translates messages. The replication logic is in replica/follower-stream.ts.

import { ErrorCode, type Fault } from '../../../src/base/error-code.ts'
import { streamBoundary, type BoundaryDependencies, type ErrorBoundary } from '../../../src/error-boundary.ts'
import { stream, unary, type Handler, type MessageStream } from '../../../src/ports.ts'
import type { ReplicaPush, ReplicaRequest, ReplicaResponse, ReplicaSubscribe } from '../../../src/rpc/messages.ts'
import { methods } from '../../../src/rpc/protos.ts'
import type { Partition } from '../../replica/partition.ts'
import { checkPosition, FollowerStream, mustRebuild, subscriptionFault } from '../../replica/follower-stream.ts'
import type { Push } from '../../replica/push-stream.ts'
import { readCopy } from '../../replica/read-copy.ts'
import { okStatus, statusOf } from '../../../src/rpc/status-codec.ts'

/** The maximum number of subscriptions on one follower stream. */
const SUBSCRIPTIONS_MAX = 100_000

/**
 * The maximum number of duplicate subscriptions on one stream. A follower legitimately has a duplicate only until it
 * cancels the older subscription.
 */
const REPEATED_SUBSCRIPTIONS_MAX = 10_000
/** Subscriptions are processed in chunks of this size, because older releases send all of them in one message. */
const SUBSCRIPTIONS_PER_TURN = 2_000

const NOTHING = new Uint8Array(0)

export interface ReplicaServiceDependencies extends BoundaryDependencies {
  readonly brokerId: number
  readonly windowBytes: number
  partition(topicId: string, index: number): Partition | undefined
  /** Called when a follower's stream is closed by a connection failure. */
  onFollowerLost(replicaId: number): void
}

type Incoming = MessageStream<ReplicaResponse, ReplicaRequest>

export function replicaService(deps: ReplicaServiceDependencies): readonly Handler[] {
  return [
    stream(methods.replica.fetchStream, (incoming) => {
      serve(incoming, deps)
    }),
    unary(methods.replica.readCopy, (request) =>
      readCopy(deps.partition(request.topicId, request.partition)?.log, request)
    ),
    unary(methods.replica.knownEpoch, ({ partition, topicId }) =>
      Promise.resolve({ leaderEpoch: deps.partition(topicId, partition)?.leaderEpoch ?? -1 })
    )
  ]
}

/** Counts distinct partitions without preventing deleted partitions from being garbage collected. */
class PartitionCount {
  count = 0
  readonly #seen = new WeakSet<Partition>()

  add(partition: Partition | undefined): void {
    if (partition === undefined || this.#seen.has(partition)) return
    this.#seen.add(partition)
    this.count++
  }
}

function serve(incoming: Incoming, deps: ReplicaServiceDependencies): void {
  const boundary = streamBoundary(deps, methods.replica.fetchStream.path, incoming)
  let follower: FollowerStream | undefined
  let isClosed = false
  const partitions = new PartitionCount()
  /** Subscribes in chunks, starting at index `start`. The stream is paused until all chunks have been processed. */
  const subscribeFrom = (start: number, wanted: readonly ReplicaSubscribe[]) => {
    if (isClosed) return
    const end = start + SUBSCRIPTIONS_PER_TURN
    if (!subscribeAll(wanted.slice(start, end), follower!, partitions, incoming, deps)) return
    if (end < wanted.length) {
      incoming.pause()
      boundary.soon(() => {
        subscribeFrom(end, wanted)
      })
    } else if (start > 0) {
      incoming.resume()
    }
  }
  incoming.handle({
    message: (request) => {
      follower ??= open(request, incoming, boundary, deps)
      if (follower === undefined) return
      for (const id of request.unsubscribe) follower.unsubscribe(id)
      for (const ack of request.acks) follower.acknowledge(ack.subscription, ack)
      if (request.subscribe.length > 0) subscribeFrom(0, request.subscribe)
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
  incoming: Incoming,
  boundary: ErrorBoundary,
  deps: ReplicaServiceDependencies
): FollowerStream | undefined {
  const hello = request.open
  if (hello?.leaderId !== deps.brokerId) {
    incoming.destroy(`the first message must be an open request for leader ${deps.brokerId}`)
    return undefined
  }
  return new FollowerStream({
    replicaId: hello.replicaId,
    brokerEpoch: hello.brokerEpoch,
    windowBytes: deps.windowBytes,
    boundary,
    emit: (pushes, whenSent) => incoming.send({ partitions: pushes.map(toWire) }, whenSent)
  })
}

/** Adds the subscriptions. Returns false if the subscription limit was exceeded and the stream was destroyed. */
function subscribeAll(
  all: readonly ReplicaSubscribe[],
  follower: FollowerStream,
  partitions: PartitionCount,
  incoming: Incoming,
  deps: ReplicaServiceDependencies
): boolean {
  const refusals: ReplicaPush[] = []
  for (const wanted of all) {
    partitions.add(deps.partition(wanted.topicId, wanted.partition))
    const max = Math.min(SUBSCRIPTIONS_MAX, partitions.count + REPEATED_SUBSCRIPTIONS_MAX)
    if (follower.size >= max) {
      incoming.destroy(`too many subscriptions on one stream: the limit is ${max} for ${partitions.count} partitions`)
      return false
    }
    const refused = subscribe(wanted, follower, deps)
    if (refused !== undefined) refusals.push(refused)
  }
  if (refusals.length > 0) incoming.send({ partitions: refusals })
  return true
}

function subscribe(
  wanted: ReplicaSubscribe,
  follower: FollowerStream,
  deps: ReplicaServiceDependencies
): ReplicaPush | undefined {
  const partition = deps.partition(wanted.topicId, wanted.partition)
  // The follower may have learned of the partition before this broker did. It will retry.
  if (partition === undefined) return refusal(wanted, subscriptionFault(ErrorCode.UNKNOWN_TOPIC_ID), undefined)
  const checked = checkPosition(partition, follower.replicaId, wanted)
  if (!checked.ok) return refusal(wanted, checked.fault, partition)
  if (checked.value !== undefined) return { ...refusal(wanted, undefined, partition), diverging: checked.value }
  const rebuilds = mustRebuild(partition, follower.replicaId, wanted)
  if (!rebuilds.ok) return refusal(wanted, rebuilds.fault, partition)
  if (rebuilds.value) {
    return { ...refusal(wanted, undefined, partition), rebuildPurgedOffset: partition.log.compaction.purgedOffset }
  }
  follower.subscribe(partition, wanted)
  return undefined
}

function refusal(wanted: ReplicaSubscribe, reason: Fault | undefined, partition: Partition | undefined): ReplicaPush {
  return {
    subscription: wanted.subscription,
    status: statusOf(reason),
    leaderEpoch: partition?.leaderEpoch ?? -1,
    highWatermark: partition?.log.highWatermark ?? -1,
    logStartOffset: partition?.log.logStartOffset ?? -1,
    batches: NOTHING,
    diverging: null
  }
}

function toWire({ subscription, code, bytes }: Push): ReplicaPush {
  const { partition } = subscription
  return {
    subscription: subscription.id,
    status: code === 0 ? okStatus : statusOf(subscriptionFault(code)),
    leaderEpoch: subscription.leaderEpoch,
    highWatermark: partition.log.highWatermark,
    logStartOffset: partition.log.logStartOffset,
    batches: bytes,
    diverging: null
  }
}
