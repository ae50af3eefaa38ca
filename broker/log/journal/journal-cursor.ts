// Tracks the position up to which the active segment of a log is durable, and copies the bytes after it to the journal.

import type { LogState } from '../log-state.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import type { Segment } from '../segment/segment.ts'
import type { Journal } from './journal.ts'
import type { JournaledLog } from './live-entries.ts'

export interface JournalCursorDependencies {
  /** The name of the partition directory. */
  readonly name: string
  readonly log: JournaledLog
  readonly state: LogState
  readonly segments: SegmentList
  /** Called when the records before `offset` have become durable in the journal. */
  onJournaled(offset: number): void
}

export class JournalCursor {
  readonly #deps: JournalCursorDependencies
  /** The log is durable up to `#position` in this segment. If undefined, the next flush must sync the files. */
  #segment: Segment | undefined
  #position = 0
  /** The end of the entry that is being written. */
  #pendingSegment: Segment | undefined
  #pendingPosition = 0
  #pendingOffset = 0

  constructor(deps: JournalCursorDependencies) {
    this.#deps = deps
  }

  get name(): string {
    return this.#deps.name
  }
  /** The size of the entry that would make the whole log durable, or Infinity if the files must be synced instead. */
  get unflushedBytes(): number {
    const { segments, state } = this.#deps
    if (!state.isOpen) return 0
    return this.#segment === segments.active && !this.#segment.gaps.isDirty
      ? this.#segment.sizeBytes - this.#position
      : Infinity
  }

  /** Adds the unflushed bytes to the next frame. Returns false if a read error took the log offline. */
  addTo(journal: Journal): boolean {
    const { log, name, segments, state } = this.#deps
    const { baseOffset, file, nextOffset, sizeBytes } = segments.active
    try {
      journal.add(log, { name, baseOffset, file, position: this.#position, length: sizeBytes - this.#position })
    } catch (error) {
      state.fail(error)
      return false
    }
    this.#pendingSegment = segments.active
    this.#pendingPosition = sizeBytes
    this.#pendingOffset = nextOffset
    return true
  }

  /** Called when the frame of the last `addTo` is durable. */
  committed(): void {
    const segment = this.#pendingSegment
    this.#pendingSegment = undefined
    if (segment === undefined || !this.#deps.state.isOpen) return
    if (segment === this.#segment) this.#position = Math.max(this.#position, this.#pendingPosition)
    this.#deps.onJournaled(this.#pendingOffset)
  }

  /** Notes that the log's files are durable up to `position` in `segment`. */
  synced(segment: Segment, position: number): void {
    this.#position = segment === this.#segment ? Math.max(this.#position, position) : position
    this.#segment = segment
  }

  /** Forgets the position and the entry that is being written. Nothing is journaled until the files are synced. */
  reset(): void {
    this.#segment = undefined
    this.#pendingSegment = undefined
  }
}
