// Sends batches to the partition leaders, over one produce stream for each broker, and retries them.
//
// - After a failure it refreshes the metadata until the leader is known, then sends at once.
// - A leader that is silent for 300 ms may be dead although its connection is open, so other nodes are asked who leads.
// - Batches in flight to a former leader are sent to the new one without waiting for responses. With idempotence the
//   new leader recognises duplicates.

import { backoffMs } from '../../base/async.ts'
import { ErrorCode, fault, weirError, WeirError, type Fault } from '../../base/error-code.ts'
import type { Codec } from '../../records/compression.ts'
import type { ProducePartition, ProduceResult } from '../../rpc/messages.ts'
import { faultOf } from '../../rpc/status-codec.ts'
import type { Batch } from './batches.ts'
import { isLoginRefusal } from '../errors.ts'
import type { ProducerIdSource } from './producer-ids.ts'
import { LeaderDiscovery } from '../cluster/leader-discovery.ts'
import type { Lifetime } from '../lifetime.ts'
import type { PartitionQueue } from './partition-queue.ts'
import { ProduceStream, type InflightBatch } from './produce-stream.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'

const TICK_MS = 100
const SILENT_MS = 300
/** A stream that is silent for this long is dropped when no batch waits for its broker. */
const ABANDON_MS = 1_000
const RETRY_MAX_MS = 1_000
/** How much longer than `requestTimeoutMs` a response may take before the stream counts as dead. */
const ANSWER_GRACE_MS = 2_000
const REQUEST_BYTES = 1024 * 1024
const REQUEST_PARTITIONS = 1_000

export interface SenderOptions {
  readonly acks: number
  readonly codec: Codec
  readonly requestTimeoutMs: number
  readonly deliveryTimeoutMs: number
  readonly retryBackoffMs: number
}

export interface SenderEvents {
  /** The batch has its result, and its memory is free. */
  settled(batch: Batch, ok: boolean): void
  retried(): void
  /** The batch accepts no more records. */
  closed(batch: Batch): void
}

class IdleTimeout extends Error {}

export class Sender {
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #options: SenderOptions
  #producerIds: ProducerIdSource | undefined
  readonly #events: SenderEvents
  readonly #streams = new Map<string, ProduceStream>()
  readonly #active = new Set<PartitionQueue>()
  readonly #queuesOf = new Map<string, Set<PartitionQueue>>()
  readonly #discovery: LeaderDiscovery
  readonly #unwatch: () => void
  #ticking = false

