// The Data.FetchStream handler. The client subscribes to partitions and grants credit in bytes, and the broker pushes
// new records up to the high watermark. An error cancels the affected subscription, and the client then resubscribes at
// the current leader.

import { fault, type Fault } from '../../../src/lib/base/error-code.ts'
import type { TaskQueue } from '../../../src/lib/base/task-queue.ts'
import { streamBoundary, type ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Caller, MessageStream } from '../../../src/lib/ports.ts'
import type {
  FetchPartition,
  FetchResult,
  FetchStreamRequest,
  FetchStreamResponse
} from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import type { WithEncodedRecords } from '../../../src/lib/rpc/record-encoder.ts'
import { withoutAborted } from '../../replica/fetch/committed-batches.ts'
import { consumerPolicy, quotaBytesMax, type FetchDependencies } from '../../replica/fetch/fetch.ts'
import { authorizeAndFindLeader, leadershipFault } from '../../replica/lookup.ts'
import { checkRange } from '../../replica/fetch/partition-read.ts'
import { isolationOf } from '../../replica/fetch/partition-read.ts'
import type { Push, PushPolicy, PushSubscription } from '../../replica/push-policy.ts'
import { PushStream } from '../../replica/push-stream.ts'
import { FIRST_BATCH_BYTES, RecordDecoder } from '../../replica/fetch/record-decoder.ts'
import { statusOf } from '../../../src/lib/rpc/status-codec.ts'
import { splitIntoMessages } from './fetch-response-size.ts'

const CREDIT_BYTES_MIN = 1024
const CREDIT_BYTES_MAX = 64 * 1024 * 1024
const SUBSCRIPTIONS_MAX = 10_000
const FORM_BATCHES = 1
const NO_BYTES = new Uint8Array(0)

type ConsumerStream = MessageStream<FetchStreamResponse, FetchStreamRequest>

/** The client that opened a fetch stream. Its principal can change until the first message arrives. */
type ConsumerCaller = Pick<Caller, 'principal' | 'memory'>

interface StreamConsumer {
  readonly caller: ConsumerCaller
  readonly session: PushStream
  readonly credit: { bytes: number }
  readonly raw: boolean
}

export function serveFetchStream(
  deps: FetchDependencies,
  decodings: TaskQueue,
  caller: ConsumerCaller,
  incoming: ConsumerStream
): void {
  let consumer: StreamConsumer | undefined
  const boundary = streamBoundary(deps, methods.data.fetchStream.path, incoming)
  const unwatch = deps.access.watch(
    boundary.guard(() => {
      if (consumer !== undefined) cancelUnauthorized(deps, consumer, incoming)
    })
  )
  incoming.handle({
    message: (message) => {
      if (consumer === undefined) consumer = open(deps, decodings, caller, message, incoming, boundary)
      else handleMessage(deps, message, consumer, incoming)
    },
    drain: () => {
      incoming.resume()
      consumer?.session.drained()
    },
    end: () => {
      incoming.end()
    },
    close: () => {
      unwatch()
      consumer?.session.close()
    }
  })
}

/** Cancels the subscriptions that are no longer authorized. Called after the ACLs change. */
function cancelUnauthorized(
  deps: FetchDependencies,
  { caller, session }: StreamConsumer,
  incoming: ConsumerStream
): void {
  for (const {
    id,
    offset,
    partition: { index, topic }
  } of [...session.subscriptions]) {
    const error = deps.access.authorize(caller.principal, 'fetch', topic)
    if (error === undefined) continue
    session.remove(id)
    incoming.send({ partitions: [errorResult(id, { topic, partition: index, offset }, error)] })
  }
}

function open(
  deps: FetchDependencies,
  decodings: TaskQueue,
  caller: ConsumerCaller,
  message: FetchStreamRequest,
  incoming: ConsumerStream,
  boundary: ErrorBoundary
): StreamConsumer | undefined {
  const openRequest = message.open
  if (
    openRequest === null ||
    openRequest === undefined ||
    openRequest.creditBytes < CREDIT_BYTES_MIN ||
    openRequest.creditBytes > CREDIT_BYTES_MAX
  ) {
    incoming.destroy(
      fault(
        'INVALID_REQUEST',
        `the first message must be a FetchStreamOpen with credit_bytes between ${CREDIT_BYTES_MIN} and ${CREDIT_BYTES_MAX}`
      )
    )
    return undefined
  }
  const raw = openRequest.form === FORM_BATCHES
  const isolation = isolationOf(openRequest.isolation)
  const credit = { bytes: openRequest.creditBytes }
  /** Removes aborted batches from the records to be pushed, and refunds their size to the client's credit. */
  const removeAborted = (push: Push): Push => {
    const {
      bytes,
      from,
      subscription: { offset, partition }
    } = push
    if (bytes.length === 0) return push
    const parts = withoutAborted([bytes], push.aborted ?? partition.log.producers.aborted.within(from, offset))
    const kept = parts.length === 1 ? parts[0]! : Buffer.concat(parts)
    if (kept.length === bytes.length) return push
    credit.bytes += bytes.length - kept.length
    session.replenished()
    return { ...push, bytes: kept }
  }
  const decode: PushPolicy['decode'] = ({ offset: from, partition }, { aborted: remote, bytes, nextOffset }) => {
    const aborted =
      isolation === 'committed' ? (remote ?? partition.log.producers.aborted.within(from, nextOffset)) : []
    const availableBytes = Math.min(
      Math.max(credit.bytes - bytes.length, 0),
      quotaBytesMax(deps, caller),
      caller.memory?.fetchBytesMax ?? Infinity
    )
    return decodings.run(
      new RecordDecoder(FIRST_BATCH_BYTES, deps.replicas.recompress).decode(withoutAborted([bytes], aborted), {
        from,
        nextOffset,
        maxBytes: availableBytes + bytes.length
      })
    )
  }
  /**
   * Corrects the client's credit after decoding. The records were charged at their stored size, but the client returns
   * credit for their payload. Charging their encoded size would drain the credit until the stream stalls.
   */
  const chargeDecoded = (push: Push): Push => {
    const hadCredit = credit.bytes > 0
    const expansion = (push.decoded?.payloadBytes ?? 0) - push.bytes.length
    credit.bytes -= expansion
    if (expansion > 0) deps.quotas.record(caller, 'consumer_byte_rate', expansion)
    if (!hadCredit && credit.bytes > 0) session.replenished()
    return push
  }
  const emit = (found: readonly Push[], whenSent: () => void) => {
    const pushes = !raw ? found.map(chargeDecoded) : isolation === 'committed' ? found.map(removeAborted) : found
    const partitions = pushes.map((push) => toFetchResult(deps, push))
    for (const [index, result] of partitions.entries()) continueAfter(session, pushes[index]!, result)
    const messages = splitIntoMessages(partitions)
    const last = messages.pop()!
    for (const results of messages) incoming.send({ partitions: results })
    return incoming.send({ partitions: last }, whenSent)
  }
  const session = new PushStream(
    { ...consumerPolicy(deps, caller, credit, isolation, emit), decode: raw ? undefined : decode },
    boundary
  )
  return { caller, session, credit, raw }
}

