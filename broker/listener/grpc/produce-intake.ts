// Converts the Produce requests of gRPC clients and appends them. An ordinary request is appended in the turn of the
// call. One with very many partitions or records takes several turns of the event loop, and later requests of its
// connection wait until it has been appended.

import { nextTurn, noop } from '../../../src/base/async.ts'
import { fault, type Fault } from '../../../src/base/error-code.ts'
import type { ErrorBoundary } from '../../../src/error-boundary.ts'
import type { Caller, Timers } from '../../../src/ports.ts'
import type { ProducePartition as WirePartition, ProduceRequest, WireRecord } from '../../../src/rpc/messages.ts'
import { produce, type ProduceDependencies, type ProduceOutcome, type ProducePartition } from '../../replica/produce.ts'
import {
  batchFromManyRecords,
  batchFromRecords,
  COMPRESSED_HERE_BYTES_MAX,
  type RecordsToConvert
} from '../../replica/record-conversion.ts'

const DEFAULT_TIMEOUT_MS = 30_000
/** The unit of work is one small record or header. This much takes 10 to 20 ms. */
const WORK_PER_TURN = 20_000
const PARTITION_WORK = 20
const COMPRESSED_BYTES_PER_WORK = COMPRESSED_HERE_BYTES_MAX / WORK_PER_TURN
/** To start a compressor. */
const COMPRESSION_WORK = 50

type Done = (outcomes: ProduceOutcome[]) => void

/** The requests of a connection that have not been appended yet. */
interface Backlog {
  /** Resolves when the latest one has been. */
  readonly last: Promise<void>
  /** The work of those that share a turn with the latest one. */
  readonly turnWork: number
}

export function timeoutOf({ timeoutMs }: ProduceRequest): number {
  return timeoutMs === 0 ? DEFAULT_TIMEOUT_MS : timeoutMs
}

/** An estimate, before compression. */
export function sizeOf(request: ProduceRequest): number {
  let bytes = 64
  for (const { batch, records } of request.partitions) {
    bytes += 64 + (batch?.length ?? 0)
    for (const record of records?.records ?? []) bytes += 64 + 2 * record.headers.length + payloadBytes(record)
  }
  return bytes
}

export class ProduceIntake {
  readonly #deps: ProduceDependencies
  readonly #backlogByPeer = new Map<string, Backlog>()

  constructor(deps: ProduceDependencies) {
    this.#deps = deps
  }

  /**
   * Calls `report` as `produce` does. Returns true if the request is left to later turns: that work runs in `boundary`,
   * and calls `whenAppended` at its end.
   */
  start(
    caller: Caller,
    request: ProduceRequest,
    boundary: Pick<ErrorBoundary, 'spawn'>,
    report: Done,
    whenAppended = noop
  ): boolean {
    const { peer } = caller
    const earlier = this.#backlogByPeer.get(peer)
    const nowMs = this.#deps.clock.wallMs()
    const work = workOf(request)
    const isLarge = work > WORK_PER_TURN
    if (earlier === undefined && !isLarge) {
      this.#append(
        caller,
        request,
        request.partitions.map((wire) => {
          const content = contentOf(wire, request, nowMs)
          return withBatch(wire, isRecords(content) ? batchFromRecords(content) : content)
        }),
        report
      )
      return false
    }
    // `produce` charges the quota only at the append. Until then an estimate holds back the client's other requests.
    const { quotas } = this.#deps
    const bytes = sizeOf(request)
    const reservedBytes = quotas.isEmpty ? 0 : bytes
    quotas.record(caller, 'producer_byte_rate', reservedBytes)
    // Small requests share turns. At one for each turn, the backlog of a busy connection would never end.
    const ownWork = work + bytes / COMPRESSED_BYTES_PER_WORK
    const sharedWork = (earlier?.turnWork ?? 0) + ownWork
    const startsTurn = sharedWork > WORK_PER_TURN
    const appended = (earlier?.last ?? Promise.resolve()).then(() =>
      this.#appendInTurns(caller, request, { nowMs, isLarge, startsTurn })
    )
    const last = appended.then(noop, noop).then(() => {
      quotas.record(caller, 'producer_byte_rate', -reservedBytes)
      if (this.#backlogByPeer.get(peer)?.last === last) this.#backlogByPeer.delete(peer)
    })
    this.#backlogByPeer.set(peer, { last, turnWork: startsTurn ? ownWork : sharedWork })
    boundary.spawn(appended.then(async (parts) => (await Promise.all(parts)).flat()).then(report))
    boundary.spawn(last.then(whenAppended))
    return true
  }

