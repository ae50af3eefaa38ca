// The share session of a simulated Kafka share consumer with one broker. It follows the rules of Kafka's Java client:
// one request at a time, one epoch for both APIs, incremental partition lists, and a gap for each offset without a record.

import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { shareAcknowledge, shareFetch } from '../../../../../src/lib/kafka/messages/share-fetch-messages.ts'
import {
  AcknowledgeTypeCode,
  ShareAcquireMode,
  ShareSessionEpoch
} from '../../../../../src/lib/kafka/share-protocol.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import type { AcceptResult, QueueDelivery } from '../../checkers/queue-history.ts'
import { expectOk } from '../../group-coordinator-client.ts'
import { applyFetchRules } from '../fetch-rules.ts'
import { KafkaConnections } from '../kafka-connections.ts'
import { offsetsIn } from './lock-observer.ts'
import { GROUP, type SwarmQueue } from './swarm-queue.ts'
import { readRecord } from '../records.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'

const { ACCEPT, GAP, REJECT, RELEASE, RENEW } = AcknowledgeTypeCode
const RETRY_MS = 200
/** The errors that only a faulty client should receive. */
const PROTOCOL_ERRORS: ReadonlySet<number> = new Set([ErrorCode.INVALID_REQUEST, ErrorCode.UNKNOWN_SERVER_ERROR])

export interface SessionOwner extends SwarmQueue {
  readonly host: string
  readonly memberId: string
  readonly version: 1 | 2
  /** Selects the acquire mode `record_limit`. */
  readonly limitsRecords: boolean
  readonly maxRecords: number
  readonly failsOneIn: number
  isAssigned(log: CommittedLog): boolean
}

interface HeldOffset {
  readonly log: CommittedLog
  readonly offset: number
  /** Undefined for an offset without a record. */
  readonly delivery: QueueDelivery | undefined
}

interface Settlement extends HeldOffset {
  readonly type: number
  readonly report?: ((result: AcceptResult) => void) | undefined
}

export class ShareSession {
  readonly #swarm: Swarm
  readonly #owner: SessionOwner
  readonly #brokerId: number
  readonly #random: Random
  readonly #connections: KafkaConnections
  #epoch: number = ShareSessionEpoch.OPEN
  /** The partitions that the broker has in this session. */
  #logs: readonly CommittedLog[] = []
  /** The acquired offsets that are not yet acknowledged, in offset order for each partition. */
  #held: readonly HeldOffset[] = []
  /** True if a request has failed, so that the session may hold locks that the client has forgotten. */
  #hasAbandonedLocks = false
  #state: 'running' | 'closing' | 'crashed' = 'running'

  constructor(swarm: Swarm, owner: SessionOwner, brokerId: number) {
    this.#swarm = swarm
    this.#owner = owner
    this.#brokerId = brokerId
    this.#random = swarm.plan.script.randomFor(`${owner.memberId} b${brokerId}`)
    this.#connections = new KafkaConnections(swarm, owner.host)
  }

