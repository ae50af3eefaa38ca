// The gRPC Data service: Produce, ProduceStream, Fetch, FetchStream, ListOffsets and GetMetadata.
//
// These handlers translate between gRPC messages and the operations in broker/replica.
// - Produce accepts structured records or an encoded batch. Fetch returns whichever form the request specifies.
// - ProduceStream responds in request order, even if replication completes in a different order.
// - A partition error is reported in that partition's status. Only an invalid request fails the whole call.

import { actionOf } from '../../../src/lib/access/operations.ts'
import { yieldToEventLoop, noop } from '../../../src/lib/base/async.ts'
import { fault, WeirError, weirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { Fifo } from '../../../src/lib/base/fifo.ts'
import { principalText, type Principal } from '../../../src/lib/base/principal.ts'
import { TaskQueue } from '../../../src/lib/base/task-queue.ts'
import { streamBoundary } from '../../../src/lib/error-boundary.ts'
import { stream, unary, type Caller, type Handler, type MessageStream, type NodeClock } from '../../../src/lib/ports.ts'
import type {
  FetchPartition,
  FetchRequest as WireFetch,
  FetchResponse,
  FetchResult,
  GetMetadataRequest,
  GetMetadataResponse,
  ListOffsetsRequest,
  ListOffsetsResponse,
  ListOffsetsResult,
  ProduceResponse
} from '../../../src/lib/rpc/messages.ts'
import { methods, withIndexedRecords } from '../../../src/lib/rpc/protos.ts'
import type { WithEncodedRecords } from '../../../src/lib/rpc/record-encoder.ts'
import { fetch, quotaBytesMax, type FetchDependencies } from '../../replica/fetch/fetch.ts'
import { lookUpOffset } from '../../replica/fetch/list-offsets.ts'
import { checkNotAborted, readPacer } from '../../replica/fetch/read-pacer.ts'
import { authorizeAndFindLeader } from '../../replica/lookup.ts'
import type { FetchOutcome } from '../../replica/fetch/partition-read.ts'
import { withoutAborted } from '../../replica/fetch/committed-batches.ts'
import type { ProduceDependencies, ProduceOutcome } from '../../replica/produce/produce.ts'
import { isolationOf } from '../../replica/fetch/partition-read.ts'
import { FIRST_BATCH_BYTES, RecordDecoder, type Decoding } from '../../replica/fetch/record-decoder.ts'
import { topicMaxDelayMs } from '../../replica/produce/delay-limit.ts'
import { DECODING_ERROR_BYTES, limitBatches, overheadBytes, RESPONSE_BYTES_DEFAULT } from './fetch-response-size.ts'
import { serveFetchStream } from './fetch-stream-handler.ts'
import { ProduceStreamQueue } from './produce-stream-queue.ts'
import { describeMetadata } from './metadata-view.ts'
import { acksOf, ProduceIntake, sizeOf, timeoutOf, type IndexedProduce } from './produce-intake.ts'
import { QuotaWaits, WAITING_BYTES_MAX } from '../../../src/lib/access/quota-waits.ts'
import { okStatus, statusOf } from '../../../src/lib/rpc/status-codec.ts'

const PRODUCE_TIMEOUT_MS_MAX = 300_000
const PARTITIONS_MAX = 10_000
const PARTITIONS_PER_TURN = 250
/** The maximum number of in-flight requests on one produce stream. */
const STREAM_REQUESTS_MAX = 10_000
const PARTITION_FETCH_BYTES = 1024 * 1024
/** The maximum time a Fetch waits for its quota. The wait is also limited to half of the call's timeout. */
const FETCH_QUOTA_WAIT_MS = 10_000
const FORM_BATCHES = 1
const NO_BYTES = new Uint8Array(0)
const NO_NUMBERS: readonly number[] = []

export interface DataServiceDependencies extends FetchDependencies, ProduceDependencies {
  readonly clock: NodeClock
  readonly fetchBytesMax: number
  readonly fetchWaitMsMax: number
  readonly produceBytesMax: number
  readonly brokerId: number
  controllerId(): number
}

export function dataService(deps: DataServiceDependencies): readonly Handler[] {
  const waits = new QuotaWaits(deps)
  const intake = new ProduceIntake(deps)
  const decodings = new TaskQueue(deps.timers)
  return [
    unary(withIndexedRecords(methods.data.produce), (request, caller) =>
      serveProduce(deps, waits, intake, request, caller)
    ),
    stream(withIndexedRecords(methods.data.produceStream), (incoming, caller) => {
      serveProduceStream(deps, intake, caller, incoming)
    }),
    unary(methods.data.fetch, (request, caller) => serveFetch(deps, waits, decodings, request, caller)),
    stream(methods.data.fetchStream, (incoming, caller) => {
      serveFetchStream(deps, decodings, caller, incoming)
    }),
    unary(methods.data.listOffsets, (request, caller) => serveListOffsets(deps, caller, request)),
    unary(methods.data.getMetadata, (request, { principal }) => serveMetadata(deps, principal, request))
  ]
}

// ---- produce ----------------------------------------------------------------------------------------------

function checkProduce(request: IndexedProduce): Fault | undefined {
  if (request.partitions.length === 0 || request.partitions.length > PARTITIONS_MAX) {
    return fault(
      'INVALID_REQUEST',
      `invalid partition count ${request.partitions.length}: expected 1 to ${PARTITIONS_MAX}`
    )
  }
  if (request.timeoutMs < 0 || request.timeoutMs > PRODUCE_TIMEOUT_MS_MAX) {
    return fault('INVALID_REQUEST', `invalid timeout_ms=${request.timeoutMs}: expected 0 to ${PRODUCE_TIMEOUT_MS_MAX}`)
  }
  return undefined
}

async function serveProduce(
  deps: DataServiceDependencies,
  waits: QuotaWaits,
  intake: ProduceIntake,
  request: IndexedProduce,
  caller: Caller
): Promise<ProduceResponse> {
  const malformed = checkProduce(request)
  if (malformed !== undefined) throw new WeirError(malformed)
  const quota = 'producer_byte_rate'
  const start = () =>
    new Promise<ProduceOutcome[]>((resolve, reject) => {
      intake.start(
        caller,
        request,
        {
          spawn: (work) => {
            work.catch(reject)
          }
        },
        resolve
      )
    })
  const outcomes = await (deps.quotas.delayMs(caller, quota) === 0
    ? start()
    : waits.run({ caller, quota, bytes: sizeOf(request), timeoutMs: timeoutOf(request) }, start))
  return outcomes === undefined ? rejectAboveQuota(deps, request, caller) : responseTo(request, outcomes)
}

function rejectAboveQuota(
  { quotas }: DataServiceDependencies,
  request: IndexedProduce,
  caller: Caller
): ProduceResponse {
  const quota = 'producer_byte_rate'
  const status = statusOf(
    fault(
      'THROTTLING_QUOTA_EXCEEDED',
      `quota ${quota}=${quotas.perSecond(caller, quota)} exceeded, so nothing was written; either the required delay ` +
        `is longer than timeout_ms=${timeoutOf(request)} or the throttle queue (${WAITING_BYTES_MAX} bytes) is full`,
      `retry in ${quotas.delayMs(caller, quota)} ms`
    )
  )
  return {
    partitions: request.partitions.map(({ partition, topic }) => ({
      topic,
      partition,
      status,
      baseOffset: -1,
      logAppendTime: -1,
      logStartOffset: -1,
      recordErrors: [],
      offsets: NO_NUMBERS,
      duplicates: NO_NUMBERS
    }))
  }
}

function responseTo(request: IndexedProduce, outcomes: readonly ProduceOutcome[]): ProduceResponse {
  const isAcknowledged = acksOf(request) !== 0
  return { partitions: outcomes.map((outcome, index) => toWire(request.partitions[index]!, outcome, isAcknowledged)) }
}

function toWire(
  requested: IndexedProduce['partitions'][number],
  outcome: ProduceOutcome,
  isAcknowledged: boolean
): ProduceResponse['partitions'][number] {
  return {
    topic: requested.topic,
    partition: requested.partition,
    status: outcome.fault === undefined ? okStatus : statusOf(outcome.fault),
    baseOffset: isAcknowledged ? outcome.baseOffset : -1,
    logAppendTime: outcome.logAppendTimeMs,
    logStartOffset: outcome.logStartOffset,
    recordErrors: outcome.fault?.records ?? [],
    offsets: outcome.ids?.offsets ?? NO_NUMBERS,
    duplicates: outcome.ids?.duplicates ?? NO_NUMBERS,
    ...(outcome.isUnflushed && { unflushed: true })
  }
}

type ProduceServerStream = MessageStream<ProduceResponse, IndexedProduce>

interface InFlightProduce {
  response: ProduceResponse | undefined
  readonly bytes: number
}

/** Serves a produce stream. `caller.principal` may not be final until the first message arrives. */
function serveProduceStream(
  deps: DataServiceDependencies,
  intake: ProduceIntake,
  caller: Caller,
  incoming: ProduceServerStream
): void {
  const boundary = streamBoundary(deps, methods.data.produceStream.path, incoming)
  const slots = new Fifo<InFlightProduce>(STREAM_REQUESTS_MAX)
  let bytes = 0
  /** True while the send buffer is full because the client is not reading its responses. */
  let writeBlocked = false
  let paused = false
  let ended = false
  let closed = false
  const pauseOrResume = (): void => {
    const mustPause =
      held.length > 0 ||
      writeBlocked ||
      (slots.length > 0 && caller.memory?.canPipeline === false) ||
      bytes > deps.produceBytesMax ||
      slots.length > STREAM_REQUESTS_MAX / 2
    if (mustPause === paused) return
    paused = mustPause
    if (paused) incoming.pause()
    else incoming.resume()
  }
  const flush = () => {
    if (closed) return
    for (let slot = slots.peek(); slot?.response !== undefined; slot = slots.peek()) {
      slots.shift()
      bytes -= slot.bytes
      if (!incoming.send(slot.response)) writeBlocked = true
    }
    pauseOrResume()
    if (ended && slots.length === 0) incoming.end()
  }
  const held = new ProduceStreamQueue({ deps, intake, caller, boundary, onChange: pauseOrResume })
  incoming.handle({
    message: (request) => {
      const malformed = checkProduce(request)
      if (malformed !== undefined) return incoming.destroy(malformed)
      const slot: InFlightProduce = { response: undefined, bytes: sizeOf(request) }
      if (!slots.push(slot))
        return incoming.destroy(`too many in-flight produce requests (limit ${STREAM_REQUESTS_MAX})`)
      bytes += slot.bytes
      held.add(request, slot.bytes, (outcomes) => {
        slot.response = responseTo(request, outcomes)
        if (slots.peek() === slot) flush()
      })
    },
    drain: () => {
      writeBlocked = false
      pauseOrResume()
    },
    end: () => {
      ended = true
      flush()
    },
    close: () => {
      closed = true
      held.close()
    }
  })
}

// ---- fetch ------------------------------------------------------------------------------------------------

async function serveFetch(
  deps: DataServiceDependencies,
  waits: QuotaWaits,
  decodings: TaskQueue,
  request: WireFetch,
  caller: Caller
): Promise<FetchResponse> {
  const { maxWaitMs, minBytes, maxBytes } = request
  if (maxWaitMs < 0 || maxWaitMs > deps.fetchWaitMsMax) {
    throw weirError(
      'INVALID_REQUEST',
      `invalid max_wait_ms=${maxWaitMs}: expected 0 to ${deps.fetchWaitMsMax} (fetch.max.wait.ms)`
    )
  }
  if (minBytes < 0 || maxBytes < 0 || request.partitions.length > PARTITIONS_MAX) {
    throw weirError(
      'INVALID_REQUEST',
      minBytes < 0 || maxBytes < 0
        ? `min_bytes (${minBytes}) and max_bytes (${maxBytes}) must not be negative`
        : `too many partitions in one request: ${request.partitions.length} (limit ${PARTITIONS_MAX})`
    )
  }
  const bytesMax = Math.min(maxBytes === 0 ? RESPONSE_BYTES_DEFAULT : maxBytes, deps.fetchBytesMax)
  const quota = 'consumer_byte_rate'
  const throttledSinceMs = deps.quotas.delayMs(caller, quota) > 0 ? deps.clock.monotonicMs() : undefined
  if (throttledSinceMs !== undefined) {
    const timeoutMs = Math.min(FETCH_QUOTA_WAIT_MS, caller.timeoutMs / 2)
    const bytes = 64 * request.partitions.length
    await waits.run({ caller, quota, bytes, timeoutMs }, noop)
  }
  const outcomes = await fetch(
    deps,
    {
      scope: 'leader',
      isolation: isolationOf(request.isolation),
      maxWaitMs,
      minBytes: Math.min(minBytes, bytesMax),
      maxBytes: bytesMax,
      partitions: request.partitions.map((requested) => ({
        topic: requested.topic,
        partition: requested.partition,
        offset: requested.offset,
        leaderEpoch: requested.leaderEpoch ?? -1,
        topicId: requested.topicId,
        maxBytes: partitionBytesMax(requested)
      }))
    },
    { principal: caller.principal, signal: caller.signal, memory: caller.memory, throttledSinceMs }
  )
  const storedBytes = outcomes.reduce((sum, { bytes }) => sum + bytes, 0)
  const expansionMax = Math.min(quotaBytesMax(deps, caller), caller.memory?.fetchBytesMax ?? Infinity)
  const room = roomForRecords(request, outcomes)
  const decoder =
    request.form === FORM_BATCHES
      ? undefined
      : new RecordDecoder(Math.min(bytesMax, room, storedBytes + expansionMax), deps.replicas.recompress)
  const partitions: FetchResult[] = []
  let batchBytes = 0
  const lease = caller.memory?.holdResponse(storedBytes)
  try {
    for (const [index, outcome] of outcomes.entries()) {
      if (index > 0 && index % PARTITIONS_PER_TURN === 0) await yieldToEventLoop(deps.timers)
      const requested = request.partitions[index]!
      const result =
        decoder === undefined || outcome.parts.length === 0
          ? limitBatches(storedResult(requested, outcome), requested.offset, room - batchBytes, batchBytes === 0)
          : decodings.run(decodedResult(requested, outcome, decoder, room < FIRST_BATCH_BYTES))
      partitions.push(result instanceof Promise ? await result : result)
      batchBytes += partitions[index]!.batches.length
    }
  } finally {
    lease?.release()
  }
  // `fetch` has already charged the stored bytes to the quota, so charge only the extra bytes from decoding.
  const expansion = (decoder?.payloadBytes ?? 0) - storedBytes
  if (expansion > 0) deps.quotas.record(caller, quota, expansion)
  return { partitions }
}

/** Returns the bytes that remain for records or batches after all other fields of the response. */
function roomForRecords({ form, maxBytes, partitions }: WireFetch, outcomes: readonly FetchOutcome[]): number {
  let room = Math.max(maxBytes, RESPONSE_BYTES_DEFAULT)
  for (const [index, outcome] of outcomes.entries()) {
    room -= overheadBytes(partitions[index]!.topic, outcome.fault)
    if (form !== FORM_BATCHES && outcome.bytes > 0) room -= DECODING_ERROR_BYTES
  }
  return Math.max(room, 0)
}

function partitionBytesMax({ maxBytes }: FetchPartition): number {
  return maxBytes <= 0 ? PARTITION_FETCH_BYTES : maxBytes
}

function emptyResult({ partition, topic }: FetchPartition, outcome: FetchOutcome): FetchResult {
  const { fault: error, highWatermark, logStartOffset, nextOffset } = outcome
  return {
    topic,
    partition,
    subscription: 0,
    highWatermark,
    logStartOffset,
    status: statusOf(error),
    records: [],
    batches: NO_BYTES,
    nextOffset
  }
}

function storedResult(requested: FetchPartition, outcome: FetchOutcome): FetchResult {
  const parts = withoutAborted(outcome.parts, outcome.aborted)
  return { ...emptyResult(requested, outcome), batches: parts.length === 1 ? parts[0]! : Buffer.concat(parts) }
}

function* decodedResult(
  requested: FetchPartition,
  outcome: FetchOutcome,
  decoder: RecordDecoder,
  isStrict: boolean
): Decoding<FetchResult & WithEncodedRecords> {
  const read = yield* decoder.decode(withoutAborted(outcome.parts, outcome.aborted), {
    from: requested.offset,
    isStrict,
    nextOffset: outcome.nextOffset,
    maxBytes: partitionBytesMax(requested)
  })
  return {
    ...emptyResult(requested, outcome),
    status: statusOf(outcome.fault ?? read.fault),
    encodedRecords: read.encodedRecords,
    nextOffset: read.nextOffset
  }
}

// ---- offsets and metadata ---------------------------------------------------------------------------------

async function serveListOffsets(
  deps: DataServiceDependencies,
  { principal, signal }: Caller,
  request: ListOffsetsRequest
): Promise<ListOffsetsResponse> {
  if (request.partitions.length > PARTITIONS_MAX) {
    throw weirError(
      'INVALID_REQUEST',
      `too many partitions in one request: ${request.partitions.length} (limit ${PARTITIONS_MAX})`
    )
  }
  const partitions: ListOffsetsResult[] = []
  const paced = readPacer(deps)
  for (const requested of request.partitions) {
    checkNotAborted(signal)
    const result = await paced(async () => {
      const found = authorizeAndFindLeader(deps, principal, actionOf('Data/ListOffsets'), {
        ...requested,
        leaderEpoch: requested.leaderEpoch ?? -1
      })
      return found.ok ? lookUpOffset(found.value, requested.timestamp, isolationOf(request.isolation)) : found
    })
    partitions.push({
      topic: requested.topic,
      partition: requested.partition,
      status: result.ok ? okStatus : statusOf(result.fault),
      offset: result.ok ? result.value.offset : -1,
      timestamp: result.ok ? result.value.timestamp : -1,
      leaderEpoch: result.ok ? result.value.leaderEpoch : -1
    })
  }
  return { partitions }
}

async function serveMetadata(
  deps: DataServiceDependencies,
  principal: Principal,
  request: GetMetadataRequest
): Promise<GetMetadataResponse> {
  const image = deps.image()
  if (image.offset < 0) throw weirError('LEADER_NOT_AVAILABLE', 'this broker has no metadata yet', 'retry')
  const metadata = await describeMetadata({
    image,
    access: deps.access,
    timers: deps.timers,
    principal,
    names: request.topics,
    controllerId: deps.controllerId(),
    maxDelayMs: (topic) => topicMaxDelayMs(deps, image, principal, topic)
  })
  if (request.describeConnection !== true) return metadata
  const timeMs = Math.round(deps.clock.machineMs())
  return { ...metadata, connection: { brokerId: deps.brokerId, timeMs, principal: principalText(principal) } }
}