  /** Resolves once all is appended, with the outcomes of each part, which may still wait for replicas. */
  async #appendInTurns(
    caller: Caller,
    request: ProduceRequest,
    {
      isLarge,
      nowMs,
      startsTurn
    }: {
      readonly nowMs: number
      readonly isLarge: boolean
      readonly startsTurn: boolean
    }
  ): Promise<Promise<ProduceOutcome[]>[]> {
    // Otherwise a client could queue any number of requests by cancelling them.
    if (caller.signal.aborted) return []
    const {
      replicas: { recompress },
      timers
    } = this.#deps
    const parts: Promise<ProduceOutcome[]>[] = []
    let converted: ProducePartition[] = []
    const appendConverted = () => {
      if (converted.length === 0) return
      parts.push(
        new Promise((resolve) => {
          this.#append(caller, request, converted, resolve)
        })
      )
      // A rejection is rethrown by `start`.
      parts.at(-1)!.catch(noop)
      converted = []
    }
    const pace = pacer(timers, appendConverted)
    if (startsTurn) await nextTurn(timers)
    for (const wire of request.partitions) {
      const content = contentOf(wire, request, nowMs)
      const isCompressed = wantsCompression(wire)
      await pace(partitionWork(wire))
      const batch = !isRecords(content)
        ? content
        : await batchFromManyRecords(content, recompress, (record) => pace(recordWork(record, isCompressed)))
      converted.push(withBatch(wire, batch))
    }
    if (isLarge) await nextTurn(timers)
    appendConverted()
    return parts
  }

  #append({ principal }: Caller, request: ProduceRequest, partitions: readonly ProducePartition[], done: Done): void {
    const { transactionalId } = request.transaction ?? {}
    produce(
      this.#deps,
      {
        principal,
        acks: request.acks,
        partitions,
        timeoutMs: timeoutOf(request),
        transaction: transactionalId === undefined ? undefined : { transactionalId, verifyOnly: false }
      },
      done
    )
  }
}

/** The result announces work. If that does not fit into this turn, it calls `endTurn` and returns a pause. */
function pacer(timers: Timers, endTurn: () => void): (work: number) => Promise<void> | undefined {
  let spent = 0
  return (work) => {
    spent += work
    if (spent <= WORK_PER_TURN) return undefined
    spent = work
    endTurn()
    return nextTurn(timers)
  }
}

function workOf({ partitions }: ProduceRequest): number {
  let work = 0
  for (const wire of partitions) {
    work += partitionWork(wire)
    const isCompressed = wantsCompression(wire)
    for (const record of wire.records?.records ?? []) {
      work += recordWork(record, isCompressed)
      if (work > WORK_PER_TURN) return work
    }
  }
  return work
}

function wantsCompression({ records }: WirePartition): boolean {
  const compression = records?.compression ?? ''
  return compression !== '' && compression !== 'none'
}

function partitionWork(wire: WirePartition): number {
  return PARTITION_WORK + (wantsCompression(wire) ? COMPRESSION_WORK : 0)
}

function recordWork(record: WireRecord, isCompressed: boolean): number {
  return 1 + record.headers.length + (isCompressed ? payloadBytes(record) / COMPRESSED_BYTES_PER_WORK : 0)
}

function payloadBytes({ headers, key, value }: WireRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0)
  return bytes
}

function withBatch({ leaderEpoch, partition, topic }: WirePartition, batch: Uint8Array | Fault): ProducePartition {
  return { topic, partition, leaderEpoch: leaderEpoch ?? -1, batch }
}

type Content = Uint8Array | RecordsToConvert | Fault

function isRecords(content: Content): content is RecordsToConvert {
  return 'nowMs' in content
}

function contentOf(wire: WirePartition, { transaction }: ProduceRequest, nowMs: number): Content {
  if (wire.batch !== undefined && wire.batch !== null) return wire.batch
  if (wire.records === undefined || wire.records === null) {
    return fault('INVALID_REQUEST', `${wire.topic}-${wire.partition}: neither records nor a batch`, 'set one')
  }
  const { compression, records } = wire.records
  if (transaction === undefined || transaction === null) return { records, compression, nowMs }
  const { baseSequence = -1 } = wire
  return baseSequence >= 0
    ? { records, compression, nowMs, producer: { ...transaction, baseSequence } }
    : fault(
        'INVALID_REQUEST',
        `${wire.topic}-${wire.partition}: records in a transaction need a base_sequence`,
        'count what was sent to the partition in this epoch, from 0'
      )
}
