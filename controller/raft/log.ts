// The in-memory tail of the Raft log and its indexes.
//
// Invariants: compacted ≤ applied ≤ committed ≤ last, and applied ≤ stable ≤ last. An entry is considered applied once
// `advance` has confirmed it or a snapshot covers it.

import { assert } from '../../src/lib/base/assert.ts'
import type { LogEntry, Membership, Snapshot, SnapshotMeta } from './types.ts'

/** An upper bound on the bytes that the index, term and framing of one entry occupy in a message. */
const ENTRY_OVERHEAD_BYTES = 24

export function entryBytes({ data, membership }: LogEntry): number {
  const members = membership?.members.reduce((sum, { address }) => sum + address.length + ENTRY_OVERHEAD_BYTES, 0)
  return data.length + ENTRY_OVERHEAD_BYTES + (members ?? 0)
}

export class RaftLog {
  /** Contiguous entries, starting at index `compacted` + 1. */
  #entries: LogEntry[]
  /** The index and term of the last compacted entry. Both are 0 if the log has never been compacted. */
  #compacted: SnapshotMeta
  #committed: number
  #applied: number
  #stable: number
  /** The latest snapshot. It is sent to a follower that needs entries which are no longer in the log. */
  #snapshot: Snapshot | undefined
  /** A snapshot received from the leader that has not been persisted and restored yet. */
  #pendingSnapshot: Snapshot | undefined
  /** The membership of the latest snapshot, if it has one, followed by those of all later entries. */
  #memberships: Membership[]

  /** Initializes the log from persisted state. Entries that the snapshot covers are dropped. */
  constructor(snapshot: Snapshot | undefined, entries: readonly LogEntry[], commit: number, applied: number) {
    this.#snapshot = snapshot
    this.#pendingSnapshot = undefined
    this.#compacted = snapshot === undefined ? { index: 0, term: 0 } : { index: snapshot.index, term: snapshot.term }
    this.#entries = entries.filter(({ index }) => index > this.#compacted.index)
    this.#entries.forEach((entry, at) => {
      assert(entry.index === this.#compacted.index + 1 + at, `entry ${entry.index} leaves a gap in the log`)
    })
    this.#memberships = [snapshot, ...this.#entries].flatMap((holder) => holder?.membership ?? [])
    this.#stable = this.last
    this.#applied = Math.max(applied, this.#compacted.index)
    this.#committed = Math.max(commit, this.#applied)
    assert(this.#committed <= this.last, `commit index ${this.#committed} must not exceed last index ${this.last}`)
    this.#check()
  }

