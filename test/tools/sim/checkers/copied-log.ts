// Checks the history of a mirrored partition against the history of its source (X1 to X4).

import { isCommitted, type CommittedLog, type LoggedRecord } from './committed-log.ts'
import { revivedKey } from './reader-checker.ts'

export class CopiedLog {
  readonly source: CommittedLog
  readonly copy: CommittedLog
  readonly #fail: (what: string) => void
  /** The copied records whose transaction is open in the copy. */
  readonly #undecided = new Set<LoggedRecord>()
  #checkedTo = 0
  /** The offset from which the copy must be complete. */
  #from = 0
  #hasFallenBehind = false
  /** The number of records that the source removed by compaction before they were copied. */
  compactedRecords = 0

  constructor(source: CommittedLog, copy: CommittedLog, fail: (what: string) => void) {
    this.source = source
    this.copy = copy
    this.#fail = fail
  }

  /** Sets the offset at which copying begins, or at which it continues after an operator has accepted a gap. */
  startAt(offset: number): void {
    if (offset <= this.#from) return
    const { name, startOffset } = this.source
    if (offset > startOffset)
      this.#fail(`X2: ${name} is copied from ${offset}, but its source starts at ${startOffset}`)
    this.#from = offset
    this.#hasFallenBehind = false
  }

  /** Must be called whenever one of the histories has changed. */
  check(): void {
    const { copy, source } = this
    if (copy.copiedEnd > source.endOffset) {
      this.#fail(`X1: ${copy.name} is copied up to ${copy.copiedEnd}, but its source ends at ${source.endOffset}`)
    }
    this.#hasFallenBehind ||= source.startOffset > Math.max(copy.copiedEnd, this.#from)
    while (this.#checkedTo < copy.copiedEnd) this.#checkOffset(this.#checkedTo++)
    for (const record of this.#undecided) this.#checkOutcome(record)
  }

  #checkOffset(offset: number): void {
    const { copy, source } = this
    const original = source.records.get(offset)
    const copied = copy.records.get(offset)
    const where = `${copy.name}@${offset}`
    if (copied !== undefined) {
      if (textOf(copied) !== textOf(original)) {
        this.#fail(`X1: the copy has ${textOf(copied)} at ${where}, but the source has ${textOf(original)}`)
      } else if (copied.transaction !== undefined) this.#undecided.add(copied)
    } else if (original !== undefined && offset >= this.#from) {
      if (!this.#isRemovable(original)) this.#fail(`X2: the copy lacks ${original.id} at ${where}`)
      this.compactedRecords++
    }
  }

  /** Returns true if compaction may have removed the record or marker at `offset`. */
  isRemovableAt(offset: number): boolean {
    const record = this.source.records.get(offset)
    return record === undefined ? this.source.identity.mayBeCompacted : this.#isRemovable(record)
  }

  /** Returns true if compaction may have removed a record of the source. */
  #isRemovable(record: LoggedRecord): boolean {
    const { source } = this
    if (!source.identity.mayBeCompacted || record.transaction?.outcome === 'open') return false
    return record.value === null || source.latestCommitted(record.key) !== record
  }

  #checkOutcome(record: LoggedRecord): void {
    const { copy, source } = this
    const { outcome } = record.transaction!
    if (outcome === 'open') return
    this.#undecided.delete(record)
    const original = source.records.get(record.offset)!
    const { markerOffset = Infinity, outcome: decided } = original.transaction!
    const expected = markerOffset < copy.copiedEnd ? decided : 'ABORT'
    // If the source has purged a whole transaction, the producer's next abort marker hides the copied part.
    if (outcome === expected || (outcome === 'ABORT' && this.#isRemovable(original))) return
    this.#fail(`X3: ${record.id} at ${copy.name}@${record.offset} has the marker ${outcome}, expected ${expected}`)
  }

  /** Describes how the copy differs from an idle source, beyond what compaction explains. */
  findDifference(): string | undefined {
    const { copy, source } = this
    if (copy.copiedEnd < source.endOffset)
      return `${copy.name} is copied up to ${copy.copiedEnd} of ${source.endOffset}`
    if (copy.hasOpenTransaction) return `the copy of ${copy.name} has an open transaction`
    const kept = [...copy.records.values()].filter((one) => one.offset >= source.startOffset && isCommitted(one))
    return revivedKey(source, kept)
  }

  /** Returns true if something has happened at the source that is a reason to stop the copy with `code`. */
  justifiesStop(code: string): boolean {
    const { copy, source } = this
    if (source.isDeleted || source.deletions > 0) return true
    if (code === 'gap') return this.#hasFallenBehind
    if (code !== 'purged' || !source.identity.mayBeCompacted) return false
    const isMissed = (record: LoggedRecord) =>
      record.value === null && isCommitted(record) && !copy.records.has(record.offset)
    const hasEnded = ({ offset }: LoggedRecord) => source.records.get(offset)!.transaction!.outcome !== 'open'
    return (
      [...this.#undecided].some(hasEnded) ||
      [...copy.records.values()].some(
        ({ key, offset, value }) =>
          value !== null && source.withKey(key).some((one) => one.offset > offset && isMissed(one))
      )
    )
  }
}

function textOf(record: LoggedRecord | undefined): string {
  return record === undefined ? 'nothing' : JSON.stringify([record.id, record.key, record.value, !record.transaction])
}
