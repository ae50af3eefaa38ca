// The batches of one partition, in order, until they are acknowledged. It decides which batch may be sent next and what
// a response means for the batches behind it, and so guarantees order and idempotence. It does not send: see `Sender`.
//
// - The batches in flight are the first ones of the queue. After a failure nothing is sent until each of them has its
//   response or is abandoned; then all are sent again, in order.
// - With idempotence, only one batch is in flight until the leader has acknowledged a batch of this producer id in this
//   leader epoch. A leader without state for a producer accepts any sequence number, so it would not notice a gap. A
//   later leader may lack that state again: after an unclean election, or when the topic was deleted and created again.
// - A new producer id starts at sequence 0. The queue takes one only when its first batch cannot be in the log: then no
//   later one can be either, since the leader refuses a gap. A batch that may be in the log keeps its sequence number
//   until the leader has answered.

import { assert } from '../../base/assert.ts'
import { ErrorCode, isRetriable, type Fault } from '../../base/error-code.ts'
import { sequenceAfter } from '../../records/batch.ts'
import type { Batch, ProducerIdAndEpoch } from './batches.ts'

export interface QueueRules {
  readonly idempotent: boolean
  readonly maxInFlight: number
}

export type AttemptResult =
  | { readonly kind: 'done' }
  /** The batch left the queue; its records fail. */
  | { readonly kind: 'failed'; readonly fault: Fault }
  /** Two smaller batches took its place. */
  | { readonly kind: 'split' }
  /** The batch is sent again. `leaderUncertain`: refresh the metadata first. */
  | { readonly kind: 'retry'; readonly leaderUncertain: boolean }

/** Errors that prove that the attempt wrote nothing. */
const NOT_WRITTEN: ReadonlySet<number> = new Set([
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
])
/** Errors by which the leader rejects the sequence number or the producer id. */
const SEQUENCE_MISMATCH: ReadonlySet<number> = new Set([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING
])
/** Errors after which another broker may be the leader. */
const LEADER_UNCERTAIN: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.REQUEST_TIMED_OUT
])

export class PartitionQueue {
  readonly topic: string
  readonly partition: number
  /** No attempt before this, monotonic ms. */
  notBeforeMs = 0
  /** Failed attempts since the last success. */
  failures = 0
  leaderUncertain = false
  /** Largest batch before compression, lowered whenever the broker rejects one as too large. */
  batchBytesMax = Infinity
  /** Cancels the timer that ends the backoff. */
  cancelBackoff: (() => void) | undefined
  readonly #rules: QueueRules
  readonly #batches: Batch[] = []
  #sent = 0
  #draining = false
  #idAndEpoch: ProducerIdAndEpoch | undefined
  #nextSequence = 0
  /** Leader epoch in which a batch of this producer id was last acknowledged, -1 = none. */
  #establishedEpoch = -1
  #needsReset = false
  /** The broker of the latest attempt, or of the next one. */
  #address = ''
  #leaderEpoch = -1
  /** Leader epoch of the latest attempt. It is below `#leaderEpoch` when the topic was deleted and created again. */
  #sentEpoch = -1

  constructor(topic: string, partition: number, rules: QueueRules) {
    this.topic = topic
    this.partition = partition
    this.#rules = rules
  }

  get empty(): boolean {
    return this.#batches.length === 0
  }
  get sentCount(): number {
    return this.#sent
  }
  get batches(): readonly Batch[] {
    return this.#batches
  }
  get idAndEpoch(): ProducerIdAndEpoch | undefined {
    return this.#idAndEpoch
  }

  /** The batch that accepts records now. */
  get open(): Batch | undefined {
    const last = this.#batches.at(-1)
    return last?.state === 'open' ? last : undefined
  }

  add(batch: Batch): void {
    this.#batches.push(batch)
  }

