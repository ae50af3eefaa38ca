// Writes the dead letters of a share partition. A record is reported as done only after all in-sync replicas have stored
// its letter, so a letter may be written twice but is never lost.
//
// A copy that the group's dead-letter topic must not or cannot have goes to the internal topic, and the group's topic
// gets a letter without it.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { ErrorCode, fault, WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { NodeClock, Timers } from '../../../../src/lib/ports.ts'
import { baseOffset, batchBytes, isControl, lastOffset } from '../../../../src/lib/records/batch.ts'
import { RecordWalker, unlessUnreadable } from '../../../../src/lib/records/record.ts'
import type { FetchOutcome } from '../../../replica/fetch/partition-read.ts'
import { isKnownJob } from '../record-runs.ts'
import type { DeadRange } from '../record-states.ts'
import type { IndexEntry } from '../share-types.ts'
import { contentBytes, contentOf, NO_CONTENT, type ContentState } from './letter-format.ts'
import { LetterSender, type DeadOffset, type Letter } from './letter-sender.ts'
import type { LetterSource, LetterTarget, LetterTopics } from './letter-topics.ts'

export interface DeadLetterDependencies {
  readonly clock: NodeClock
  readonly timers: Timers
  readonly letters: LetterTopics
}

export interface DeadLetterSource extends LetterSource {
  /** Reads the batch that contains `offset`, or the next one. Returns undefined once the share partition is closed. */
  read(offset: number): Promise<FetchOutcome | undefined>
}

export interface DeadLetterTask {
  /** Empty for the internal topic. */
  readonly deadLetterTopic: string
  /** If false, a dead letter has only the headers that describe the failure. */
  readonly copiesRecords: boolean
  /** True if the letters are added to the index, without which nothing can be found in the internal topic. */
  readonly isIndexed: boolean
  /** See `LetterTarget.canWait`. */
  readonly canWait: boolean
  onWritten(entries: readonly IndexEntry[]): void
  /** Called with offsets whose records compaction has removed, perhaps before any delivery. They get no letter. */
  onGaps(offsets: readonly number[]): void
  /** Called for a job whose letter will have no copy, because its record is gone. */
  onMissing(offset: number): void
  onRestricted(): void
}

/** At the end of an upgrade, any number of records can be waiting. */
const PASS_RECORDS = 20_000
const BATCH_BYTES = 256 * 1024
/** The approximate size of the headers that a letter adds, without its message. */
const HEADERS_BYTES = 400
/** Letters are views of their source batches, and keep them in memory. They are sent once those reach this size. */
const SOURCE_BYTES_MAX = 4 * 1024 * 1024
/** A compressed batch can have millions of records. */
const RECORDS_PER_TICK = 20_000
const DELETED = { content: NO_CONTENT, state: 'deleted', timestamp: -1 } as const
const UNREADABLE = { ...DELETED, state: 'unreadable' } as const

/** One pass over the dead records. */
export class DeadLetterWriter {
  readonly #deps: DeadLetterDependencies
  readonly #source: DeadLetterSource
  readonly #task: DeadLetterTask
  readonly #sender: LetterSender
  #letters: Letter[] = []
  #bytes = 0
  #sourceBytes = 0
  #recordsWalked = 0
  /** The error of a record that has to wait because of its size. It does not hold up the others. */
  #oversized: Fault | undefined

  constructor(deps: DeadLetterDependencies, source: DeadLetterSource, task: DeadLetterTask) {
    this.#source = source
    this.#deps = deps
    this.#task = task
    this.#sender = new LetterSender(deps, source, task.isIndexed)
  }

  /** Resolves with an error if any of the first `PASS_RECORDS` records is not done. */
  async write(ranges: readonly DeadRange[]): Promise<Fault | undefined> {
    const dead: DeadOffset[] = []
    for (const { first, last, ...failure } of ranges)
      for (let offset = first; offset <= last && dead.length < PASS_RECORDS; offset++) dead.push({ ...failure, offset })
    try {
      this.#namedTarget()
      for (let index = 0; index < dead.length;) index = await this.#addBatch(dead, index)
      await this.#flush()
      return this.#oversized
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return error.fault()
    }
  }

  #namedTarget(): LetterTarget | undefined {
    const name = this.#task.deadLetterTopic
    return name === ''
      ? undefined
      : { ...this.#deps.letters.namedTarget(name, this.#source), canWait: this.#task.canWait }
  }

