// Sends batches to the partition leaders over one produce stream per broker, and retries failed batches.
//
// - After a failure, the sender refreshes the metadata until the leader is known, and then resends immediately.
// - A leader that has not responded for 300 ms may be dead despite an open connection, so the sender asks other nodes
//   for the current leader.
// - Batches in flight to a former leader are resent to the new leader without waiting for responses. With idempotence,
//   the new leader detects duplicates.

import { ErrorCode, fault, weirError, WeirError, type Fault } from '../../lib/base/error-code.ts'
import { backoffMs } from '../../lib/base/retry.ts'
import type { CompressionCodec } from '../../lib/records/compression.ts'
import type { ProducePartition, ProduceResult } from '../../lib/rpc/messages.ts'
import { faultOf } from '../../lib/rpc/status-codec.ts'
import type { ProducerBatch } from './producer-batch.ts'
import { isAuthenticationError } from '../errors.ts'
import type { ProducerIdSource } from './producer-ids.ts'
import { LeaderDiscovery } from '../cluster/leader-discovery.ts'
import type { Lifetime } from '../lifetime.ts'
import type { PartitionQueue } from './partition-queue.ts'
import { ProduceStream, type InflightBatch } from './produce-stream.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'

const TICK_MS = 100
const SILENT_MS = 300
/**
 * A stream is reset after this much time without a response, if no partition still needs the responses to its
 * outstanding requests.
 */
const ABANDON_MS = 1_000
const RETRY_MAX_MS = 1_000
/** The extra time beyond `requestTimeoutMs` to wait for a response before the stream is considered dead. */
const RESPONSE_GRACE_MS = 2_000
const REQUEST_BYTES = 1024 * 1024
const REQUEST_PARTITIONS = 1_000

export interface SenderOptions {
  readonly acks: number
  readonly codec: CompressionCodec
  readonly requestTimeoutMs: number
  readonly deliveryTimeoutMs: number
  readonly retryBackoffMs: number
}