  /** The batch to send now to the leader of `leaderEpoch`, if any. Call `sent` once it is sent. */
  next(nowMs: number, leaderEpoch: number): Batch | undefined {
    if (nowMs < this.notBeforeMs) return undefined
    if (this.#draining && this.#sent > 0) return undefined
    this.#draining = false
    if (this.#needsReset && this.#sent === 0) this.#reset()
    if (this.#sent >= this.#limit(leaderEpoch)) return undefined
    const batch = this.#batches[this.#sent]
    if (batch === undefined || (batch.state === 'open' && !batch.due)) return undefined
    return batch
  }

  /** True when `batch` needs a producer id and the queue has none: call `setProducerId` first. */
  needsProducerId(batch: Batch): boolean {
    return this.#rules.idempotent && batch.producerState === undefined && this.#idAndEpoch === undefined
  }

  setProducerId(idAndEpoch: ProducerIdAndEpoch): void {
    this.#idAndEpoch = idAndEpoch
    this.#nextSequence = 0
    this.#establishedEpoch = -1
  }

  /** The next batch begins a new sequence. Call it only when the queue is empty. */
  forgetProducerId(): void {
    assert(this.empty, 'no batch has a place in the sequence')
    this.#idAndEpoch = undefined
    this.#needsReset = false
  }

  /** Assigns producer id and sequence number to a batch that has none yet. */
  producerStateFor(batch: Batch): (ProducerIdAndEpoch & { readonly baseSequence: number }) | undefined {
    const idAndEpoch = this.#idAndEpoch
    if (!this.#rules.idempotent || idAndEpoch === undefined || batch.producerState !== undefined) return undefined
    const baseSequence = this.#nextSequence
    this.#nextSequence = sequenceAfter(baseSequence, batch.count)
    return { ...idAndEpoch, baseSequence }
  }

  sent(batch: Batch, address: string, leaderEpoch: number): void {
    assert(batch.state !== 'sent' && this.#batches[this.#sent] === batch, 'the sent batches are the first of the queue')
    batch.cancelLinger?.()
    batch.state = 'sent'
    batch.attempt++
    this.#sent++
    this.#address = address
    this.#leaderEpoch = Math.max(this.#leaderEpoch, leaderEpoch)
    this.#sentEpoch = leaderEpoch
  }

  /** True when a batch is in flight to this broker. */
  isAt(address: string): boolean {
    return this.#sent > 0 && this.#address === address
  }

  /** Notes the leader. True when it changed: another broker, or the same one in a later leader epoch. */
  movedTo(address: string, leaderEpoch: number): boolean {
    if (address === this.#address && leaderEpoch <= this.#leaderEpoch) return false
    this.#address = address
    this.#leaderEpoch = Math.max(this.#leaderEpoch, leaderEpoch)
    return true
  }

  /** Takes the response to the latest attempt, or the success of an earlier one. */
  answered(batch: Batch, fault: Fault | undefined): AttemptResult {
    if (fault === undefined || fault.code === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      this.#remove(batch)
      if (batch.producerState?.producerId === this.#idAndEpoch?.producerId) this.#establishedEpoch = this.#sentEpoch
      this.failures = 0
      this.leaderUncertain = false
      return { kind: 'done' }
    }
    batch.lastFault = fault
    if (!NOT_WRITTEN.has(fault.code) && isRetriable(fault.code)) batch.maybeWritten = true
    if (this.#rules.idempotent && SEQUENCE_MISMATCH.has(fault.code)) return this.#sequenceMismatch(batch, fault)
    if (isRetriable(fault.code)) return this.#retry(batch, LEADER_UNCERTAIN.has(fault.code))
    if (fault.code === ErrorCode.MESSAGE_TOO_LARGE && this.split(batch)) return { kind: 'split' }
    this.drop(batch)
    return { kind: 'failed', fault }
  }

  /** Replaces a batch that was too large by two halves. False when it has one record only. */
  split(batch: Batch): boolean {
    const at = this.#batches.indexOf(batch)
    if (at < 0 || batch.count < 2) return false
    if (batch.state === 'sent') this.#sent--
    const parts = batch.split()
    this.#batches.splice(at, 1, ...parts)
    this.#draining = true
    this.batchBytesMax = Math.min(this.batchBytesMax, Math.max(...parts.map(({ sizeBytes }) => sizeBytes)))
    return true
  }

  /** Stops waiting for the response to a sent batch, which is then sent again. */
  abandon(batch: Batch, fault: Fault): void {
    batch.lastFault = fault
    batch.maybeWritten = true
    this.#retry(batch, true)
  }

  /** Removes a batch that failed for good. Its sequence numbers leave a gap, so the queue needs a new producer id. */
  drop(batch: Batch): void {
    if (batch.producerState !== undefined && this.#rules.idempotent) this.#needsReset = true
    this.#remove(batch)
  }

  #retry(batch: Batch, leaderUncertain: boolean): AttemptResult {
    if (batch.state === 'sent') this.#sent--
    batch.state = 'waiting'
    this.#draining = true
    this.leaderUncertain ||= leaderUncertain
    return { kind: 'retry', leaderUncertain }
  }

  #sequenceMismatch(batch: Batch, fault: Fault): AttemptResult {
    // Retry the batches before it first: after them its sequence number may be the expected one.
    if (this.#batches[0] !== batch) return this.#retry(batch, false)
    this.#needsReset = true
    if (!batch.maybeWritten) return this.#retry(batch, false)
    this.#remove(batch)
    return {
      kind: 'failed',
      fault: {
        ...fault,
        message: `${fault.message}: an earlier attempt had no answer, so the records may be in the log`,
        hint: 'look whether they are there before you send them again'
      }
    }
  }

  #limit(leaderEpoch: number): number {
    const isEstablished = this.#establishedEpoch === leaderEpoch && !this.#needsReset
    return this.#rules.idempotent && !isEstablished ? 1 : this.#rules.maxInFlight
  }

  #reset(): void {
    if (this.#batches[0]?.maybeWritten === true) return
    for (const batch of this.#batches) batch.clearProducerState()
    this.#needsReset = false
    this.#idAndEpoch = undefined
  }

  #remove(batch: Batch): void {
    const at = this.#batches.indexOf(batch)
    if (at < 0) return
    this.#batches.splice(at, 1)
    if (batch.state === 'sent') this.#sent--
  }
}
