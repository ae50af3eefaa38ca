// Tracks which logs have live entries in the journal, and stores the journal's state file. An entry is live if a replay
// after a crash would apply it. Entries therefore stay live until the state file on disk says otherwise.

import { SerialQueue } from '../../../src/lib/base/async.ts'
import type { Disk, DiskError } from '../../../src/lib/ports.ts'
import { encodeJournalState, type JournalState } from '../../../src/lib/storage/journal-format.ts'
import { writeDuplicated } from '../directory/duplicated-file.ts'
import { stateFileNames } from './journal-state.ts'

/** The interface that the journal needs from a partition log. */
export interface JournaledLog {
  readonly isOpen: boolean
  /**
   * Syncs the segment files, and resolves with true if they hold everything that was appended before the call.
   * Otherwise the log no longer modifies its files when the promise resolves. Never rejects with DiskError.
   */
  syncSegments(): Promise<boolean>
}

/** A log that has live entries. */
export interface LiveLog {
  readonly name: string
  /** Undefined if an earlier process wrote the entries. */
  readonly log: JournaledLog | undefined
  /** The sequence number of the last frame with an entry of this log. */
  lastSequence: number
  /** The log's entries in frames before this sequence number are durable in its segment files. */
  syncedBefore: number
  /** The error of the last replay, if it failed. */
  error: DiskError | undefined
}

/** Returns true if the journal has the only durable copy of an entry of `live` in a frame before `sequence`. */
export function needsSync(live: LiveLog, sequence = Infinity): boolean {
  return live.syncedBefore <= live.lastSequence && live.syncedBefore < sequence
}

export interface StateLocation {
  readonly disk: Disk
  readonly dir: string
  /** Returns true from feature level 3 on. */
  isDuplicated(): boolean
}

export class LiveEntries {
  readonly #location: StateLocation
  readonly #logs = new Map<string, LiveLog>()
  readonly #fences: Map<string, number>
  /** Serializes the changes to the state file. */
  readonly #saving = new SerialQueue()
  #state: JournalState
  #isSaved: boolean
  #isRemoved = false

  /** `isSaved` is true if the state file already holds `state`. */
  constructor(location: StateLocation, state: JournalState, isSaved: boolean) {
    this.#location = location
    this.#fences = new Map(state.fences)
    this.#state = { ...state, fences: this.#fences }
    this.#isSaved = isSaved
  }

  /** The state that the next `save` writes. */
  get state(): JournalState {
    return this.#state
  }
  get logs(): ReadonlyMap<string, LiveLog> {
    return this.#logs
  }

  /** Notes that the frame `sequence` has an entry of a log. */
  add(name: string, log: JournaledLog | undefined, sequence: number): LiveLog {
    let live = this.#logs.get(name)
    if (live === undefined) {
      live = { name, log, lastSequence: sequence, syncedBefore: sequence, error: undefined }
      this.#logs.set(name, live)
    }
    // If all earlier entries are synced, the log must not hold up a checkpoint that began before this frame.
    if (!needsSync(live)) live.syncedBefore = sequence
    live.lastSequence = sequence
    return live
  }

  /** Makes the entries of a log obsolete that are durable in its segment files, once `save` has resolved. */
  fence({ name, syncedBefore }: LiveLog): void {
    if (syncedBefore <= (this.#fences.get(name) ?? 0)) return
    this.#fences.set(name, syncedBefore)
    this.#isSaved = false
  }

  /** Makes all frames before `firstSequence` obsolete, once `save` has resolved. */
  advance(firstSequence: number, firstFile: number): void {
    this.#state = { ...this.#state, firstSequence, firstFile }
    for (const [name, sequence] of this.#fences) if (sequence <= firstSequence) this.#fences.delete(name)
    this.#isSaved = false
  }

  /** Makes the next `save` write the state even if it is unchanged. */
  invalidate(): void {
    this.#isSaved = false
  }

  /** Resolves once all earlier changes are durable. Concurrent callers share a write. Rejects with DiskError. */
  save(): Promise<void> {
    return this.#saving.run(async () => {
      if (this.#isSaved || this.#isRemoved) return
      const saved = { ...this.#state, fences: new Map(this.#fences) }
      this.#isSaved = true
      try {
        await writeDuplicated(this.#location, stateFileNames(this.#location.isDuplicated()), encodeJournalState(saved))
      } catch (error) {
        this.#isSaved = false
        throw error
      }
      for (const { lastSequence, name } of this.#logs.values()) {
        if (lastSequence < Math.max(saved.firstSequence, saved.fences.get(name) ?? 0)) this.#logs.delete(name)
      }
    })
  }

  /** Makes all entries obsolete by deleting the state file, which needs no free disk space. Rejects with DiskError. */
  remove(): Promise<void> {
    return this.#saving.run(async () => {
      const { dir, disk } = this.#location
      for (const name of stateFileNames(this.#location.isDuplicated())) await disk.remove(`${dir}/${name}`)
      await disk.syncDir(dir)
      this.#isRemoved = true
      this.#logs.clear()
    })
  }
}
