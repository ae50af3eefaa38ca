// Pushes records to the subscriptions of one stream. It reads each partition from a given offset, and sends new records
// as the reader's budget and the stream's buffer allow. Followers and consumers differ only in their `PushPolicy`.

import { ErrorCode } from '../../src/lib/base/error-code.ts'
import type { ErrorBoundary } from '../../src/lib/error-boundary.ts'
import type { Timer } from '../../src/lib/ports.ts'
import { codecOf } from '../../src/lib/records/batch.ts'
import { batchesIn } from '../../src/lib/records/record.ts'
import { releaseBuffer } from '../log/buffer-pool.ts'
import { READ_NOW_BYTES } from '../log/segment/segment-reader.ts'
import { readFault } from './fetch/read-fault.ts'
import type { BatchRead, Push, PushPolicy, PushSubscription } from './push-policy.ts'
import type { Watcher } from './watchers.ts'
import { ReadMemory } from './fetch/read-memory.ts'

/** The maximum bytes per partition in one message, so that a busy partition does not starve the others. */
const READ_BYTES_MAX = 512 * 1024
/** Once a message reaches this size, no more partitions are added to it. */
const MESSAGE_BYTES_MAX = 1024 * 1024
/** The maximum number of subscriptions that are read in one event loop iteration. */
const READS_PER_MESSAGE = 1_000
/** The maximum number of asynchronous reads. Each holds a buffer, which is sent even if the stream is full by then. */
const CONCURRENT_READS_MAX = 16
/** A stream is busy while more subscriptions than this have unsent offsets. */
const BUSY_SUBSCRIPTIONS = 32

/** The handlers that all subscriptions of a stream share. They run inside the stream's error boundary. */
interface SubscriptionEvents<Subscription extends PushSubscription> {
  appended(entry: SubscriptionState<Subscription>): void
  offsetsMoved(entry: SubscriptionState<Subscription>, isUrgent: boolean): void
  lost(entry: SubscriptionState<Subscription>, code: number): void
}

class SubscriptionState<Subscription extends PushSubscription> implements Watcher {
  readonly subscription: Subscription
  reading = false
  /** True while the next records are being downloaded. Unlike a read, that holds no memory and delays nothing else. */
  downloading = false
  ended = false
  readonly #events: SubscriptionEvents<Subscription>

  constructor(subscription: Subscription, events: SubscriptionEvents<Subscription>) {
    this.subscription = subscription
    this.#events = events
  }

  appended(): void {
    this.#events.appended(this)
  }
  highWatermarkMoved(): void {
    this.#events.offsetsMoved(this, this.subscription.partition.hasRedirectedConsumer)
  }
  logStartMoved(): void {
    this.#events.offsetsMoved(this, true)
  }
  lost(code: number): void {
    this.#events.lost(this, code)
  }
}

const NO_BYTES = new Uint8Array(0)

function hasCompressed(batches: Uint8Array): boolean {
  for (const at of batchesIn(batches)) if (codecOf(batches, at) !== 0) return true
  return false
}

export class PushStream<Subscription extends PushSubscription = PushSubscription> {
  readonly #policy: PushPolicy<Subscription>
  readonly #boundary: ErrorBoundary
  /** The subscriptions by ID, least recently served first. */
  readonly #entries = new Map<number, SubscriptionState<Subscription>>()
  readonly #ready = new Set<SubscriptionState<Subscription>>()
  /** The subscriptions waiting to start an asynchronous read. They do not delay those with cached records. */
  readonly #awaitingDisk = new Set<SubscriptionState<Subscription>>()
  readonly #movedOffsets = new Set<SubscriptionState<Subscription>>()
  #scheduled = false
  /** True if the shared budget has increased since the last message. Many increases then cost only one scan. */
  #mustRequeue = false
  readonly #events: SubscriptionEvents<Subscription>
  #offsetsScheduled = false
  /** True if `#movedOffsets` has an update to which `busyHighWatermarkDelayMs` does not apply. */
  #hasUrgentOffsets = false
  /** The timer that sends the offsets of a busy stream. */
  #busyTimer: Timer | undefined
  #readsInProgress = 0
  #blocked = false
  /** The timer that resumes the stream. It is set while the reader is over its quota. */
  #throttle: Timer | undefined
  /** Set after a read was denied memory. No read starts while it waits, and the next read uses it. */
  #queuedMemory: ReadMemory | undefined
  #closed = false