  get compacted(): number {
    return this.#compacted.index
  }
  get committed(): number {
    return this.#committed
  }
  get applied(): number {
    return this.#applied
  }
  get stable(): number {
    return this.#stable
  }
  get last(): number {
    return this.#compacted.index + this.#entries.length
  }
  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#compacted.term
  }
  get snapshot(): Snapshot | undefined {
    return this.#snapshot
  }
  get pendingSnapshot(): Snapshot | undefined {
    return this.#pendingSnapshot
  }

  /** The latest membership in the log, committed or not. It is undefined if the membership has never changed. */
  get membership(): Membership | undefined {
    return this.#memberships.at(-1)
  }

  /** Returns the latest membership recorded at or before `index`, which must not precede the latest snapshot. */
  membershipAt(index: number): Membership | undefined {
    return this.#memberships.findLast((membership) => membership.index <= index)
  }

  /** Returns the term of the entry at `index`, or undefined if the entry is compacted or does not exist yet. */
  termAt(index: number): number | undefined {
    if (index === this.#compacted.index) return this.#compacted.term
    return this.#entries[index - this.#compacted.index - 1]?.term
  }

  matches(index: number, term: number): boolean {
    return this.termAt(index) === term
  }

  /** True if a log whose last entry is (index, term) is at least as up-to-date as this log (Raft paper, 5.4.1). */
  isUpToDate(index: number, term: number): boolean {
    return term > this.lastTerm || (term === this.lastTerm && index >= this.last)
  }

  /** Returns the entries in the inclusive range [from, to], which must not be compacted. */
  slice(from: number, to: number): readonly LogEntry[] {
    assert(from > this.compacted, `entry ${from} must be after the last compacted index ${this.compacted}`)
    return this.#entries.slice(from - this.compacted - 1, Math.max(to - this.compacted, 0))
  }

  /** Returns up to `maxBytes` of entries starting at `from`. The first entry is returned even if it is larger. */
  sliceBytes(from: number, maxBytes: number): readonly LogEntry[] {
    let bytes = 0
    let to = from - 1
    for (let at = from - this.compacted - 1; at < this.#entries.length; at++) {
      bytes += entryBytes(this.#entries[at]!)
      if (bytes > maxBytes && to >= from) break
      to++
    }
    return this.slice(from, to)
  }

  /** Returns the highest index ≤ `index` whose term is ≤ `term`. The returned term is 0 if that entry is compacted. */
  conflictHint(index: number, term: number): { readonly index: number; readonly term: number } {
    for (let at = Math.min(index, this.last); at >= this.compacted; at--) {
      const own = this.termAt(at)!
      if (own <= term) return { index: at, term: own }
    }
    return { index: Math.max(Math.min(index, this.compacted - 1), 0), term: 0 }
  }

  /** Appends entries to the end of the log. */
  append(entries: readonly LogEntry[]): void {
    for (const entry of entries) {
      assert(entry.index === this.last + 1, () => `entry ${entry.index} must directly follow last index ${this.last}`)
      assert(
        entry.term >= this.lastTerm,
        () => `term ${entry.term} of entry ${entry.index} must be at least ${this.lastTerm}`
      )
      const { membership } = entry
      assert(
        membership === undefined || membership.index === entry.index,
        () => `entry ${entry.index} must not carry the membership of entry ${membership?.index}`
      )
      this.#entries.push(entry)
      if (membership !== undefined) this.#memberships.push(membership)
    }
    this.#check()
  }

  /**
   * Merges the leader's entries that follow index `prev`. The two logs must match at `prev`. The local log is truncated
   * only at a term conflict, so a stale message cannot shorten it. Returns the last index that is now known to match.
   */
  merge(prev: number, entries: readonly LogEntry[]): number {
    entries.forEach((entry, at) => {
      assert(entry.index === prev + 1 + at, () => `entry ${entry.index} must directly follow entry ${prev + at}`)
    })
    const fresh = entries.findIndex(({ index, term }) => index > this.compacted && !this.matches(index, term))
    if (fresh >= 0) {
      const from = prev + 1 + fresh
      if (from <= this.last) this.#truncate(from)
      this.append(entries.slice(fresh))
    }
    return prev + entries.length
  }

  /** Advances the commit index. Returns false if `index` was already committed. */
  commitTo(index: number): boolean {
    if (index <= this.#committed) return false
    assert(index <= this.last, () => `commit index ${index} exceeds last index ${this.last}: the log lost entries`)
    this.#committed = index
    this.#check()
    return true
  }

  /** Returns the entries that are not durable yet. */
  unstable(): readonly LogEntry[] {
    return this.slice(this.#stable + 1, this.last)
  }

  get hasUnstable(): boolean {
    return this.#stable < this.last
  }

  /** The highest index that can be applied, because it is both committed and durable on this node. */
  get applicable(): number {
    return Math.min(this.#committed, this.#stable)
  }

  toApply(): readonly LogEntry[] {
    return this.slice(this.#applied + 1, this.applicable)
  }

  /**
   * Marks `entries` as durable. Entries that were overwritten during the write have a different term now and are
   * ignored. While a received snapshot is pending, all entries are ignored, because persisting the snapshot discards
   * the log on disk.
   */
  stabilize(entries: readonly LogEntry[]): void {
    if (this.#pendingSnapshot !== undefined) return
    const durable = entries.findLast(({ index, term }) => index > this.compacted && this.matches(index, term))
    if (durable !== undefined) this.#stable = Math.max(this.#stable, durable.index)
    this.#check()
  }

  applyTo(index: number): void {
    this.#applied = Math.max(this.#applied, index)
    this.#check()
  }

  /** Replaces the entire log with a snapshot from the leader, which must be ahead of the commit index. */
  install(snapshot: Snapshot): void {
    assert(
      snapshot.index > this.#committed,
      () => `snapshot index ${snapshot.index} must exceed commit index ${this.#committed}`
    )
    this.#entries = []
    this.#memberships = snapshot.membership === undefined ? [] : [snapshot.membership]
    this.#compacted = { index: snapshot.index, term: snapshot.term }
    this.#snapshot = snapshot
    this.#pendingSnapshot = snapshot
    this.#committed = snapshot.index
    this.#applied = snapshot.index
    this.#stable = snapshot.index
    this.#check()
  }

  /** Marks `snapshot` as persisted and restored. A newer snapshot that arrived in the meantime stays pending. */
  snapshotDone(snapshot: Snapshot): void {
    if (this.#pendingSnapshot?.index === snapshot.index) this.#pendingSnapshot = undefined
  }

  /**
   * Compacts the log after a local snapshot has become durable. `tail` is the number of entries to keep up to and
   * including the snapshot's index.
   */
  compact(snapshot: Snapshot, tail: number): void {
    assert(
      snapshot.index <= this.#applied,
      () => `snapshot index ${snapshot.index} must not exceed applied index ${this.#applied}`
    )
    if (snapshot.index < (this.#snapshot?.index ?? 0)) return
    const own = this.termAt(snapshot.index)
    assert(
      own === snapshot.term,
      () => `snapshot ${snapshot.index} has term ${snapshot.term}, but the log has term ${own}`
    )
    const recordedAt = this.membershipAt(snapshot.index)?.index ?? 0
    assert(
      (snapshot.membership?.index ?? 0) === recordedAt,
      () => `snapshot ${snapshot.index} must carry the membership of entry ${recordedAt}`
    )
    this.#memberships = this.#memberships.filter(({ index }) => index >= recordedAt)
    this.#snapshot = snapshot
    const upTo = snapshot.index - tail
    if (upTo > this.compacted) {
      const compacted = { index: upTo, term: this.termAt(upTo)! }
      this.#entries.splice(0, upTo - this.compacted)
      this.#compacted = compacted
    }
    this.#check()
  }

  #truncate(from: number): void {
    assert(
      from > this.#committed,
      () => `cannot overwrite entry ${from}, which is committed (commit index ${this.#committed})`
    )
    this.#entries.length = from - this.compacted - 1
    this.#memberships = this.#memberships.filter(({ index }) => index < from)
    this.#stable = Math.min(this.#stable, from - 1)
    this.#check()
  }

  #check(): void {
    const ordered =
      this.compacted <= this.#applied &&
      this.#applied <= this.#committed &&
      this.#stable <= this.last &&
      this.#applied <= this.#stable &&
      this.#committed <= this.last
    assert(
      ordered,
      () =>
        `expected compacted ${this.compacted} ≤ applied ${this.#applied} ≤ committed ${this.#committed}, ` +
        `applied ≤ stable ${this.#stable} ≤ last ${this.last}`
    )
  }
}
