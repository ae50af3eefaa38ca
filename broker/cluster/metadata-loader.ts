// Builds this broker's metadata image from the active controller's feed, and publishes each change to the subsystems in
// a fixed order, one at a time. Refuses gaps, and controllers of an older epoch.

import { SerialQueue } from '../../src/base/async.ts'
import { decodeRecord } from '../../src/metadata/codec.ts'
import { MetadataDelta } from '../../src/metadata/delta.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../../src/metadata/image.ts'
import type { Clock, Logger } from '../../src/ports.ts'
import type { WatchResponse } from '../../src/rpc/messages.ts'

/** Resolves when the subsystem acts on the new image; the next change waits for it. */
export type Publish = (delta: MetadataDelta, previous: MetadataImage, next: MetadataImage) => Promise<void>

export class MetadataLoader {
  readonly #logger: Logger
  readonly #clock: Clock
  readonly #queue = new SerialQueue()
  readonly #subscribers: Publish[] = []
  #image: MetadataImage = EMPTY_IMAGE
  #receivedOffset = -1
  #publishedOffset = -1
  /** When the latest publication began, on the monotonic clock. */
  #publishStartMs = 0
  #controllerEpoch = -1
  #controllerId = -1
  /** The records of a batch whose last part is still to come. */
  #incomplete: { readonly toOffset: number; readonly records: Uint8Array[] } | undefined

  constructor(logger: Logger, clock: Clock) {
    this.#clock = clock
    this.#logger = logger
  }

  /** The newest image that is published, or just being published. */
  get image(): MetadataImage {
    return this.#image
  }
  /** Last metadata offset that every subsystem acts on; -1 before the first image. */
  get publishedOffset(): number {
    return this.#publishedOffset
  }
  get receivedOffset(): number {
    return this.#receivedOffset
  }
  /** How long the subsystems have been applying the current change; 0 when they are done. */
  get publishingMs(): number {
    return this.#image.offset > this.#publishedOffset ? this.#clock.monotonicMs() - this.#publishStartMs : 0
  }
  get controllerId(): number {
    return this.#controllerId
  }

  /** Called in the order given here. */
  subscribe(publish: Publish): void {
    this.#subscribers.push(publish)
  }

  /**
   * Accepts one message of the feed. False after a gap, or from a controller of an older epoch: the caller must open
   * the feed again at `receivedOffset`.
   */
  accept(message: WatchResponse): boolean {
    if (message.controllerEpoch < this.#controllerEpoch) return false
    this.#controllerEpoch = message.controllerEpoch
    this.#controllerId = message.controllerId
    if (message.toOffset <= this.#receivedOffset && !message.image) return true
    if (!message.image && message.fromOffset !== this.#receivedOffset) {
      this.#logger.warn('gap in the metadata feed: asks again', {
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
      void this.#queue.run(() => this.#publish({ ...part, records: batch.records }))
    }
    return true
  }

  async #publish(message: WatchResponse): Promise<void> {
    this.#publishStartMs = this.#clock.monotonicMs()
    const previous = this.#image
    const delta = new MetadataDelta(message.image ? EMPTY_IMAGE : previous)
    for (const record of message.records) delta.replay(decodeRecord(record))
    this.#image = delta.apply(message.toOffset)
    const shown = message.image ? MetadataDelta.between(previous, this.#image) : delta
    for (const publish of this.#subscribers) await publish(shown, previous, this.#image)
    this.#publishedOffset = message.toOffset
  }

  /** Resolves when everything accepted so far is published. */
  idle(): Promise<void> {
    return this.#queue.idle()
  }
}
