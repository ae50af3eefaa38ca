// The dead jobs of one share partition whose letters have been written. The index decides which jobs are dead and where
// their copies are, so a letter that a client has written cannot bring back an accepted job.
//
// Letters that were written to a named topic before the cluster had pages, or while the index was full, are only counted.
// A redrive finds them by reading that topic. Without a named topic, a full index spills its oldest entries.
//
// Jobs must not be sent back during an acquisition, which would skip those that it has not found in the log.

import { assert } from '../../../../src/lib/base/assert.ts'
import { sleep, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { NodeClock, LogFields, Metrics } from '../../../../src/lib/ports.ts'
import { PageKind } from '../../../group/share/delivery-state.ts'
import { redrivenCounts } from '../../../group/share/held-letters.ts'
import type { JobTopicMarker } from '../hold/job-topic-marker.ts'
import { kill } from '../record-runs.ts'
import type { RecordStates } from '../record-states.ts'
import { isKey } from '../schedule/active-keys.ts'
import { NO_HISTORY, Wait } from '../schedule/parked-page.ts'
import type { Schedule } from '../schedule/schedule.ts'
import type { IndexEntry, OffsetRange, Redriven } from '../share-types.ts'
import type { StateWriter } from '../state-writer.ts'
import { BlockedKeys } from './blocked-keys.ts'
import {
  DUE_NOW,
  MORE_TO_READ,
  readDueTimes,
  toFault,
  withoutDelays,
  type DeadJob,
  type DueTimes,
  type DueTimeSource
} from './due-times.ts'
import { isIn, LetterIndex } from './letter-index.ts'
import { UNAVAILABLE, type LetterSource, type LetterTopics, type StoredLetter } from './letter-topics.ts'
import { RedriveSteps } from './redrive-steps.ts'
import { CHUNK_ENTRIES, FIRST_CHUNK_PAGE, SpilledIndex, type OpenChunk } from './spilled-index.ts'

export interface DeadJobsDependencies {
  readonly clock: NodeClock
  readonly letters: LetterTopics
  readonly metrics: Metrics
  readonly jobTopics: JobTopicMarker
}

export interface DeadJobsOwner extends DueTimeSource {
  readonly boundary: ErrorBoundary
  readonly writer: StateWriter
  /** Undefined while the share partition is loading, and once it is closed. */
  states(): RecordStates<unknown> | undefined
  schedule(): Schedule<unknown>
  canStoreRedriveSteps(): boolean
  /** Stores the state, and notifies the consumers. */
  onChanged(): void
  warn(message: string, fields: LogFields): void
}

const MIB = 1024 * 1024
/** The limits for the indexes. One MiB holds about 60,000 jobs. */
const PARTITION_BYTES_MAX = 17 * MIB
const BROKER_BYTES_MAX = 64 * MIB
/** A partition may use this much even if others have used up the broker's limit. */
const PARTITION_BYTES_MIN = 16 * 1024
/** A spilled job still takes up to a few bytes. At this total, further dead jobs stay pending. */
const SPILLING_BYTES_MAX = 2 * BROKER_BYTES_MAX
/** How long a redriven job whose copy cannot be read may hold up its partition. It covers a failover. */
const COPY_WAIT_MS = 10_000
const STEP_JOBS = 1_000
const NO_MEMORY = fault(
  'POLICY_VIOLATION',
  `the indexes of dead jobs on this broker have reached their limit of ${SPILLING_BYTES_MAX} bytes`,
  'redrive them, or set errors.deadletterqueue.topic.name'
)

export class DeadJobs {
  readonly #deps: DeadJobsDependencies
  readonly #owner: DeadJobsOwner
  readonly #dead: LetterIndex
  readonly #spilled: SpilledIndex
  /** A subset of `#dead`, whose jobs neither expire nor spill. */
  readonly #blocking: BlockedKeys
  /** The jobs that were sent back, or that release 0.4 copied before compaction. They hold their letters until they finish. */
  readonly redriven: LetterIndex
  readonly redriveSteps: RedriveSteps
  /** Maps the last offset of a range to its first one, for ranges that are known to contain only redriven jobs. */
  readonly #redrivenRanges = new Map<number, number>()
  #unindexed = 0
  #reportedBytes = 0
  #isAwaitingCopy = false

  constructor(deps: DeadJobsDependencies, owner: DeadJobsOwner) {
    const { pages } = owner.writer
    const marker = (kind: PageKind) => (page: number) => pages.markChanged(kind, page)
    const register = (
      kind: PageKind,
      partOf: (page: number) => LetterIndex | SpilledIndex,
      counts: () => readonly number[]
    ) =>
      pages.register(kind, {
        loadPage: (page, bytes) => partOf(page).loadPage(page, bytes),
        encodePage: (page) => partOf(page).encodePage(page),
        totals: () => ({ unfinished: 0, firstOffset: -1, counts: counts() })
      })
    this.#deps = deps
    this.#owner = owner
    this.#dead = new LetterIndex(marker(PageKind.dead))
    this.#spilled = new SpilledIndex(deps.letters, owner, marker(PageKind.dead))
    this.redriven = new LetterIndex(marker(PageKind.redriven))
    this.#blocking = new BlockedKeys({
      logStartOffset: () => owner.logStartOffset(),
      onPageChanged: marker(PageKind.blockedKeys),
      onKeyChanged: (keyHash) => owner.schedule().parking.updateKey(keyHash)
    })
    this.redriveSteps = new RedriveSteps((page) => {
      if (owner.canStoreRedriveSteps()) pages.markChanged(PageKind.redriveSteps, page)
    })
    pages.register(PageKind.redriveSteps, this.redriveSteps)
    pages.register(PageKind.blockedKeys, this.#blocking)
    register(
      PageKind.dead,
      (page) => (page < FIRST_CHUNK_PAGE ? this.#dead : this.#spilled),
      () => [this.indexed]
    )
    register(
      PageKind.redriven,
      () => this.redriven,
      () => redrivenCounts(this.redriven.size, this.redriven.lowestCopies)
    )
  }

  get indexed(): number {
    return this.#dead.size + this.#spilled.size
  }

  /** True if some dead jobs are only counted or have been spilled, so that `has` does not find them. */
  get hasUnlisted(): boolean {
    return this.#unindexed + this.#spilled.size > 0
  }

  get isEmpty(): boolean {
    return this.indexed === 0
  }

  /** True if one of the first redriven jobs is ready, or has died again and needs a new letter. */
  get hasActiveRedrive(): boolean {
    const { jobs } = this.#owner.schedule()
    return this.redriven.offsetsFrom(0, STEP_JOBS).some((offset) => {
      const state = jobs.find(offset)?.state
      return state === 'ready' || state === 'dead'
    })
  }

  /** Call this as soon as the state is loaded. */
  start(states: RecordStates<unknown>): void {
    this.#unindexed = Math.max(states.deadLetters - this.indexed, 0)
    // After a reset or an unclean election, these offsets are delivered again.
    const from = Math.max(states.endOffset, this.#owner.logStartOffset())
    const records = this.#dead.deleteFrom(from)
    this.#spilled.deleteFrom(from)
    this.#blocking.deleteFrom(from)
    this.#owner.schedule().parking.deadKeys = this.#blocking
    this.redriven.deleteFrom(states.endOffset)
    if (records > 0) this.#owner.warn('the position of a queue was moved back before some dead jobs', { records })
    this.#recount()
  }

  close(): void {
    this.#reportMemory(0)
  }

  get isFull(): boolean {
    const own = this.#dead.bytes
    const all = this.#deps.letters.indexMemory.bytes
    return own >= PARTITION_BYTES_MAX || (own >= PARTITION_BYTES_MIN && all >= BROKER_BYTES_MAX)
  }

  /** Set while there is no memory even for a spilled job, or for one that blocks its key. */
  get memoryFault(): Fault | undefined {
    const isExhausted = this.#deps.letters.indexMemory.bytes >= SPILLING_BYTES_MAX
    return isExhausted && this.#spilled.bytes + this.#blocking.bytes >= PARTITION_BYTES_MIN ? NO_MEMORY : undefined
  }

  /** Moves the oldest entries out of memory, unless one of them changes meanwhile. */
  async spill(nowMs: number): Promise<Fault | undefined> {
    if (this.memoryFault !== undefined) return this.memoryFault
    const entries = this.#dead.oldest(CHUNK_ENTRIES)
    const addChunk = await this.#spilled.write(entries, nowMs).catch(toFault)
    if (typeof addChunk !== 'function') return addChunk
    if (!entries.every(({ offset }) => this.has(offset))) return undefined
    addChunk()
    for (const { offset } of entries) this.#remove(offset)
    this.#commit()
    return undefined
  }

  /** Makes unfinished jobs dead. They must not be running. */
  add(entries: readonly IndexEntry[], isIndexed: boolean): void {
    const { jobs, parking } = this.#owner.schedule()
    const { parked, states } = parking
    for (const { offset } of isIndexed && this.#owner.settings().blocksKeyOnDead ? entries : []) {
      const { keyHash } = states.runAt(offset) ?? parked.select(offset, 1)[0]!
      if (isKey(keyHash)) this.#blocking.add(offset, keyHash)
    }
    states.finishDead(entries.map(({ offset }) => ({ first: offset, last: offset })))
    for (const entry of entries) {
      if (this.#isUnfinished(entry.offset)) jobs.cancel(entry.offset)
      // A blocking job must not expire, and one that was redriven before may have no record left.
      if (this.#blocking.has(entry.offset) && this.redriven.has(entry.offset)) this.redriven.add(entry)
      else this.redriven.delete(entry.offset)
      if (isIndexed) this.#dead.add(entry)
      else this.#unindexed++
    }
    this.#commit()
  }

  has(offset: number): boolean {
    return this.#dead.has(offset)
  }

  /** Returns the lowest offsets of dead jobs from `from` on, in ascending order. */
  offsetsFrom(from: number, limit: number): readonly number[] {
    return this.#dead.offsetsFrom(from, limit)
  }

  /** Returns the parts of a range of unfinished records that were not redriven, and so depend on the log. */
  readonly withoutRedriven = ({ first, last }: OffsetRange): readonly OffsetRange[] => {
    if (this.redriven.size === 0) return [{ first, last }]
    if ((this.#redrivenRanges.get(last) ?? Infinity) <= first) return []
    const parts: { first: number; last: number }[] = []
    for (let offset = first; offset <= last; offset++) {
      if (this.redriven.has(offset)) continue
      if (parts.at(-1)?.last === offset - 1) parts.at(-1)!.last = offset
      else parts.push({ first: offset, last: offset })
    }
    if (parts.length === 0) this.#redrivenRanges.set(last, first)
    return parts
  }

  /** Reads the letter of a dead or redriven job, if it still exists. Rejects with a WeirError if it is unavailable. */
  async letterOf(offset: number): Promise<StoredLetter | undefined> {
    const entry = this.#dead.get(offset) ?? this.redriven.get(offset)
    return entry && this.#deps.letters.read(entry.letter, this.#owner, offset)
  }

  /** Reads the copy of a redriven job, like `letterOf`. A job whose copy stays unavailable becomes dead again. */
  async copyOf(offset: number): Promise<Uint8Array | undefined> {
    try {
      return (await this.letterOf(offset))?.batch
    } catch (error) {
      if (!this.#isAwaitingCopy) this.#owner.boundary.spawn(this.#awaitCopy(offset))
      throw error
    }
  }

  async #awaitCopy(offset: number): Promise<void> {
    this.#isAwaitingCopy = true
    await sleep(this.#owner.boundary, COPY_WAIT_MS)
    const entry = this.#owner.states() && this.redriven.get(offset)
    const error = entry && (await this.letterOf(offset).then(() => undefined, toFault))
    if (entry !== undefined && error !== undefined) {
      this.#owner.warn('redriven jobs are dead again, because their copies are unavailable', { error: error.message })
      await this.#undoRedrives(entry)
    }
    this.#isAwaitingCopy = false
  }

  /** Makes the jobs dead again that may need a copy from the same partition as `failed`, unless they are running. */
  async #undoRedrives(failed: IndexEntry): Promise<void> {
    const owner = this.#owner
    // Only a read shows which records compaction has removed.
    const end = failed.offset < owner.logStartOffset() ? owner.logStartOffset() : Infinity
    for (let from = 0; ; await yieldToEventLoop(owner.boundary)) {
      const states = owner.states()
      const offsets = this.redriven.offsetsFrom(from, STEP_JOBS).filter((one) => one < end)
      if (states === undefined || offsets.length === 0) return
      const entries = offsets
        .filter((offset) => this.#isUnfinished(offset) && states.lockedAt(offset) === undefined)
        .map((offset) => this.redriven.get(offset)!)
        .filter(({ letter }) => isIn(letter, failed.letter))
      this.add(entries, true)
      from = offsets.at(-1)! + 1
    }
  }

  /** Removes a job from the indexes. Its letter stays until retention deletes it. */
  cancel(offset: number): void {
    this.#remove(offset)
    this.redriven.delete(offset)
    this.#redrivenRanges.clear()
    this.#commit()
  }

  /** Drops a redriven job that has neither a record nor a copy. One that is running or has finished is not lost. */
  dropMissing(offset: number): void {
    const states = this.#owner.states()
    if (states === undefined) return
    if (this.has(offset) || (this.#isUnfinished(offset) && states.lockedAt(offset) === undefined)) {
      states.noteLost('letter-deleted', { first: offset, last: offset })
      this.#owner.schedule().jobs.cancel(offset)
      this.#deps.metrics.count('weir_queue_jobs_deleted_total', 1)
      this.#owner.warn('the only copy of a redriven job was deleted', { offset })
    }
    this.cancel(offset)
  }

  /** Does the reading that must precede `retry`. */
  async prepareRetry(offset: number): Promise<DueTimes> {
    const entry = this.#dead.get(offset)
    return withoutDelays(await this.readDueTimes(entry === undefined ? [] : [entry]))
  }

  /** Sends back one job, which must be dead, regardless of its due time. */
  retry(offset: number, due: DueTimes): Fault | undefined {
    const entry = this.#dead.get(offset)!
    if (!this.#isDeleted(entry, due)) return this.#redrive([entry], due).fault
    return fault(
      'OFFSET_OUT_OF_RANGE',
      `the record at offset ${offset} was deleted, and its dead letter has no copy`,
      this.#blocking.has(offset) ? 'cancel the job, so that the later jobs of its key can run' : undefined
    )
  }

  /** Does the reading that must precede `redriveOldest`. */
  async prepareRedrive(limit: number) {
    const expired = await this.expire()
    const chunk = await this.#spilled.openOldest()
    return { expired, chunk, due: await this.readDueTimes((chunk ?? this.#dead).oldest(limit)) }
  }

  async readDueTimes(jobs: readonly DeadJob[]): Promise<DueTimes> {
    const owner = this.#owner
    const { isDelayEnabled, isHoldEnabled } = owner.settings()
    // The settings are not final until the state is loaded.
    if (owner.states() === undefined) return { of: () => undefined, fault: MORE_TO_READ }
    if (!owner.writer.pages.isEnabled || !(isDelayEnabled || isHoldEnabled)) return DUE_NOW
    const due = await readDueTimes(this.#deps, owner, jobs)
    return isDelayEnabled ? due : withoutDelays(due)
  }

  /** Sends back the jobs that died first. Without an error, fewer than `limit` means that none is left. */
  redriveOldest(limit: number, chunk: OpenChunk | undefined, due: DueTimes): Redriven {
    const isSpilled = this.#spilled.size > 0
    const entries = (isSpilled ? chunk : this.#dead)?.oldest(limit) ?? []
    const done = this.#redrive(entries, due, isSpilled ? chunk : undefined)
    if (done.fault !== undefined || entries.length === limit) return done
    if (isSpilled) return { ...done, fault: MORE_TO_READ }
    return this.#owner.states()!.hasDead ? { ...done, fault: mustWait(this.#owner) } : done
  }

  /** Handles the entries up to the first one that has to wait. */
  #redrive(entries: readonly IndexEntry[], due: DueTimes, chunk?: OpenChunk): Redriven {
    const wanted = entries.filter((entry) => !this.#isDeleted(entry, due))
    const offline = wanted.find(
      ({ letter, offset }) => offset < this.#owner.logStartOffset() && this.#deps.letters.isOffline(letter)
    )
    const offsets = before(wanted, offline).map(({ offset }) => offset)
    const count = this.#requeue(offsets, due)
    const waiting = wanted[count]
    const handled = before(entries, wanted[count])
    const deleted = handled.filter((entry) => this.#isDeleted(entry, due))
    assert(handled.length === count + deleted.length, 'a redrive must requeue or report every job that it removes')
    for (const { offset } of deleted) this.#remove(offset)
    if (chunk !== undefined && handled.length > 0) {
      chunk.deleteThrough(handled.at(-1)!)
      for (const entry of wanted.slice(0, count)) this.redriven.add(entry)
    }
    this.reportExpired(deleted.length)
    this.#commit()
    const unread = waiting && due.of(waiting.offset) === undefined ? due.fault : undefined
    const error = waiting && (waiting === offline ? UNAVAILABLE : (unread ?? mustWait(this.#owner)))
    return { offsets: offsets.slice(0, count), deleted, fault: error }
  }

  /**
   * Sends back the jobs of letters that are not indexed, and returns how many of the ascending `offsets` it has handled.
   * `copies` are letters that can replace their records. `forgotten` further letters no longer count as dead.
   */
  redriveUnindexed(
    offsets: readonly number[],
    copies: readonly IndexEntry[],
    forgotten: number,
    due: DueTimes
  ): number {
    // The coordinator can learn of the feature level before this broker.
    if (copies.length > 0 && !this.#owner.writer.pages.isEnabled) return 0
    const { endOffset } = this.#owner.states()!
    const isCounted = offsets.map((one) => one < endOffset && !this.#isUnfinished(one) && !this.has(one))
    const count = this.#requeue(offsets, due)
    const requeued = new Set(offsets.filter((_offset, index) => index < count && isCounted[index]))
    for (const copy of copies) if (requeued.has(copy.offset)) this.redriven.add(copy)
    const left = Math.max(this.#unindexed - requeued.size, 0)
    this.#unindexed = Math.max(left - forgotten, 0)
    this.reportExpired(left - this.#unindexed)
    this.#commit()
    return count
  }

  /** Returns how many of the leading offsets it has handled. */
  #requeue(offsets: readonly number[], due: DueTimes): number {
    const { hasRoom, parking } = this.#owner.schedule()
    const nowMs = this.#deps.clock.wallMs()
    const end = offsets.findIndex(
      (offset) =>
        due.of(offset) === undefined || due.gone?.has(offset) === true || (due.of(offset)! > nowMs && !hasRoom)
    )
    const ranges = offsets.slice(0, end < 0 ? Infinity : end).map((offset) => ({ first: offset, last: offset }))
    // A stale letter can name a job that is running.
    const unfinished = new Set(offsets.filter((offset) => this.#isUnfinished(offset)))
    const count = parking.states.requeue(ranges, 0)
    for (const offset of offsets.slice(0, count)) {
      const entry = this.#dead.get(offset)
      const keyHash = this.#blocking.keyOf(offset)
      const dueMs = due.of(offset)! > nowMs ? due.of(offset)! : 0
      if (entry !== undefined) this.redriven.add(entry)
      this.#remove(offset)
      if (unfinished.has(offset) || (dueMs === 0 && keyHash === undefined)) continue
      const problem = due.problems?.get(offset)
      for (const run of parking.states.within({ first: offset, last: offset })) {
        if (problem !== undefined) {
          run.keyHash = keyHash
          kill(run, problem)
          continue
        }
        run.isFinished = true
        parking.park({ offset, wait: dueMs === 0 ? Wait.none : Wait.header, dueMs, keyHash, history: NO_HISTORY })
      }
    }
    parking.states.commit()
    return count
  }

  #remove(offset: number): void {
    this.#dead.delete(offset)
    this.#blocking.delete(offset)
  }

  #isUnfinished(offset: number): boolean {
    const states = this.#owner.states()!
    return states.runAt(offset) !== undefined || states.parked.has(offset)
  }

  #isDeleted({ hasCopy, offset }: IndexEntry, { gone }: DueTimes): boolean {
    return gone?.has(offset) === true || (!hasCopy && offset < this.#owner.logStartOffset())
  }

  /**
   * Removes the dead jobs whose letters have been deleted, and resolves with their number. Deleting letters from a named
   * topic is how its owner discards jobs. A job whose letter was internal stays for as long as its record does.
   */
  async expire(): Promise<number> {
    const { letters } = this.#deps
    const owner = this.#owner
    if (owner.states() === undefined) return 0
    let expired = 0
    await this.#spilled.refresh((records) => {
      expired += records
      this.#commit()
    })
    const starts = await Promise.all(
      this.#dead.partitions.map(async (id) => ({ ...id, offset: await letters.logStartOffset(id) }))
    )
    if (owner.states() === undefined) return 0
    for (const start of starts)
      expired += this.#dead.deleteLettersBefore(
        start,
        letters.isInternal(start) ? owner.logStartOffset() : Infinity,
        (offset) => this.#blocking.has(offset)
      )
    this.reportExpired(expired)
    if (expired > 0) this.#commit()
    return expired
  }

  /** Removes the redriven jobs that have finished, and releases the keys if the group no longer blocks them. */
  prune(): void {
    if (this.#blocking.size > 0 && !this.#owner.settings().blocksKeyOnDead) {
      this.#blocking.deleteFrom(0)
      this.#commit()
    }
    this.#redrivenRanges.clear()
    if (this.redriven.deleteFrom(0, (offset) => !this.#isUnfinished(offset) && !this.#blocking.has(offset)) > 0)
      this.#recount()
  }

  reportExpired(records: number): void {
    if (records === 0) return
    this.#deps.metrics.count('weir_queue_dead_jobs_expired_total', records)
    this.#owner.warn('dead jobs of a queue were deleted before they were redriven', { records })
  }

  #commit(): void {
    this.#recount()
    this.#owner.onChanged()
  }

  #recount(): void {
    const states = this.#owner.states()
    if (states === undefined) return
    // The job mark makes a topic keep the letters of redriven jobs, even after the group has switched to another
    // dead-letter topic.
    for (const letter of this.#owner.settings().isHoldEnabled ? this.redriven.lowestCopies : [])
      if (!this.#deps.letters.isInternal(letter)) this.#deps.jobTopics.markEventually(letter.topicId)
    states.deadLetters = this.#unindexed + this.indexed
    this.#reportMemory(this.#dead.bytes + this.#spilled.bytes + this.redriven.bytes + this.#blocking.bytes)
  }

  #reportMemory(bytes: number): void {
    this.#deps.letters.indexMemory.bytes += bytes - this.#reportedBytes
    this.#reportedBytes = bytes
  }
}

/** Returns all entries if `end` is undefined. */
function before(entries: readonly IndexEntry[], end: IndexEntry | undefined): readonly IndexEntry[] {
  return end === undefined ? entries : entries.slice(0, entries.indexOf(end))
}

export function mustWait({ partition, topic }: Pick<LetterSource, 'topic' | 'partition'>): Fault {
  return fault(
    'REQUEST_TIMED_OUT',
    `${topic}-${partition} has too many unfinished records, or is still writing dead letters`,
    'let the workers catch up, and then redrive again'
  )
}