/** Rewinds a subscription to the first record that was not sent, and cancels it if that record cannot be decoded. */
function continueAfter(session: PushStream, { code, subscription }: Push, { nextOffset, status }: FetchResult): void {
  if (code === 0 && status !== null && status.code !== 0) session.remove(subscription.id)
  if (nextOffset >= subscription.offset) return
  subscription.offset = nextOffset
  session.replenished(subscription.id)
}

function handleMessage(
  deps: FetchDependencies,
  message: FetchStreamRequest,
  consumer: StreamConsumer,
  incoming: ConsumerStream
): void {
  if (message.subscribe !== null && message.subscribe !== undefined) {
    const { subscription, partition } = message.subscribe
    if (partition === null || partition === undefined || consumer.session.size >= SUBSCRIPTIONS_MAX) {
      incoming.destroy(
        fault(
          'INVALID_REQUEST',
          partition === null || partition === undefined
            ? 'a subscription must specify a partition'
            : `too many subscriptions on one stream (limit ${SUBSCRIPTIONS_MAX})`
        )
      )
      return
    }
    const error = subscribe(deps, subscription, partition, consumer)
    // Apply backpressure: stop reading requests while the client is not reading its responses.
    if (error !== undefined && !incoming.send({ partitions: [errorResult(subscription, partition, error)] })) {
      incoming.pause()
    }
  }
  if (typeof message.unsubscribe === 'number') consumer.session.remove(message.unsubscribe)
  if (typeof message.creditBytes === 'number') {
    consumer.credit.bytes = Math.min(consumer.credit.bytes + Math.max(message.creditBytes, 0), CREDIT_BYTES_MAX)
    consumer.session.replenished()
  }
}

function subscribe(
  deps: FetchDependencies,
  id: number,
  requested: FetchPartition,
  { caller, session }: StreamConsumer
): Fault | undefined {
  const found = authorizeAndFindLeader(deps, caller.principal, 'fetch', {
    ...requested,
    leaderEpoch: requested.leaderEpoch ?? -1
  })
  if (!found.ok) return found.fault
  const partition = found.value
  const range = checkRange(partition, requested.offset)
  if (range !== undefined) return range
  session.add({
    id,
    partition,
    leaderEpoch: partition.leaderEpoch,
    offset: requested.offset,
    sentHighWatermark: -1,
    sentLogStart: -1
  })
  return undefined
}

function errorResult(
  id: number,
  requested: Pick<FetchPartition, 'topic' | 'partition' | 'offset'>,
  error: Fault
): FetchResult {
  return {
    topic: requested.topic,
    partition: requested.partition,
    subscription: id,
    status: statusOf(error),
    highWatermark: -1,
    logStartOffset: -1,
    records: [],
    batches: NO_BYTES,
    nextOffset: requested.offset
  }
}

/** Converts a push to a fetch result, with decoded records if `push.decoded` is set and stored batches otherwise. */
function toFetchResult(deps: FetchDependencies, push: Push): FetchResult & WithEncodedRecords {
  const { subscription, code, bytes, decoded } = push
  const { partition } = subscription
  const read = decoded ?? { nextOffset: subscription.offset, fault: undefined }
  return {
    topic: partition.topic,
    partition: partition.index,
    subscription: subscription.id,
    status: statusOf(code === 0 ? read.fault : (push.fault ?? subscriptionError(deps, subscription, code))),
    highWatermark: partition.log.highWatermark,
    logStartOffset: partition.log.logStartOffset,
    records: [],
    encodedRecords: decoded?.encodedRecords,
    batches: decoded === undefined ? bytes : NO_BYTES,
    nextOffset: read.nextOffset
  }
}

function subscriptionError(
  deps: FetchDependencies,
  { partition, offset, leaderEpoch }: PushSubscription,
  code: number
): Fault {
  return (
    checkRange(partition, offset) ??
    leadershipFault(
      deps.image(),
      partition.topicId,
      { topic: partition.topic, partition: partition.index, leaderEpoch },
      code
    )
  )
}