  constructor(
    cluster: ClusterClient,
    lifetime: Lifetime,
    options: SenderOptions,
    producerIds: ProducerIdSource | undefined,
    events: SenderEvents
  ) {
    this.#cluster = cluster
    this.#lifetime = lifetime
    this.#options = options
    this.#producerIds = producerIds
    this.#events = events
    this.#discovery = new LeaderDiscovery(cluster, lifetime, {
      isNeeded: () => this.#isLeaderMissing(),
      refused: (error) => {
        this.#failAll(error)
      },
      refreshed: () => {
        for (const queue of [...this.#active]) {
          if (queue.sentCount === 0 && this.#leaderAddress(queue) !== '') this.schedule(queue)
        }
      }
    })
    this.#unwatch = cluster.watch((topic) => {
      this.#leadersChanged(topic)
    })
  }

  /** Call it only when no batch is left. */
  takeIdsFrom(producerIds: ProducerIdSource): void {
    this.#producerIds = producerIds
  }

  /** Call it whenever the queue may have a batch to send. It is cheap when there is none. */
  schedule(queue: PartitionQueue): void {
    if (queue.empty) return
    this.#activate(queue)
    const address = this.#leaderAddress(queue)
    if (address === '') return this.#discovery.start()
    const stream = this.#streamTo(address)
    stream.ready.add(queue)
    this.#scheduleSend(stream)
  }

  /** Resolves when no response is due, or after `timeoutMs`. */
  async idle(timeoutMs: number): Promise<void> {
    const streams = [...this.#streams.values()]
    const atMs = this.#cluster.nowMs + timeoutMs
    const deadline = { atMs, error: () => new IdleTimeout() }
    await Promise.all(streams.map((stream) => this.#lifetime.within(stream.idle(), deadline))).catch(
      (error: unknown) => {
        if (!(error instanceof IdleTimeout || error instanceof WeirError)) throw error
      }
    )
  }

  /** Fails every batch without a result and closes the streams. */
  close(error: WeirError): void {
    this.#unwatch()
    this.#failAll(error)
    for (const stream of this.#streams.values()) stream.close()
    this.#streams.clear()
  }

  #failAll(error: WeirError): void {
    for (const queue of [...this.#active]) for (const batch of [...queue.batches]) this.#fail(queue, batch, error)
  }

  // ---- sending --------------------------------------------------------------------------------------------

  #streamTo(address: string): ProduceStream {
    let stream = this.#streams.get(address)
    if (stream === undefined) {
      const { network, clock } = this.#cluster.ports
      stream = new ProduceStream(address, network, clock, {
        answered: (sentBatch, result) => {
          this.#answered(sentBatch, result)
        },
        lost: (sentBatches, why) => {
          this.#lost(address, sentBatches, why)
        },
        ready: (freed) => {
          this.#scheduleSend(freed)
        }
      })
      this.#streams.set(address, stream)
    }
    return stream
  }

  #scheduleSend(stream: ProduceStream): void {
    if (stream.scheduled || stream.blocked || stream.ready.size === 0) return
    stream.scheduled = true
    this.#lifetime.soon(() => {
      stream.scheduled = false
      this.#send(stream)
    })
  }

  #send(stream: ProduceStream): void {
    while (!stream.blocked && stream.ready.size > 0) {
      const partitions: ProducePartition[] = []
      const sentBatches: InflightBatch[] = []
      let bytes = 0
      for (const queue of stream.ready) {
        if (bytes >= REQUEST_BYTES || sentBatches.length >= REQUEST_PARTITIONS) break
        stream.ready.delete(queue)
        const batch = this.#pick(queue, stream)
        if (batch === undefined) continue
        const encoded = this.#encode(queue, batch)
        if (encoded === undefined) continue
        if (sentBatches.length > 0 && bytes + encoded.length > REQUEST_BYTES) {
          stream.ready.add(queue)
          break
        }
        bytes += encoded.length
        const leaderEpoch = this.#cluster.partition(queue.topic, queue.partition)?.leaderEpoch ?? -1
        partitions.push({ topic: queue.topic, partition: queue.partition, batch: encoded, leaderEpoch })
        sentBatches.push(this.#markSent(queue, batch, stream.address, leaderEpoch))
      }
      if (sentBatches.length === 0) return
      const transaction = this.#producerIds?.transaction
      stream.send(
        {
          acks: this.#options.acks,
          timeoutMs: this.#options.requestTimeoutMs,
          partitions,
          ...(transaction === undefined ? {} : { transaction })
        },
        sentBatches
      )
      for (const { queue, batch } of sentBatches) {
        if (this.#options.acks === 0) this.#succeed(queue, batch, -1, -1)
        if (!queue.empty) stream.ready.add(queue)
      }
    }
  }

  #pick(queue: PartitionQueue, stream: ProduceStream): Batch | undefined {
    const leader = this.#cluster.partition(queue.topic, queue.partition)
    if (leader?.address !== stream.address) {
      this.schedule(queue)
      return undefined
    }
    const batch = queue.next(this.#cluster.nowMs, leader.leaderEpoch)
    if (batch === undefined) return undefined
    if (queue.needsProducerId(batch)) {
      const idAndEpoch = this.#producerIds?.take(queue)
      if (idAndEpoch === undefined) return undefined
      queue.setProducerId(idAndEpoch)
    }
    return batch
  }

  #encode(queue: PartitionQueue, batch: Batch): Uint8Array | undefined {
    if (batch.state === 'open') {
      batch.state = 'waiting'
      this.#events.closed(batch)
    }
    return batch.encode(
      this.#options.codec,
      queue.producerStateFor(batch),
      this.#producerIds?.transaction !== undefined
    )
  }

  #markSent(queue: PartitionQueue, batch: Batch, address: string, leaderEpoch: number): InflightBatch {
    if (batch.attempt > 0) this.#events.retried()
    queue.sent(batch, address, leaderEpoch)
    return { queue, batch, attempt: batch.attempt }
  }

  // ---- answers --------------------------------------------------------------------------------------------

  #answered({ queue, batch, attempt }: InflightBatch, result: ProduceResult): void {
    if (batch.settled) return
    const refused = faultOf(result.status)
    if (refused?.leader !== undefined) this.#cluster.hint(queue.topic, queue.partition, refused.leader)
    // A stale response counts only when it reports success, and only with idempotence.
    if (attempt !== batch.attempt || batch.state !== 'sent') {
      if (refused !== undefined || this.#producerIds === undefined) return
    }
    if (refused === undefined) return this.#succeed(queue, batch, result.baseOffset, result.logAppendTime)
    const attemptResult = queue.answered(batch, refused)
    if (attemptResult.kind === 'done')
      this.#settle(
        queue,
        batch,
        () => {
          batch.succeed(-1, -1)
        },
        true
      )
    else if (attemptResult.kind === 'failed') {
      this.#settle(
        queue,
        batch,
        () => {
          batch.fail(new WeirError(attemptResult.fault))
        },
        false
      )
    } else if (attemptResult.kind === 'retry') this.#retryLater(queue)
    if (attemptResult.kind !== 'retry') this.schedule(queue)
  }

  #succeed(queue: PartitionQueue, batch: Batch, baseOffset: number, logAppendTimeMs: number): void {
    queue.answered(batch, undefined)
    this.#settle(
      queue,
      batch,
      () => {
        batch.succeed(baseOffset, logAppendTimeMs)
      },
      true
    )
    this.schedule(queue)
  }

  #fail(queue: PartitionQueue, batch: Batch, error: WeirError): void {
    queue.drop(batch)
    this.#settle(
      queue,
      batch,
      () => {
        batch.fail(error)
      },
      false
    )
  }

  #settle(queue: PartitionQueue, batch: Batch, tell: () => void, ok: boolean): void {
    if (queue.empty) this.#deactivate(queue)
    tell()
    this.#events.settled(batch, ok)
  }

  #lost(address: string, sentBatches: readonly InflightBatch[], why: Fault): void {
    this.#cluster.suspect(address)
    const queues = new Set<PartitionQueue>()
    const largestBytes = sentBatches.reduce((most, { batch }) => Math.max(most, batch.sizeBytes), 0)
    for (const { queue, batch, attempt } of sentBatches) {
      if (batch.settled || batch.attempt !== attempt || batch.state !== 'sent') continue
      queues.add(queue)
      // A batch above REQUEST_BYTES is a request of its own. Only the largest is known to be too large: the others may
      // even be in the log.
      const isLargest = batch.sizeBytes === largestBytes && largestBytes > REQUEST_BYTES
      if (why.code === ErrorCode.MESSAGE_TOO_LARGE && isLargest) {
        if (!queue.split(batch)) this.#fail(queue, batch, new WeirError(why))
      } else queue.abandon(batch, { ...why, code: ErrorCode.NETWORK_EXCEPTION })
    }
    for (const queue of queues) this.#retryLater(queue)
  }

  /** Schedules the retry after a backoff, and looks for the leader meanwhile if it is uncertain. */
  #retryLater(queue: PartitionQueue): void {
    if (queue.leaderUncertain) this.#discovery.start()
    if (queue.sentCount > 0) return
    const waitMs = backoffMs({
      attempt: queue.failures,
      firstMs: this.#options.retryBackoffMs,
      maxMs: RETRY_MAX_MS,
      unit: this.#cluster.ports.random.uint32() / 2 ** 32
    })
    queue.failures++
    queue.notBeforeMs = this.#cluster.nowMs + waitMs
    queue.cancelBackoff?.()
    queue.cancelBackoff = this.#lifetime.after(waitMs, () => {
      queue.notBeforeMs = 0
      this.schedule(queue)
    })
  }

  // ---- leaders --------------------------------------------------------------------------------------------

  #leadersChanged(topic: string): void {
    for (const queue of [...(this.#queuesOf.get(topic) ?? [])]) {
      const view = this.#cluster.partition(queue.topic, queue.partition)
      if (view === undefined || view.address === '' || !queue.movedTo(view.address, view.leaderEpoch)) continue
      for (const batch of queue.batches.filter(({ state }) => state === 'sent')) {
        queue.abandon(
          batch,
          fault(
            'NOT_LEADER_OR_FOLLOWER',
            `${topic}-${queue.partition} moved to ${view.address}, leader epoch ${view.leaderEpoch}`
          )
        )
      }
      queue.leaderUncertain = false
      queue.notBeforeMs = 0
      queue.failures = 0
      queue.cancelBackoff?.()
      this.schedule(queue)
    }
  }

  /** Empty when the leader is unknown. */
  #leaderAddress({ topic, partition }: PartitionQueue): string {
    return this.#cluster.partition(topic, partition)?.address ?? ''
  }

  #isLeaderMissing(): boolean {
    for (const queue of this.#active) if (queue.leaderUncertain || this.#leaderAddress(queue) === '') return true
    return [...this.#streams.values()].some(({ silentMs }) => silentMs >= SILENT_MS)
  }

  // ---- time -----------------------------------------------------------------------------------------------

  #activate(queue: PartitionQueue): void {
    if (this.#active.has(queue)) return
    this.#active.add(queue)
    const queues = this.#queuesOf.get(queue.topic) ?? new Set()
    queues.add(queue)
    this.#queuesOf.set(queue.topic, queues)
    if (this.#ticking) return
    this.#ticking = true
    this.#lifetime.after(TICK_MS, () => {
      this.#tick()
    })
  }

  #deactivate(queue: PartitionQueue): void {
    this.#active.delete(queue)
    this.#queuesOf.get(queue.topic)?.delete(queue)
    queue.cancelBackoff?.()
  }

  #tick(): void {
    const nowMs = this.#cluster.nowMs
    for (const queue of [...this.#active]) this.#expire(queue, nowMs)
    for (const stream of this.#streams.values()) this.#watchSilence(stream)
    if (isLoginRefusal(this.#producerIds?.failure)) this.#discovery.start()
    this.#ticking = this.#active.size > 0
    if (this.#ticking)
      this.#lifetime.after(TICK_MS, () => {
        this.#tick()
      })
  }

  #watchSilence(stream: ProduceStream): void {
    const { silentMs, oldestMs } = stream
    if (silentMs < SILENT_MS) return
    this.#cluster.suspect(stream.address)
    this.#discovery.start()
    const isAbandoned = silentMs >= ABANDON_MS && ![...this.#active].some((queue) => queue.isAt(stream.address))
    if (isAbandoned || oldestMs > this.#options.requestTimeoutMs + ANSWER_GRACE_MS) {
      stream.reset(`no answer for ${Math.round(silentMs)} ms`)
    }
  }

  #expire(queue: PartitionQueue, nowMs: number): void {
    let expired = false
    for (const batch of [...queue.batches]) {
      if (batch.deadlineMs > nowMs) break
      expired = true
      this.#fail(queue, batch, this.#deliveryTimeout(queue, batch))
    }
    if (expired) this.schedule(queue)
  }

  #deliveryTimeout(queue: PartitionQueue, batch: Batch): WeirError {
    const state = batch.state === 'sent' || batch.maybeWritten ? 'they may be in the log' : 'they were not written'
    const last = batch.lastFault ?? this.#discovery.failure ?? this.#producerIds?.failure
    const why = last === undefined ? '' : `; last: ${(last as { readonly message: string }).message}`
    return weirError(
      'REQUEST_TIMED_OUT',
      `records for ${queue.topic}-${queue.partition} were not acknowledged within deliveryTimeoutMs=` +
        `${this.#options.deliveryTimeoutMs}: ${state}${why}`,
      '`weir partition list --unhealthy` shows partitions without a leader or with too few replicas'
    )
  }
}
