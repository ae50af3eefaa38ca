// The records that a read_committed consumer must find in one partition, and the comparison with those that it finds.

import type { TopicKind } from './fault-matrix.ts'

export interface LogRecord {
  readonly offset: number
  readonly timestamp: number
  readonly key: string
  /** Null for a tombstone. */
  readonly value: string | null
}

export interface Violation {
  readonly kind: 'ackedLost' | 'abortedVisible' | 'corrupt' | 'groupOffsetsLost'
  readonly message: string
}

export class ExpectedLog {
  readonly topic: string
  readonly partition: number
  readonly kind: TopicKind
  readonly #committed = new Map<number, LogRecord>()
  readonly #aborted = new Set<number>()
  startOffset = 0
  /** The offset after the last committed record. */
  endOffset = 0

  constructor(topic: string, partition: number, kind: TopicKind) {
    this.topic = topic
    this.partition = partition
    this.kind = kind
  }

  get name(): string {
    return `${this.topic}-${this.partition}`
  }

  /** The committed records from the start offset on, in offset order. */
  get records(): readonly LogRecord[] {
    return [...this.#committed.values()]
      .filter(({ offset }) => offset >= this.startOffset)
      .sort((a, b) => a.offset - b.offset)
  }

  /** The first record for an offset stands, so that reusing the offset of a lost record cannot hide the loss. */
  commit(record: LogRecord): void {
    if (!this.#committed.has(record.offset)) this.#committed.set(record.offset, record)
    this.endOffset = Math.max(this.endOffset, record.offset + 1)
  }

  abort(offset: number): void {
    this.#aborted.add(offset)
  }

  /** `found` is the result of reading the whole partition. */
  compare(found: readonly LogRecord[]): readonly Violation[] {
    const violations: Violation[] = []
    const report = (kind: Violation['kind'], offset: number, problem: string) =>
      violations.push({ kind, message: `${this.name}: offset ${offset} ${problem}` })
    if (this.kind === 'internal') this.#adopt(found)
    let next = this.startOffset
    for (const { offset, key, value, timestamp } of found) {
      const expected = this.#committed.get(offset)
      if (this.#aborted.has(offset)) report('abortedVisible', offset, 'was aborted, but is visible')
      else if (offset < next) report('corrupt', offset, `was served, but the next offset is at least ${next}`)
      else if (expected?.key !== key || expected.value !== value || expected.timestamp !== timestamp) {
        report('corrupt', offset, 'holds a record that was not acknowledged there')
      }
      next = Math.max(next, offset + 1)
    }
    const offsets = new Set(found.map(({ offset }) => offset))
    for (const { offset } of this.#required(found)) if (!offsets.has(offset)) report('ackedLost', offset, 'is missing')
    return violations
  }

  /**
   * Only the coordinators know what they write, so a record of theirs is expected once it has been read. An earlier read
   * can have missed a record only if that replica had compacted it away.
   */
  #adopt(found: readonly LogRecord[]): void {
    const latest = new Map(this.records.map(({ key, offset }) => [key, offset]))
    for (const record of found) {
      if (record.offset >= this.endOffset || record.offset < (latest.get(record.key) ?? 0)) this.commit(record)
    }
  }

  /** Compaction keeps the last record of each key. It removes a tombstone only after the key's other records. */
  #required(found: readonly LogRecord[]): readonly LogRecord[] {
    if (this.kind === 'plain' || this.kind === 'transactional') return this.records
    const keys = new Set(found.flatMap(({ key, value }) => (value === null ? [] : [key])))
    const latest = new Map(this.records.map((record) => [record.key, record]))
    return [...latest.values()].filter(({ key, value }) => value !== null || keys.has(key))
  }
}
