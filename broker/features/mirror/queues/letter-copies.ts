// Copies the dead letters of one queue's partition into this cluster's internal topic, and translates the pages that
// refer to them. A page keeps its number, so a change at the source changes one page here.

import { weirError } from '../../../../src/lib/base/error-code.ts'
import type { ExportedDeadLetter } from '../../../../src/lib/rpc/messages.ts'
import type { SharePage } from '../../../group/share/share-requests.ts'
import {
  contentOf,
  decodeLetterPage,
  encodeLetterPage,
  isIn,
  isLetterPage,
  LetterSender,
  NO_CONTENT,
  recordIn,
  type IndexEntry,
  type Letter,
  type LetterPosition,
  type LetterSenderDependencies,
  type LetterSource,
  type PartitionId
} from '../../queue/exports.ts'
import type { Snapshot } from './snapshots.ts'

export interface LetterPage {
  readonly page: SharePage
  readonly jobs: number
  readonly lowestLetter: LetterPosition
  readonly hasCopy: boolean
}

export interface LetterRound {
  readonly source: Snapshot
  readonly local: Snapshot
  /** The end of the copied records. */
  readonly end: number
  /** Resolves with the leading letters. */
  fetch(entries: readonly IndexEntry[]): Promise<readonly ExportedDeadLetter[]>
  logStartOffset(id: PartitionId): Promise<number>
  hasTime(): boolean
  /** Yields to the event loop. */
  pause(): Promise<void>
}

interface Translation extends LetterPage {
  readonly original: SharePage
  /** The offset after the page's last job, or Infinity if some of its jobs were beyond the copied records. */
  readonly end: number
}

/** Forgetting the spare letters only makes them be copied again. */
const SPARE_MAX = 500_000

export class LetterCopies {
  readonly #deps: LetterSenderDependencies
  readonly #queue: LetterSource
  /** By the digest of the source's page. */
  readonly #translated = new Map<number, Translation>()
  /** The copied letters that are in no translated page, by `keyOf` their entry at the source. */
  readonly #spare = new Map<string, LetterPosition>()
  /** Until then, the letters that an earlier manager has copied are recognized by the offsets of their jobs. */
  #hasCompleted = false

  /** `queue` has the topic id of this cluster. */
  constructor(deps: LetterSenderDependencies, queue: LetterSource) {
    this.#deps = deps
    this.#queue = queue
  }

  /** Resolves with undefined if the time is up. The next call continues the work. Rejects with a WeirError. */
  async translate(round: LetterRound): Promise<readonly LetterPage[] | undefined> {
    const { end, local, source } = round
    if (this.#spare.size > SPARE_MAX) this.#spare.clear()
    for (const [digest, one] of this.#translated) {
      if (source.pages.has(digest) && one.end <= end && (await exists(round, one.lowestLetter))) continue
      await round.pause()
      const originals = new Map(decodeLetterPage(one.original.content).map((entry) => [entry.offset, entry]))
      for (const { letter, offset } of decodeLetterPage(one.page.content))
        this.#spare.set(keyOf(originals.get(offset)!), letter)
      this.#translated.delete(digest)
    }
    const inherited = new Map((this.#hasCompleted ? [] : [...local.pages.values()]).map((page) => [idOf(page), page]))
    for (const [digest, original] of source.pages) {
      if (!isLetterPage(original) || this.#translated.has(digest)) continue
      await round.pause()
      const all = decodeLetterPage(original.content)
      const entries = all.filter(({ offset }) => offset < end)
      if (entries.length === 0) continue
      if (!round.hasTime()) return undefined
      this.#inherit(entries, inherited.get(idOf(original)))
      const copies = await this.#copy(round, entries)
      if (copies === undefined) return undefined
      this.#translated.set(digest, {
        original,
        end: entries.length < all.length ? Infinity : Math.max(...all.map(({ offset }) => offset)) + 1,
        page: { ...original, content: encodeLetterPage(copies) },
        jobs: copies.length,
        lowestLetter: copies.map(({ letter }) => letter).reduce((a, b) => (a.offset <= b.offset ? a : b)),
        hasCopy: copies[0]!.hasCopy
      })
      for (const entry of entries) this.#spare.delete(keyOf(entry))
    }
    this.#spare.clear()
    this.#hasCompleted = true
    return [...this.#translated.values()]
  }

  #inherit(entries: readonly IndexEntry[], page: SharePage | undefined): void {
    const stored = new Map((page ? decodeLetterPage(page.content) : []).map((entry) => [entry.offset, entry]))
    for (const entry of entries) {
      const { hasCopy, letter } = stored.get(entry.offset) ?? {}
      if (hasCopy === entry.hasCopy && !this.#spare.has(keyOf(entry))) this.#spare.set(keyOf(entry), letter!)
    }
  }

  /** Resolves with the entries for this cluster. Their letters are in one partition, as a page requires. */
  async #copy(round: LetterRound, entries: readonly IndexEntry[]): Promise<readonly IndexEntry[] | undefined> {
    const copyOf = (entry: IndexEntry) => this.#spare.get(keyOf(entry))
    const lacking = async (id: PartitionId) => {
      const start = await round.logStartOffset(id)
      return entries.filter((entry) => (copyOf(entry)?.offset ?? -1) < start || !isIn(copyOf(entry)!, id))
    }
    const first = copyOf(entries[0]!)
    if (first === undefined || (await lacking(first)).length > 0) {
      const target = { ...(await this.#deps.letters.internalTarget(this.#queue)), canWait: true }
      const sender = new LetterSender(this.#deps, this.#queue, true)
      for (let left = await lacking(target); left.length > 0;) {
        const fetched = (await round.fetch(left)).slice(0, left.length)
        if (fetched.length === 0) throw weirError('UNKNOWN_SERVER_ERROR', 'the source returned no dead letter')
        const letters = fetched.map((one, at) => toLetter(left[at]!.offset, one))
        for (const [at, { letter }] of (await sender.sendInternally(target, letters)).entries())
          this.#spare.set(keyOf(left[at]!), letter)
        left = left.slice(fetched.length)
        if (left.length > 0 && !round.hasTime()) return undefined
      }
    }
    return entries.map((entry) => ({ ...entry, letter: copyOf(entry)! }))
  }
}

/** Retention can delete a copy before the source deletes the original. */
async function exists(round: LetterRound, letter: LetterPosition): Promise<boolean> {
  return letter.offset >= (await round.logStartOffset(letter))
}

function toLetter(offset: number, { attempts, batch, error, worker }: ExportedDeadLetter): Letter {
  const failure = { offset, deliveryCount: attempts, reason: error, worker }
  if (batch.length === 0) return { ...failure, content: NO_CONTENT, state: 'deleted', timestamp: -1 }
  const record = recordIn(batch, offset)
  if (record === undefined) throw weirError('CORRUPT_MESSAGE', `the source's dead letter lacks the job ${offset}`)
  return { ...failure, content: contentOf(record), state: 'copied', timestamp: record.timestamp }
}

function keyOf({ letter, offset }: IndexEntry): string {
  return `${offset} ${letter.topicId} ${letter.partition} ${letter.offset}`
}

export function idOf({ kind, number }: SharePage): string {
  return `${kind} ${number}`
}