  /** `boundary` is the error boundary of the underlying stream. */
  constructor(policy: PushPolicy<Subscription>, boundary: ErrorBoundary) {
    this.#policy = policy
    this.#boundary = boundary
    this.#events = {
      appended: boundary.guard((entry) => {
        if (policy.followsAppends) this.#readSoon(entry)
      }),
      offsetsMoved: boundary.guard((entry, isUrgent) => {
        this.#offsetsMoved(entry, isUrgent)
      }),
      lost: boundary.guard((entry, code) => {
        this.#end(entry, code)
      })
    }
  }

  get size(): number {
    return this.#entries.size
  }

  get subscriptions(): Iterable<Subscription> {
    return [...this.#entries.values()].map(({ subscription }) => subscription)
  }

  find(id: number): Subscription | undefined {
    return this.#entries.get(id)?.subscription
  }

  /**
   * Adds a subscription, replacing any that has the same ID. The caller must have validated leadership and position.
   */
  add(subscription: Subscription): void {
    this.remove(subscription.id)
    const entry = new SubscriptionState(subscription, this.#events)
    this.#entries.set(subscription.id, entry)
    subscription.partition.watchers.add(entry)
    this.#offsetsMoved(entry, true)
    this.#readSoon(entry)
  }

  remove(id: number): void {
    const entry = this.#entries.get(id)
    if (entry !== undefined) this.#forget(entry)
  }

  /** Closes a subscription, and sends the error `code` to its reader. */
  end(id: number, code: number): void {
    const entry = this.#entries.get(id)
    if (entry !== undefined) this.#end(entry, code)
  }

  /** Resumes sending after the budget has increased for the subscription `id`, or for all subscriptions. */
  replenished(id?: number): void {
    if (id === undefined) {
      this.#mustRequeue = true
      return this.#schedule()
    }
    const entry = this.#entries.get(id)
    if (entry !== undefined) this.#readSoon(entry)
  }

  /** Moves the subscriptions that have records to send to the front of the queue, least recently served first. */
  #requeueLagging(): void {
    this.#mustRequeue = false
    const queued = [...this.#ready]
    this.#ready.clear()
    for (const entry of this.#entries.values()) {
      const { offset, partition } = entry.subscription
      if (offset < this.#policy.bound(partition)) this.#readSoon(entry)
    }
    for (const entry of queued) this.#ready.add(entry)
  }

  drained(): void {
    this.#blocked = false
    if (this.#hasWork) this.#schedule()
  }

  close(): void {
    this.#closed = true
    this.#queuedMemory?.release()
    if (this.#throttle !== undefined) this.#boundary.cancel(this.#throttle)
    if (this.#busyTimer !== undefined) this.#boundary.cancel(this.#busyTimer)
    for (const entry of [...this.#entries.values()]) this.#forget(entry)
  }

  #forget(entry: SubscriptionState<Subscription>): void {
    entry.ended = true
    entry.subscription.partition.watchers.remove(entry)
    this.#ready.delete(entry)
    this.#awaitingDisk.delete(entry)
    this.#movedOffsets.delete(entry)
    if (this.#entries.get(entry.subscription.id) === entry) this.#entries.delete(entry.subscription.id)
  }

  #end(entry: SubscriptionState<Subscription>, code: number): void {
    if (!entry.ended) this.#emit([this.#lastPush(entry, code)])
  }

  #readSoon(entry: SubscriptionState<Subscription>): void {
    if (entry.reading || entry.downloading || entry.ended || this.#awaitingDisk.has(entry)) return
    this.#ready.add(entry)
    this.#schedule()
  }

  get #canStartRead(): boolean {
    return this.#readsInProgress < CONCURRENT_READS_MAX
  }

  get #hasWork(): boolean {
    return this.#mustRequeue || this.#ready.size > 0 || (this.#awaitingDisk.size > 0 && this.#canStartRead)
  }

  get #quotaBytesMax(): number {
    return this.#policy.quota?.bytesMax() ?? Infinity
  }

  get #mustAwaitRead(): boolean {
    if (this.#queuedMemory?.isWaiting === true) return true
    return this.#readsInProgress > 0 && (this.#policy.decode !== undefined || this.#quotaBytesMax < Infinity)
  }

  /**
   * Pauses the stream and returns true if the reader is over its quota. Subscriptions keep their queue positions during
   * the pause, so none is starved.
   */
  #throttleIfAboveQuota(): boolean {
    const pauseMs = this.#policy.quota?.pauseMs() ?? 0
    if (pauseMs === 0) return false
    this.#throttle ??= this.#boundary.after(pauseMs, () => {
      this.#throttle = undefined
      this.#schedule()
    })
    return true
  }

  #schedule(): void {
    if (this.#scheduled || this.#blocked || this.#closed || this.#throttle !== undefined || this.#mustAwaitRead) return
    this.#scheduled = true
    this.#boundary.soon(() => {
      this.#scheduled = false
      this.#pump()
    })
  }

  #offsetsMoved(entry: SubscriptionState<Subscription>, isUrgent: boolean): void {
    const { highWatermarkDelayMs } = this.#policy
    if (highWatermarkDelayMs !== undefined) {
      this.#movedOffsets.add(entry)
      this.#hasUrgentOffsets ||= isUrgent
      if (!this.#offsetsScheduled && (isUrgent || this.#busyTimer === undefined)) {
        this.#scheduleOffsets(highWatermarkDelayMs)
      }
    }
    if (!this.#policy.followsAppends) this.#readSoon(entry)
  }

  /** True if the unsent offsets may wait for `busyHighWatermarkDelayMs`. */
  get #canPostponeOffsets(): boolean {
    return (
      this.#policy.busyHighWatermarkDelayMs !== undefined &&
      !this.#hasUrgentOffsets &&
      (this.#busyTimer !== undefined || this.#movedOffsets.size > BUSY_SUBSCRIPTIONS)
    )
  }

  #scheduleOffsets(delayMs: number): void {
    this.#offsetsScheduled = true
    this.#boundary.after(delayMs, () => {
      this.#offsetsScheduled = false
      if (!this.#canPostponeOffsets) return this.#pushOffsets()
      this.#busyTimer ??= this.#boundary.after(this.#policy.busyHighWatermarkDelayMs!, () => {
        this.#busyTimer = undefined
        this.#pushOffsets()
      })
    })
  }

  #pushOffsets(): void {
    const pushes: Push[] = []
    this.#addOffsetPushes(pushes)
    if (pushes.length > 0) this.#emit(pushes)
  }

  /** Adds a `Push` without records for each subscription whose high watermark or log start offset has changed. */
  #addOffsetPushes(pushes: Push[]): void {
    for (const { subscription } of this.#movedOffsets) {
      const { highWatermark, logStartOffset } = subscription.partition.log
      if (highWatermark === subscription.sentHighWatermark && logStartOffset === subscription.sentLogStart) continue
      pushes.push({
        subscription,
        code: 0,
        from: subscription.offset,
        bytes: NO_BYTES,
        decoded: undefined,
        aborted: undefined
      })
    }
    this.#movedOffsets.clear()
    this.#hasUrgentOffsets = false
  }

  #pump(): void {
    if (this.#blocked || this.#closed) return
    if (this.#mustRequeue) this.#requeueLagging()
    const pushes = this.#readMessage()
    if (pushes.length > 0) {
      // Add pending offset updates to this message, to avoid sending a separate message for them.
      if (this.#movedOffsets.size > 0 && !this.#canPostponeOffsets) this.#addOffsetPushes(pushes)
      this.#emit(pushes)
    }
    if (this.#hasWork) this.#schedule()
  }

  #readMessage(): Push[] {
    const pushes: Push[] = []
    let messageBytes = 0
    // A subscription that has more to send rejoins `#ready` during the loop, and must wait for the next message.
    let readyLeft = this.#ready.size
    let readsLeft = READS_PER_MESSAGE
    for (const queue of [this.#awaitingDisk, this.#ready]) {
      for (const entry of queue) {
        if (queue === this.#ready ? readyLeft-- === 0 : !this.#canStartRead) break
        if (readsLeft-- === 0 || this.#mustAwaitRead || this.#throttleIfAboveQuota()) return pushes
        queue.delete(entry)
        const push = this.#read(entry)
        if (push === undefined) continue
        pushes.push(push)
        // Every update carries both offsets.
        this.#movedOffsets.delete(entry)
        messageBytes += push.bytes.length
        if (messageBytes >= MESSAGE_BYTES_MAX || (push.decoded !== undefined && hasCompressed(push.bytes)))
          return pushes
      }
    }
    return pushes
  }

  #read(entry: SubscriptionState<Subscription>): Push | undefined {
    const { subscription } = entry
    const { partition } = subscription
    const lost = partition.checkLeader(subscription.leaderEpoch)
    if (lost !== 0) return this.#lastPush(entry, lost)
    // A follower restarts at the local log start instead of copying from the bucket.
    const start = this.#policy.followsAppends ? partition.log.localLogStartOffset : partition.log.logStartOffset
    if (subscription.offset < start) return this.#lastPush(entry, ErrorCode.OFFSET_OUT_OF_RANGE)
    const endOffset = this.#policy.bound(partition)
    if (subscription.offset >= endOffset) return undefined
    const budget = this.#policy.budget(subscription)
    if (budget <= 0) return undefined
    const memory = this.#queuedMemory ?? (this.#policy.memory && new ReadMemory(this.#policy.memory))
    this.#queuedMemory = undefined
    try {
      return this.#readBatches(entry, endOffset, Math.min(budget, memory?.bytesMax ?? Infinity), memory)
    } finally {
      if (!entry.reading) this.#settleMemory(memory)
    }
  }

  /** Releases the memory of a finished read. If the read was denied, it is repeated when memory is available. */
  #settleMemory(memory: ReadMemory | undefined): void {
    if (memory?.isDenied !== true || this.#queuedMemory !== undefined || this.#closed) return memory?.release()
    this.#queuedMemory = memory
    memory.queue(() => {
      this.#boundary.soon(() => {
        this.#mustRequeue = true
        this.#pump()
        if (this.#queuedMemory !== memory || memory.isWaiting) return
        // The stream could not use its turn, for example because it is blocked.
        this.#queuedMemory = undefined
        memory.release()
      })
    })
  }

  #readBatches(
    entry: SubscriptionState<Subscription>,
    endOffset: number,
    budget: number,
    memory: ReadMemory | undefined
  ): Push | undefined {
    const { subscription } = entry
    const { partition } = subscription
    const read = this.#withDecoded(
      entry,
      partition.log.read({
        offset: subscription.offset,
        endOffset,
        maxBytes: Math.min(budget, READ_BYTES_MAX, this.#quotaBytesMax),
        atLeastOneBatch: true,
        borrows: true,
        admit: memory?.admit,
        onlyIfImmediate: !this.#canStartRead,
        onDownload: partition.log.tier.head && ((download) => this.#awaitDownload(entry, download))
      })
    )
    if (!(read instanceof Promise)) {
      if (read.bytes.length === 0 && !this.#canStartRead && !entry.downloading) this.#awaitingDisk.add(entry)
      return this.#pushOf(entry, read)
    }
    entry.reading = true
    const { generation } = partition.log.producers.aborted
    this.#readsInProgress++
    this.#boundary.spawn(
      read.then(
        (result) => {
          this.#readEnded(entry, memory)
          if (entry.ended || this.#closed) return
          if (partition.log.producers.aborted.generation !== generation) return this.#readSoon(entry)
          // Another stream may have used the quota during the read, and another partition the budget. A small read is
          // cheap to repeat, now that it is cached.
          const { length } = result.bytes
          const isOverBudget = length <= READ_NOW_BYTES && this.#policy.budget(subscription) < Math.min(budget, length)
          if (this.#throttleIfAboveQuota() || isOverBudget) {
            releaseBuffer(result.bytes)
            return this.#readSoon(entry)
          }
          const push = this.#pushOf(entry, result)
          if (push !== undefined) this.#emit([push])
          // Retention deleted the records during the read. The next attempt reports that, or reads the bucket.
          else if (subscription.offset < partition.log.localLogStartOffset) this.#readSoon(entry)
        },
        (error: unknown) => {
          this.#readEnded(entry, memory)
          const fault = readFault(partition.topic, partition.index, error)
          if (fault === undefined) throw error
          if (!entry.ended) this.#emit([{ ...this.#lastPush(entry, fault.code), fault }])
        }
      )
    )
    return undefined
  }

  #awaitDownload(entry: SubscriptionState<Subscription>, download: Promise<void>): void {
    entry.downloading = true
    this.#boundary.spawn(
      download.then(() => {
        entry.downloading = false
        this.#readSoon(entry)
      })
    )
  }

  #withDecoded(
    entry: SubscriptionState<Subscription>,
    read: BatchRead | Promise<BatchRead>
  ): BatchRead | Promise<BatchRead> {
    const { decode } = this.#policy
    if (decode === undefined) return read
    if (read instanceof Promise) return read.then((result) => this.#withDecoded(entry, result))
    if (entry.ended || read.bytes.length === 0) return read
    const decoded = decode(entry.subscription, read)
    return decoded instanceof Promise ? decoded.then((later) => ({ ...read, decoded: later })) : { ...read, decoded }
  }

  #readEnded(entry: SubscriptionState<Subscription>, memory: ReadMemory | undefined): void {
    this.#settleMemory(memory)
    entry.reading = false
    this.#readsInProgress--
    if (this.#hasWork) this.#schedule()
  }

  #pushOf(entry: SubscriptionState<Subscription>, read: BatchRead): Push | undefined {
    const { subscription } = entry
    if (read.bytes.length === 0) return undefined
    const from = subscription.offset
    subscription.offset = read.nextOffset
    if (this.#entries.delete(subscription.id)) this.#entries.set(subscription.id, entry)
    this.#policy.spent(subscription, read.bytes.length)
    if (subscription.offset < this.#policy.bound(subscription.partition)) this.#readSoon(entry)
    return { subscription, code: 0, from, bytes: read.bytes, decoded: read.decoded, aborted: read.aborted }
  }

  /** Closes the subscription, and returns the final push that carries the error code to the reader. */
  #lastPush(entry: SubscriptionState<Subscription>, code: number): Push {
    this.#forget(entry)
    return { subscription: entry.subscription, code, from: entry.subscription.offset, bytes: NO_BYTES }
  }

  #emit(pushes: readonly Push[]): void {
    if (this.#closed) return
    for (const { subscription } of pushes) {
      subscription.sentHighWatermark = subscription.partition.log.highWatermark
      subscription.sentLogStart = subscription.partition.log.logStartOffset
    }
    const whenSent = () => {
      for (const { bytes } of pushes) releaseBuffer(bytes)
    }
    if (!this.#policy.emit(pushes, whenSent)) this.#blocked = true
  }
}
