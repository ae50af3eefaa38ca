// One share partition with a real log, on virtual time. Its coordinator is a map, and by default it discards dead records.

import { decodeDeliveryState, encodeDeliveryState } from '../../../../../../broker/group/share/delivery-state.ts'
import {
  NO_STATE,
  NOT_OPENED,
  type OpenedState,
  type SharePage,
  type ShareStateUpdate
} from '../../../../../../broker/group/share/share-requests.ts'
import type { ShareGroupSettings } from '../../../../../../broker/group/share/share-settings.ts'
import type { Partition } from '../../../../../../broker/replica/partition.ts'
import { ShareManager, type ShareManagerDependencies } from '../../../../../../broker/features/queue/share-manager.ts'
import type {
  AcknowledgeType,
  ShareConsumer,
  SharePartitionStatus
} from '../../../../../../broker/features/queue/share-types.ts'
import { dueTimeHeader } from '../../../../../../src/lib/base/due-time.ts'
import { ok, valueOf, WeirError } from '../../../../../../src/lib/base/error-code.ts'
import { TableBudget } from '../../../../../../src/lib/base/memory/table-budget.ts'
import { NODE } from '../../../../../../src/lib/base/principal.ts'
import { buildBatch } from '../../../../../../src/lib/records/builder.ts'
import { paddingBatch } from '../../../../../../src/lib/records/padding.ts'
import { recordsIn } from '../../../../../../src/lib/records/record.ts'
import { fakeData } from '../../../../../support/fake-ports.ts'
import { clockOf, FakeTime } from '../../../../../support/fake-time.ts'
import { brokers, start, topic, type ReplicaFixture } from '../../../replica/replica-fixture.ts'
import { NO_JOB_TOPICS } from '../no-job-topics.ts'

export interface NewJob {
  readonly key?: string | undefined
  readonly delayMs?: number | undefined
}

export const HOUR_MS = 3_600_000
const ID = { topicId: '1'.repeat(32), partition: 0 }
const SETTINGS: Partial<ShareGroupSettings> = {
  autoOffsetReset: 'earliest',
  isolation: 'committed',
  lockDurationMs: HOUR_MS,
  deliveryCountLimit: 1_000,
  maxRecordLocks: 2_000,
  maxWaitingRecords: 2_000_000,
  retryBackoffMs: 0,
  retryBackoffMaxMs: 0,
  deadLetterTopic: '',
  isDelayEnabled: true,
  ordering: 'none'
}

export class VirtualQueue implements AsyncDisposable {
  readonly time = new FakeTime()
  readonly memory = { usedBytes: 0, maxBytes: () => 2 ** 28 }
  readonly pages = new Map<string, SharePage>()
  readonly losses: unknown[] = []
  settings = SETTINGS
  /** How far the leader's wall clock has been stepped. */
  clockStepMs = 0
  writtenBytes = 0
  /** The size limit of an acquisition. */
  maxBytes = 2 ** 20
  /** A change takes effect with the next failover. */
  letters = { indexMemory: { bytes: 0 } }
  protocol: 'grpc' | 'kafka' = 'grpc'
  /** True if the consumer has a reason to acquire again. */
  isNotified = true
  #state: Uint8Array = NO_STATE
  #broker!: ReplicaFixture
  #shares!: ShareManager
  #consumer!: ShareConsumer

  static async start(settings: Partial<ShareGroupSettings> = {}, level = 3): Promise<VirtualQueue> {
    const queue = new VirtualQueue()
    queue.settings = { ...SETTINGS, ...settings }
    queue.#broker = await start(queue.time, fakeData(queue.time))
    await queue.#broker.apply({ kind: 'featureLevel', level }, ...brokers(1), ...topic(ID.topicId, 'jobs', [1]))
    await queue.#load()
    return queue
  }

