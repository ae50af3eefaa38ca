// The ledgers of records, group offsets and schemas that applications keep across failovers (F1 to F3). They know only
// what clients sent and received. After each promotion, `audit` compares them with what the new primary serves.
//
// An audit takes `keptUntilMs`: whatever was confirmed before that time must have survived. It is Infinity unless the
// promotion was forced.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { TransactionAttempt } from './write-history.ts'

export interface LedgerContext {
  readonly nowMs: () => number
  readonly fail: (what: string) => void
}

export interface RecordPosition {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export interface ServedRecord extends RecordPosition {
  readonly id: string
  readonly value: string
}

export function partitionName({ partition, topic }: Omit<RecordPosition, 'offset'>): string {
  return `${topic}-${partition}`
}

export function positionText(position: RecordPosition): string {
  return `${partitionName(position)}@${position.offset}`
}

interface SentRecord {
  readonly value: string
  readonly attempt: TransactionAttempt | undefined
  /** Set once the record was acknowledged or read. The offset is -1 if the broker no longer knew it. */
  position?: RecordPosition
  confirmedMs: number
}

export class RecordLedger {
  readonly #context: LedgerContext
  readonly #records = new Map<string, SentRecord>()

  constructor(context: LedgerContext) {
    this.#context = context
  }

  sending(id: string, value: string, attempt?: TransactionAttempt): void {
    this.#records.set(id, { value, attempt, confirmedMs: Infinity })
  }

  /** For a transactional record, this must be called only after the commit. */
  acknowledged(id: string, position: RecordPosition): void {
    const sent = this.#records.get(id)!
    if ((sent.position?.offset ?? -1) < 0) sent.position = position
    else if (position.offset >= 0 && positionText(position) !== positionText(sent.position!))
      this.#context.fail(`F1: ${id} is at ${positionText(position)}, but was at ${positionText(sent.position!)}`)
    sent.confirmedMs = Math.min(sent.confirmedMs, this.#context.nowMs())
  }

  /** Checks a record that a read_committed client has received. */
  read(record: ServedRecord): void {
    const sent = this.#records.get(record.id)
    const fail = (what: string) => this.#context.fail(`F1: ${record.id} at ${positionText(record)} ${what}`)
    if (sent === undefined) return fail('appears although an earlier primary did not have it')
    if (sent.attempt?.state === 'uncommitted') return fail('was never committed')
    if (sent.value !== record.value) return fail('has another value')
    this.acknowledged(record.id, record)
  }

  /** `served` are all committed records of the new primary. */
  audit(served: readonly ServedRecord[], keptUntilMs: number): void {
    for (const record of served) this.read(record)
    const ids = new Set(served.map(({ id }) => id))
    for (const [id, { attempt, confirmedMs, position }] of this.#records) {
      if (ids.has(id)) continue
      this.#records.delete(id)
      if (position === undefined) continue
      // A forced promotion aborts a transaction whose marker is missing, even if later records were copied.
      const isTail = attempt !== undefined || !served.some((other) => isAfter(other, position))
      if (confirmedMs < keptUntilMs || !isTail) this.#context.fail(`F1: ${id} is missing at ${positionText(position)}`)
    }
  }
}

function isAfter(one: RecordPosition, other: RecordPosition): boolean {
  return other.offset >= 0 && one.offset > other.offset && partitionName(one) === partitionName(other)
}

interface GroupPartition {
  /** The offsets of the records that the group has received or may skip. */
  readonly received: Set<number>
  /** The offset after the last record that each commit covers. */
  commits: { readonly offset: number; confirmedMs: number }[]
}

export interface ServedOffset extends RecordPosition {
  readonly endOffset: number
}

/** The ledger of a group with one member at a time. */
export class GroupLedger {
  readonly #context: LedgerContext
  readonly #partitions = new Map<string, GroupPartition>()

  constructor(context: LedgerContext) {
    this.#context = context
  }

