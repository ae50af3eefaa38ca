// Builds this broker's metadata image from the active controller's feed. Changes are published to the subscribers one
// at a time, in a fixed order. A message is rejected if it has a stale controller epoch or would leave a gap.

import { SerialQueue, yieldToEventLoop } from '../../src/lib/base/async.ts'
import { Priority, type EventLoop } from '../../src/lib/base/scheduler.ts'
import { changesBetween, type MetadataChanges } from '../../src/lib/metadata/changes.ts'
import { decodeRecord } from '../../src/lib/metadata/codec.ts'
import { MetadataDelta } from '../../src/lib/metadata/delta.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Clock, Logger } from '../../src/lib/ports.ts'
import type { WatchResponse } from '../../src/lib/rpc/messages.ts'

/** Replaying this many records takes about 20 ms. A smaller change is published without yielding. */
const SLICE_RECORDS = 10_000

/**
 * Applies a metadata change. The next subscriber and the next change wait until the promise resolves. An error terminates
 * the broker, because no change is published twice. A subscriber that can do without one needs an error boundary.
 */
export type MetadataSubscriber = (delta: MetadataChanges, previous: MetadataImage, next: MetadataImage) => Promise<void>

export class MetadataLoader {
  readonly #logger: Logger
  readonly #clock: Clock
  readonly #loop: EventLoop
  readonly #queue = new SerialQueue()
  readonly #subscribers: MetadataSubscriber[] = []
  #image: MetadataImage = EMPTY_IMAGE
  #receivedOffset = -1
  #publishedOffset = -1
  /** The time at which the loader began to publish the latest change, on the monotonic clock. */
  #publishStartMs = 0
  #controllerEpoch = -1
  #controllerId = -1
  /** The records of a partially received metadata batch. */
  #incomplete: { readonly toOffset: number; readonly records: Uint8Array[] } | undefined

  constructor(logger: Logger, clock: Clock, loop: EventLoop) {
    this.#loop = loop
    this.#clock = clock
    this.#logger = logger
  }

  /** The latest image. The subscribers may still be applying it. */
  get image(): MetadataImage {
    return this.#image
  }
  /** The last metadata offset that all subscribers have applied, or -1 before the first image. */
  get publishedOffset(): number {
    return this.#publishedOffset
  }
  get receivedOffset(): number {
    return this.#receivedOffset
  }
  /** How long the subscribers have been applying the current change, or 0 if they are idle. */
  get publishingMs(): number {
    return this.#image.offset > this.#publishedOffset ? this.#clock.monotonicMs() - this.#publishStartMs : 0
  }
  get controllerEpoch(): number {
    return this.#controllerEpoch
  }
  get controllerId(): number {
    return this.#controllerId
  }

  /** Adds a subscriber. Subscribers are called in the order in which they were added. */
  subscribe(publish: MetadataSubscriber): void {
    this.#subscribers.push(publish)
  }

  /**
   * Processes one message from the feed. Returns false if there is a gap or the controller epoch is stale. The caller
   * must then reopen the feed at `receivedOffset`.
   */
  accept(message: WatchResponse): boolean {
    if (message.controllerEpoch < this.#controllerEpoch) return false
    this.#controllerEpoch = message.controllerEpoch
    this.#controllerId = message.controllerId
    if (message.toOffset <= this.#receivedOffset && !message.image) return true
    if (!message.image && message.fromOffset !== this.#receivedOffset) {
      this.#logger.warn('gap in the metadata feed, reconnecting', {
        fromOffset: message.fromOffset,
        receivedOffset: this.#receivedOffset
      })
      return false
    }
    if (message.image && message.toOffset < this.#receivedOffset) return true
    return this.#acceptPart(message)
  }

  #acceptPart(part: WatchResponse): boolean {
    const { recordsBefore, toOffset } = part
    const batch = recordsBefore === 0 ? { toOffset, records: [] } : this.#incomplete
    this.#incomplete = undefined
    if (batch?.toOffset !== toOffset || batch.records.length !== recordsBefore) {
      this.#logger.warn('part of a metadata batch is missing, requesting it again', { toOffset, recordsBefore })
      return false
    }
    for (const record of part.records) batch.records.push(record)
    if (part.hasMore) {
      this.#incomplete = batch
    } else {
      this.#receivedOffset = toOffset
      this.#queue.start(() => this.#publish({ ...part, records: batch.records }))
    }
    return true
  }

  async #publish(message: WatchResponse): Promise<void> {
    this.#publishStartMs = this.#clock.monotonicMs()
    const previous = this.#image
    const delta = new MetadataDelta(message.image ? EMPTY_IMAGE : previous)
    let replayed = 0
    for (const record of message.records) {
      delta.replay(decodeRecord(record))
      if (++replayed % SLICE_RECORDS === 0) await yieldToEventLoop(this.#loop, Priority.node)
    }
    this.#image = delta.apply(message.toOffset)
    const change = message.image ? changesBetween(previous, this.#image) : delta
    for (const publish of this.#subscribers) await publish(change, previous, this.#image)
    this.#publishedOffset = message.toOffset
  }

  /** Resolves once all accepted changes have been published. */
  idle(): Promise<void> {
    return this.#queue.idle()
  }
}