  get wallMs(): number {
    return this.time.wallMs() + this.clockStepMs
  }
  get status(): SharePartitionStatus {
    return this.#shares.statusOf('g', ID)!
  }
  get stored() {
    return valueOf(decodeDeliveryState(this.#state))
  }
  get storedRanges(): number {
    return this.stored.unfinished.length
  }
  get #partition(): Partition {
    return this.#broker.replicas.partition(ID.topicId, 0)!
  }

  finalize(): Promise<void> {
    return this.#broker.apply({ kind: 'featureLevel', level: 3 })
  }

  view(): ReturnType<ShareManager['openView']> {
    return this.time.result(this.#shares.openView('g', ID))
  }

  pad(offsets: number): void {
    this.#partition.leader!.append(paddingBatch(0, offsets, 0))
  }

  /** Appends the jobs as one batch. */
  async add(jobs: readonly NewJob[]): Promise<void> {
    const { leader, log } = this.#partition
    const records = jobs.map(({ delayMs, key }) => ({
      timestamp: this.wallMs,
      key: key === undefined ? null : Buffer.from(key),
      value: Buffer.alloc(40),
      headers: delayMs === undefined ? [] : [dueTimeHeader(this.wallMs + delayMs)]
    }))
    leader!.append(buildBatch(records))
    await this.time.until('the jobs are committed', () => log.highWatermark === log.logEndOffset)
  }

  /** Acquires up to `count` jobs, and returns their offsets. Like a real consumer, it asks only when notified. */
  async take(count: number): Promise<number[]> {
    const offsets: number[] = []
    while (this.isNotified && offsets.length < count) offsets.push(...(await this.acquire(count - offsets.length)))
    return offsets
  }

  /** Performs a single acquisition. */
  async acquire(maxRecords: number): Promise<number[]> {
    this.isNotified = false
    const limits = { maxRecords, isStrict: true, maxBytes: this.maxBytes, atLeastOneBatch: true }
    const { hasMore, parts, ranges } = valueOf(await this.time.result(this.#consumer.acquire(NODE, ID, limits)))
    this.isNotified ||= hasMore
    return parts
      .flatMap((part) => [...recordsIn(part)].map(({ offset }) => offset))
      .filter((offset) => ranges.some(({ first, last }) => first <= offset && offset <= last))
  }

  async settle(offsets: readonly number[], type: AcknowledgeType, delayMs?: number, reason?: string): Promise<void> {
    if (offsets.length === 0) return
    const acks = offsets.toSorted((a, b) => a - b).map((first) => ({ first, last: first, type, delayMs, reason }))
    const error = await this.time.result(this.#consumer.acknowledge(NODE, ID, acks))
    if (error !== undefined) throw new WeirError(error)
  }

  async redrive(limit: number, step?: { readonly redriveId: number; readonly position: number }) {
    return valueOf(await this.time.result(this.#shares.redriveOldest('g', ID, limit, step)))
  }

  async trimTo(offset: number): Promise<void> {
    await this.time.result(new Promise((resolve) => void this.#partition.leader!.deleteRecordsBefore(offset, resolve)))
  }

  /** The queue must have no unfinished jobs. */
  resetTo(endOffset: number): Promise<void> {
    this.#state = encodeDeliveryState({ ...valueOf(decodeDeliveryState(this.#state)), endOffset }, 1)
    return this.failOver()
  }

  async requeue(offset: number): Promise<void> {
    valueOf(await this.time.result(this.#shares.requeue(NODE, 'g', ID, [{ first: offset, last: offset }])))
  }

  /** Loads the stored state, as a new leader would. With `endOffset`, that leader's log ends there. */
  async failOver(endOffset?: number): Promise<void> {
    this.#shares.close()
    if (endOffset !== undefined) await this.time.result(this.#partition.log.truncation.truncateTo(endOffset))
    await this.#load()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#shares.close()
    await this.#broker.stop()
  }

  async #load(): Promise<void> {
    const { image, ports, replicas } = this.#broker
    this.#shares = new ShareManager({
      ...ports,
      clock: clockOf({ monotonicMs: () => this.time.monotonicMs(), wallMs: () => this.wallMs }),
      replicas,
      image,
      jobTopics: NO_JOB_TOPICS,
      recordJobLoss: (loss: unknown) => Promise.resolve(this.losses.push(loss) > 0),
      tables: new TableBudget(2 ** 30),
      parkedMemory: this.memory,
      letters: this.letters,
      sendUpdate: (_group: string, update: ShareStateUpdate) => Promise.resolve(ok(this.#store(update))),
      settingsOf: (_group: string, isWorkerQueue = false) =>
        this.protocol === 'grpc' ? this.settings : { ...this.settings, keepsDeadJobs: isWorkerQueue }
    } as unknown as ShareManagerDependencies)
    const onReady = () => void (this.isNotified = true)
    this.#consumer = this.#shares.open({ groupId: 'g', memberId: 'm', protocol: this.protocol, onReady })
    this.#shares.resume('g', ID)
    onReady()
    await this.time.settle()
  }

  #store({ pages, sequence, state }: ShareStateUpdate): OpenedState {
    if (sequence === 0) return { state: this.#state, pages: [...this.pages.values()], hasMorePages: false }
    if (state.length > 0) this.#state = state
    this.writtenBytes += state.length
    for (const page of pages) {
      this.writtenBytes += page.content.length
      if (page.content.length > 0) this.pages.set(`${page.kind} ${page.number}`, page)
      else this.pages.delete(`${page.kind} ${page.number}`)
    }
    return NOT_OPENED
  }
}

export function repeat(count: number, job: NewJob): NewJob[] {
  return Array.from({ length: count }, () => job)
}