  received(record: RecordPosition): void {
    const committed = this.#committed(record, Infinity)
    if (record.offset < committed)
      this.#context.fail(`F2: the group receives ${positionText(record)} again after committing ${committed}`)
    this.#partition(record).received.add(record.offset)
  }

  /** Records an attempt to commit `records`. Returns a function to call if it succeeds. */
  committing(records: readonly RecordPosition[]): () => void {
    const commits = records.map((record) => {
      const commit = { offset: record.offset + 1, confirmedMs: Infinity }
      this.#partition(record).commits.push(commit)
      return commit
    })
    return () => {
      for (const commit of commits) commit.confirmedMs = this.#context.nowMs()
    }
  }

  /** An offset is -1 if the group has none. If the operator has accepted the difference, the group may be anywhere. */
  audit(
    offsets: readonly ServedOffset[],
    served: readonly RecordPosition[],
    { isAccepted, keptUntilMs }: { readonly isAccepted: boolean; readonly keptUntilMs: number }
  ): void {
    for (const position of offsets) {
      const partition = this.#partition(position)
      const offset = Math.max(position.offset, 0)
      const passed = served.filter((record) => isAfter(position, record)).map((record) => record.offset)
      const committed = this.#committed(position, keptUntilMs)
      const attempted = Math.max(0, ...partition.commits.map((commit) => commit.offset))
      const skipped = passed.find((one) => one >= attempted || !partition.received.has(one))
      const fail = (what: string) => this.#context.fail(`F2: the group resumes at ${positionText(position)}, ${what}`)
      if (offset > position.endOffset) fail(`but the log ends at ${position.endOffset}`)
      else if (!isAccepted && offset < committed) fail(`but has committed ${committed}`)
      else if (!isAccepted && skipped !== undefined) fail(`and skips offset ${skipped}`)
      this.#partitions.set(partitionName(position), {
        received: new Set(passed),
        commits: [{ offset, confirmedMs: -Infinity }]
      })
    }
  }

  /** Describes one of `served` that the group has yet to receive. */
  findUnread(served: readonly RecordPosition[]): string | undefined {
    const record = served.find((one) => !this.#partition(one).received.has(one.offset))
    return record && `F2: the group has not received ${positionText(record)}`
  }

  #committed(position: RecordPosition, beforeMs: number): number {
    const confirmed = this.#partition(position).commits.filter(({ confirmedMs }) => confirmedMs < beforeMs)
    return Math.max(0, ...confirmed.map(({ offset }) => offset))
  }

  #partition(position: RecordPosition): GroupPartition {
    return getOrCreate(this.#partitions, partitionName(position), () => ({ received: new Set(), commits: [] }))
  }
}

export class SchemaLedger {
  readonly #context: LedgerContext
  /** `confirmedMs` is Infinity once a forced promotion has lost the schema. */
  readonly #schemas = new Map<number, { readonly schema: string; confirmedMs: number }>()

  constructor(context: LedgerContext) {
    this.#context = context
  }

  /** Every id that a producer has ever received, and so every id in a record. */
  get ids(): readonly number[] {
    return [...this.#schemas.keys()]
  }

  registered(id: number, schema: string): void {
    const known = getOrCreate(this.#schemas, id, () => ({ schema, confirmedMs: this.#context.nowMs() }))
    if (known.schema !== schema) this.#context.fail(`F3: id ${id} names ${schema}, but also ${known.schema}`)
  }

  /** `served` has the schema for each of `ids` that the new primary resolves. */
  audit(served: ReadonlyMap<number, string>, keptUntilMs: number): void {
    for (const [id, known] of this.#schemas) {
      const schema = served.get(id)
      if (schema !== undefined) this.registered(id, schema)
      else if (known.confirmedMs < keptUntilMs) this.#context.fail(`F3: schema ${id} is missing`)
      known.confirmedMs = schema === undefined ? Infinity : -Infinity
    }
  }
}