  /** Handles the dead offsets from index `from` to the end of one source batch, and returns the next index. */
  async #addBatch(dead: readonly DeadOffset[], from: number): Promise<number> {
    const outcome = await this.#source.read(dead[from]!.offset)
    const part = outcome?.parts[0]
    if (part === undefined) {
      if (outcome?.fault?.code !== ErrorCode.OFFSET_OUT_OF_RANGE || dead[from]!.offset >= outcome.logStartOffset) {
        throw new WeirError(outcome?.fault ?? fault('OFFSET_NOT_AVAILABLE', 'the record cannot be read yet', 'retry'))
      }
      // Retention has deleted the record, but its dead letter still shows that it failed.
      await this.#add({ ...dead[from]!, ...DELETED })
      return from + 1
    }
    const batch = Buffer.from(part.subarray(0, batchBytes(part)))
    let index = from
    while ((dead[index]?.offset ?? Infinity) <= lastOffset(batch)) index++
    const wanted = new Map(dead.slice(from, index).map((one) => [one.offset, one]))
    const isWanted = !isControl(batch) && dead[index - 1]!.offset >= baseOffset(batch)
    const plain = isWanted ? await unlessUnreadable(batch, this.#deps.letters.recompress(batch, 'none')) : undefined
    const walker = plain && new RecordWalker(plain, 0)
    while (wanted.size > 0 && walker?.next() === true) {
      if (++this.#recordsWalked % RECORDS_PER_TICK === 0) await yieldToEventLoop(this.#deps.timers)
      const one = wanted.get(walker.offset)
      if (one === undefined) continue
      wanted.delete(walker.offset)
      const letter: Letter = { ...one, content: contentOf(walker), state: 'copied', timestamp: walker.timestamp }
      await this.#add(this.#task.copiesRecords ? letter : withoutCopy(letter, 'disabled'))
    }
    for (const one of wanted.values()) {
      const isInUnreadable = isWanted && plain === undefined && one.offset >= baseOffset(batch)
      if (!isInUnreadable && !isKnownJob(one.reason)) continue
      wanted.delete(one.offset)
      await this.#add({ ...one, ...(isInUnreadable ? UNREADABLE : DELETED) })
    }
    if (wanted.size > 0) this.#task.onGaps([...wanted.keys()])
    this.#sourceBytes += (plain ?? batch).length
    if (this.#sourceBytes >= SOURCE_BYTES_MAX) await this.#flush()
    return index
  }

  async #add(letter: Letter): Promise<void> {
    if (letter.state === 'deleted') this.#task.onMissing(letter.offset)
    const bytes = contentBytes(letter.content) + letter.reason.length + HEADERS_BYTES
    if (this.#bytes + bytes > BATCH_BYTES) await this.#flush()
    this.#letters.push(letter)
    this.#bytes += bytes
  }

  async #flush(): Promise<void> {
    const letters = this.#letters
    this.#letters = []
    this.#bytes = 0
    this.#sourceBytes = 0
    if (letters.length > 0) this.#task.onWritten(await this.#route(letters))
  }

  async #route(letters: readonly Letter[]): Promise<readonly IndexEntry[]> {
    const named = this.#namedTarget()
    if (named === undefined) return this.#sendInternally(letters)
    if (this.#deps.letters.isRestricted(named.topic, this.#source)) {
      this.#task.onRestricted()
      return this.#divert(named, letters, 'restricted')
    }
    return this.#sender.send(named, letters, (letter, error) => {
      if (this.#task.isIndexed) return this.#divert(named, [letter], 'too-large')
      this.#oversized = error.fault()
      return Promise.resolve([])
    })
  }

  async #divert(named: LetterTarget, letters: readonly Letter[], why: ContentState): Promise<readonly IndexEntry[]> {
    // If the internal topic is known to be unavailable, fail before any letter is written.
    if (this.#task.isIndexed) await this.#deps.letters.internalTarget(this.#source)
    // These come first, so that retries repeat small letters instead of filling the internal topic with copies.
    const bare = await this.#sender.send(
      named,
      letters.map((letter) => withoutCopy(letter, why))
    )
    return this.#task.isIndexed ? this.#sendInternally(letters) : bare
  }

  async #sendInternally(letters: readonly Letter[]): Promise<readonly IndexEntry[]> {
    const target = await this.#deps.letters.internalTarget(this.#source)
    return this.#sender.sendInternally({ ...target, canWait: this.#task.canWait }, letters)
  }
}

function withoutCopy(letter: Letter, state: ContentState): Letter {
  return { ...letter, content: NO_CONTENT, state }
}