export interface SenderEvents {
  /** Called when a batch has succeeded or failed, so its buffer space can be released. */
  settled(batch: ProducerBatch, ok: boolean): void
  retried(): void
  /** Called when a batch stops accepting records. */
  closed(batch: ProducerBatch): void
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
      authenticationFailed: (error) => {
        this.#failAll(error)
      },
      refreshed: () => {
        for (const queue of [...this.#active]) {
          if (queue.sentCount === 0 && this.#leaderAddress(queue) !== '') this.schedule(queue)
        }
      }
    })
    this.#unwatch = cluster.watch((topic) => {
      this.#onLeadersChanged(topic)
    })
  }

  get hasInFlight(): boolean {
    for (const stream of this.#streams.values()) if (stream.hasInFlight) return true
    return false
  }

  /** Replaces the source of producer ids. All batches must have settled. */
  setProducerIdSource(producerIds: ProducerIdSource): void {
    this.#producerIds = producerIds
  }

  /** Schedules sending for a queue. Call it whenever the queue may have a batch ready; it is cheap if there is none. */
  schedule(queue: PartitionQueue): void {
    if (queue.empty) return
    this.#activate(queue)
    const address = this.#leaderAddress(queue)
    if (address === '') return this.#discovery.start()
    const stream = this.#streamTo(address)
    stream.ready.add(queue)
    this.#scheduleSend(stream)
  }

  /** Resolves when no request is in flight, or after `timeoutMs`. */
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

  /** Fails every unsettled batch and closes the streams. */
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
      const { clock } = this.#cluster.ports
      stream = new ProduceStream(address, this.#cluster, clock, {
        response: (sentBatch, result) => {
          this.#onResponse(sentBatch, result)
        },
        lost: (sentBatches, reason) => {
          this.#onStreamLost(address, sentBatches, reason)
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
        const sent = { topic: queue.topic, partition: queue.partition, batch: encoded, leaderEpoch }
        partitions.push(batch.hasIds ? { ...sent, idPartitionCount: batch.idPartitionCount } : sent)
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
        if (this.#options.acks === 0) this.#succeed(queue, batch, undefined)
        if (!queue.empty) stream.ready.add(queue)
      }
    }
  }

  #pick(queue: PartitionQueue, stream: ProduceStream): ProducerBatch | undefined {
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

  #encode(queue: PartitionQueue, batch: ProducerBatch): Uint8Array | undefined {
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

  #markSent(queue: PartitionQueue, batch: ProducerBatch, address: string, leaderEpoch: number): InflightBatch {
    if (batch.attempt > 0) this.#events.retried()
    queue.markSent(batch, address, leaderEpoch)
    return { queue, batch, attempt: batch.attempt }
  }

  // ---- responses ------------------------------------------------------------------------------------------

  #onResponse({ queue, batch, attempt }: InflightBatch, result: ProduceResult): void {
    if (batch.settled) return
    const rejection = faultOf(result.status)
    if (rejection?.leader !== undefined) this.#cluster.applyLeaderHint(queue.topic, queue.partition, rejection.leader)
    // A response to an earlier attempt is used only if it reports success and the producer is idempotent.
    if (attempt !== batch.attempt || batch.state !== 'sent') {
      if (rejection !== undefined || this.#producerIds === undefined) return
    }
    if (rejection === undefined) return this.#succeed(queue, batch, result)
    // Partitions were added after the records with ids had been placed.
    if (rejection.code === ErrorCode.INVALID_PARTITIONS) this.#cluster.refreshInBackground()
    const attemptResult = queue.handleResponse(batch, rejection)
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
    } else if (attemptResult.kind === 'retry') this.#scheduleRetry(queue)
    if (attemptResult.kind !== 'retry') this.schedule(queue)
  }

  /** `result` is undefined with acks=0. */
  #succeed(queue: PartitionQueue, batch: ProducerBatch, result: ProduceResult | undefined): void {
    queue.handleResponse(batch, undefined)
    this.#settle(
      queue,
      batch,
      () => {
        if (result === undefined) batch.succeed(-1, -1)
        else if (batch.hasIds) batch.succeedWithIds(result, result.logAppendTime)
        else
          batch.succeed(result.baseOffset, result.logAppendTime, this.#options.acks === 1 || result.unflushed === true)
      },
      true
    )
    this.schedule(queue)
  }

  #fail(queue: PartitionQueue, batch: ProducerBatch, error: WeirError): void {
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

  #settle(queue: PartitionQueue, batch: ProducerBatch, notify: () => void, ok: boolean): void {
    if (queue.empty) this.#deactivate(queue)
    notify()
    this.#events.settled(batch, ok)
  }

  #onStreamLost(address: string, sentBatches: readonly InflightBatch[], reason: Fault): void {
    this.#cluster.markSuspect(address)
    const queues = new Set<PartitionQueue>()
    const largestBytes = sentBatches.reduce((most, { batch }) => Math.max(most, batch.sizeBytes), 0)
    for (const { queue, batch, attempt } of sentBatches) {
      if (batch.settled || batch.attempt !== attempt || batch.state !== 'sent') continue
      queues.add(queue)
      // Several requests may have been in flight on the lost stream. Blame a MESSAGE_TOO_LARGE error only on the
      // largest batch, and only if it exceeds REQUEST_BYTES, because such a batch is sent alone. The batches in the
      // other requests may have been written.
      const isLargest = batch.sizeBytes === largestBytes && largestBytes > REQUEST_BYTES
      if (reason.code === ErrorCode.MESSAGE_TOO_LARGE && isLargest) {
        if (!queue.split(batch)) this.#fail(queue, batch, new WeirError(reason))
      } else queue.abandon(batch, { ...reason, code: ErrorCode.NETWORK_EXCEPTION })
    }
    for (const queue of queues) this.#scheduleRetry(queue)
  }

  /** Schedules a retry after a backoff. If the leader is uncertain, refreshes the metadata in the meantime. */
  #scheduleRetry(queue: PartitionQueue): void {
    if (queue.leaderUncertain) this.#discovery.start()
    if (queue.sentCount > 0) return
    const backoff = { firstMs: this.#options.retryBackoffMs, maxMs: RETRY_MAX_MS }
    const waitMs = backoffMs(backoff, queue.failures, this.#cluster.ports.random)
    queue.failures++
    queue.notBeforeMs = this.#cluster.nowMs + waitMs
    queue.cancelBackoff?.()
    queue.cancelBackoff = this.#lifetime.after(waitMs, () => {
      queue.notBeforeMs = 0
      this.schedule(queue)
    })
  }

  // ---- leaders --------------------------------------------------------------------------------------------

  #onLeadersChanged(topic: string): void {
    for (const queue of [...(this.#queuesOf.get(topic) ?? [])]) {
      const view = this.#cluster.partition(queue.topic, queue.partition)
      if (view === undefined || view.address === '' || !queue.updateLeader(view.address, view.leaderEpoch)) continue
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

  /** Returns the leader's address, or an empty string if the leader is unknown. */
  #leaderAddress({ topic, partition }: PartitionQueue): string {
    return this.#cluster.partition(topic, partition)?.address ?? ''
  }

  #isLeaderMissing(): boolean {
    for (const queue of this.#active) if (queue.leaderUncertain || this.#leaderAddress(queue) === '') return true
    return [...this.#streams.values()].some(({ silentMs }) => silentMs >= SILENT_MS)
  }

  // ---- timeouts -------------------------------------------------------------------------------------------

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
    if (isAuthenticationError(this.#producerIds?.failure)) this.#discovery.start()
    this.#ticking = this.#active.size > 0
    if (this.#ticking)
      this.#lifetime.after(TICK_MS, () => {
        this.#tick()
      })
  }

  #watchSilence(stream: ProduceStream): void {
    const { silentMs, oldestMs } = stream
    if (silentMs < SILENT_MS) return
    this.#cluster.markSuspect(stream.address)
    this.#discovery.start()
    const isAbandoned =
      silentMs >= ABANDON_MS && ![...this.#active].some((queue) => queue.hasInFlightTo(stream.address))
    if (isAbandoned || oldestMs > this.#options.requestTimeoutMs + RESPONSE_GRACE_MS) {
      stream.reset(`no response for ${Math.round(silentMs)} ms`)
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

  #deliveryTimeout(queue: PartitionQueue, batch: ProducerBatch): WeirError {
    const state =
      batch.state === 'sent' || batch.maybeWritten
        ? 'the records may have been written'
        : 'the records were not written'
    const last = batch.lastFault ?? this.#discovery.failure ?? this.#producerIds?.failure
    const reason = last === undefined ? '' : `; last error: ${(last as { readonly message: string }).message}`
    return weirError(
      'REQUEST_TIMED_OUT',
      `records for ${queue.topic}-${queue.partition} were not acknowledged within deliveryTimeoutMs=` +
        `${this.#options.deliveryTimeoutMs}: ${state}${reason}`,
      batch.lastFault?.code === ErrorCode.KAFKA_STORAGE_ERROR
        ? 'run `weir cluster health` to see full disks, held topics and failed replicas'
        : 'run `weir partition list --unhealthy` to see leaderless and under-replicated partitions'
    )
  }
}