  async run(): Promise<void> {
    while (this.#state === 'running') await this.#poll().catch((error: unknown) => this.#recover(error))
    if (this.#state === 'closing') await this.#close().catch(this.#swarm.note)
    this.#connections.closeAll()
  }

  stop(crashes: boolean): void {
    this.#state = crashes ? 'crashed' : 'closing'
    if (crashes) this.#connections.closeAll()
  }

  async #poll(): Promise<void> {
    const swarm = this.#swarm
    const random = this.#random
    const logs = swarm.recorder.liveLogs.filter(
      (log) => this.#owner.isAssigned(log) && swarm.stateOf(log)?.leader === this.#brokerId
    )
    // Locks can last for an hour, which is longer than the run.
    if (this.#hasAbandonedLocks && !swarm.isRunning && this.#epoch !== ShareSessionEpoch.OPEN) return this.#close()
    if (logs.length + this.#logs.length + this.#held.length === 0) return swarm.world.sleep(RETRY_MS)
    if (swarm.isRunning && random.below(40) === 0) {
      void swarm.world.sleep(random.below(pick(random, [10, 500]))).then(() => this.#connections.closeAll())
    }
    await this.#fetch(logs, this.#settleAll())
    if (this.#held.length > 0 && swarm.isRunning && random.below(6) === 0) await this.#stall()
    // Acknowledge at once, as commitSync does. Otherwise the next fetch carries the acknowledgements.
    if (this.#held.length > 0 && this.#state === 'running' && random.below(2) === 0) {
      await this.#acknowledge(this.#settleAll(), this.#epoch)
    }
  }

  /** Processes records slowly, sometimes for longer than their locks last, and with or without renewing them. */
  async #stall(): Promise<void> {
    const random = this.#random
    const renews = this.#owner.version === 2 && random.below(2) === 0
    for (let rounds = 1 + random.below(4); rounds > 0 && this.#held.length > 0; rounds--) {
      await this.#swarm.world.sleep(random.below(900))
      if (this.#state !== 'running') return
      if (!renews) continue
      const renewals = this.#held.map((held) => ({ ...held, type: held.delivery === undefined ? GAP : RENEW }))
      this.#held = this.#held.filter(({ delivery }) => delivery !== undefined)
      await (random.below(2) === 0 ? this.#acknowledge(renewals, this.#epoch) : this.#fetch(this.#logs, renewals))
    }
  }

  #settleAll(): readonly Settlement[] {
    const random = this.#random
    const held = this.#held
    this.#held = []
    return held.map((one) => {
      if (one.delivery === undefined) return { ...one, type: GAP }
      const fails = this.#swarm.isRunning && random.below(this.#owner.failsOneIn) === 0
      if (fails) return { ...one, type: pick(random, [RELEASE, RELEASE, REJECT]) }
      return { ...one, type: ACCEPT, report: one.delivery.accept() }
    })
  }

  async #fetch(logs: readonly CommittedLog[], settlements: readonly Settlement[]): Promise<void> {
    const { limitsRecords, maxRecords, memberId, version } = this.#owner
    const random = this.#random
    const isRenewAck = settlements.some(({ type }) => type === RENEW)
    const named = new Set([...logs.filter((log) => !this.#logs.includes(log)), ...settlements.map(({ log }) => log)])
    // A partition that is named only for its acknowledgements stays in the session until the next request.
    const forgotten = this.#logs.filter((log) => !logs.includes(log) && !named.has(log))
    const limits = {
      maxWaitMs: pick(random, [100, 500, 500]),
      minBytes: pick(random, [1, 1, 1, 5_000]),
      maxBytes: pick(random, [1, 700, 1_000_000, 1_000_000]),
      maxRecords
    }
    const request = {
      groupId: GROUP,
      memberId,
      shareSessionEpoch: this.#epoch,
      ...(isRenewAck ? { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 } : limits),
      batchSize: maxRecords,
      shareAcquireMode: limitsRecords ? ShareAcquireMode.RECORD_LIMIT : ShareAcquireMode.BATCH_OPTIMIZED,
      isRenewAck,
      topics: topicsOf([...named], settlements),
      forgottenTopicsData: forgotten.map(({ identity }) => ({ ...identity, partitions: [identity.partition] }))
    }
    const response = await this.#connections.send(this.#brokerId, shareFetch, request, version)
    this.#check(response)
    this.#epoch++
    this.#logs = [...new Set([...logs, ...named])]
    let hasError = false
    for (const { partitions, topicId } of response.responses) {
      for (const result of partitions) {
        const log = this.#logOf(topicId, result.partitionIndex)
        this.#report(log, settlements, result.acknowledgeErrorCode)
        const ranges = result.acquiredRecords.map(({ firstOffset, lastOffset }) => ({
          first: firstOffset,
          last: lastOffset
        }))
        this.#receive(log, offsetsIn(ranges), result.records)
        hasError ||= result.errorCode !== 0
      }
    }
    if (hasError && this.#held.length === 0) await this.#swarm.world.sleep(RETRY_MS)
  }

  #receive(log: CommittedLog, offsets: readonly number[], bytes: Uint8Array): void {
    if (offsets.length === 0) return
    const { checkers, memberId } = this.#owner
    const { partition, topic, topicId } = log.identity
    const records = new Map(applyFetchRules(bytes, 0, undefined).records.map((record) => [record.offset, record]))
    const received = offsets.map((offset) => {
      const record = records.get(offset)
      const read = record && readRecord({ ...record, topic, partition })
      return { log, offset, delivery: read && checkers.history.delivered(memberId, read, topicId) }
    })
    this.#held = [...this.#held, ...received]
    this.#swarm.reads += received.length
    this.#swarm.used('queues', topic)
  }

  async #acknowledge(settlements: readonly Settlement[], shareSessionEpoch: number): Promise<void> {
    const { memberId, version } = this.#owner
    const isRenewAck = settlements.some(({ type }) => type === RENEW)
    const topics = topicsOf([...new Set(settlements.map(({ log }) => log))], settlements)
    const request = { groupId: GROUP, memberId, shareSessionEpoch, isRenewAck, topics }
    const response = await this.#connections.send(this.#brokerId, shareAcknowledge, request, version)
    this.#check(response)
    this.#epoch++
    for (const { partitions, topicId } of response.responses) {
      for (const { errorCode, partitionIndex } of partitions) {
        this.#report(this.#logOf(topicId, partitionIndex), settlements, errorCode)
      }
    }
  }

  #report(log: CommittedLog, settlements: readonly Settlement[], errorCode: number): void {
    const own = settlements.filter((settlement) => settlement.log === log)
    if (own.length === 0) return
    if (errorCode !== 0) this.#hasAbandonedLocks = true
    if (errorCode !== 0 && errorCode !== ErrorCode.INVALID_RECORD_STATE) return
    for (const { report } of own) report?.(errorCode === 0 ? 'confirmed' : 'refused')
  }

  #check(response: { readonly errorCode: number; readonly errorMessage: string | null }): void {
    if (PROTOCOL_ERRORS.has(response.errorCode)) {
      this.#swarm.fail(`a valid request of ${this.#owner.memberId} is rejected: ${response.errorMessage}`)
    }
    expectOk(response)
  }

  /** Sends the last acknowledgements, or leaves the records for the broker to release. */
  async #close(): Promise<void> {
    if (this.#epoch !== ShareSessionEpoch.OPEN) {
      await this.#acknowledge(this.#random.below(2) === 0 ? this.#settleAll() : [], ShareSessionEpoch.CLOSE)
    }
    this.#reset()
  }

  async #recover(error: unknown): Promise<void> {
    this.#swarm.note(error)
    this.#connections.closeAll()
    this.#reset()
    // If the next session opens before the broker sees the connection close, it takes over the locks.
    this.#hasAbandonedLocks = true
    await this.#swarm.world.sleep(RETRY_MS)
  }

  #reset(): void {
    this.#epoch = ShareSessionEpoch.OPEN
    this.#logs = []
    this.#held = []
    this.#hasAbandonedLocks = false
  }

  #logOf(topicId: string, partition: number): CommittedLog {
    return this.#swarm.recorder.logOf({ topicId, partition })!
  }
}

function topicsOf(logs: readonly CommittedLog[], settlements: readonly Settlement[]) {
  return [...new Set(logs.map(({ identity }) => identity.topicId))].map((topicId) => ({
    topicId,
    partitions: logs
      .filter(({ identity }) => identity.topicId === topicId)
      .map((log) => ({
        partitionIndex: log.identity.partition,
        acknowledgementBatches: batchesOf(settlements.filter((settlement) => settlement.log === log))
      }))
  }))
}

/** Returns one batch for each run of consecutive offsets. A batch whose types are all equal has only one. */
function batchesOf(settlements: readonly Settlement[]) {
  const batches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = []
  for (const { offset, type } of settlements) {
    if (batches.at(-1)?.lastOffset !== offset - 1) {
      batches.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [] })
    }
    batches.at(-1)!.lastOffset = offset
    batches.at(-1)!.acknowledgeTypes.push(type)
  }
  for (const { acknowledgeTypes } of batches) if (new Set(acknowledgeTypes).size === 1) acknowledgeTypes.length = 1
  return batches
}
