// Persists Raft state: the hard state and the log in LevelDB, snapshots in files, and a rollback guard in a separate
// file. The node may send a vote or an acknowledgment only after `save` has resolved.

import { assert } from '../../src/lib/base/assert.ts'
import { SerialQueue } from '../../src/lib/base/async.ts'
import { WeirError, fault, weirError } from '../../src/lib/base/error-code.ts'
import type { Disk, DiskSpace, KvOp } from '../../src/lib/ports.ts'
import type { LogEntry, HardState, Member, Snapshot, SnapshotMeta, VoterState } from '../raft/types.ts'
import { isDiskFullError } from './full-volume.ts'
import { identityPathIn, writeIdentity, type ControllerIdentity } from './directory-identity.ts'
import { guardRecordOf, type LoadedStore } from './load-store.ts'
import { STATE_KEY, encodeEntry, encodeState, entryKey, type StoreState } from './log-codec.ts'
import { RaftLogSummary } from './log-summary.ts'
import {
  eraseCompacted,
  openStore,
  prepareForSecrets,
  type OpenedStore,
  type RaftStoreOptions,
  type StoreComponents
} from './open-store.ts'

/** The maximum data size of one entry. It also limits the total data size of the entries in one LevelDB batch. */
export const ENTRY_BYTES_MAX = 8 * 1024 * 1024
/** The number of compacted entries that are deleted per batch. Other writes can run between batches. */
const DELETE_BATCH = 1_000

export interface StoreUpdate {
  readonly hardState: HardState | undefined
  readonly voterState?: VoterState | undefined
  /** Entries with consecutive indexes. They replace every stored entry whose index is `entries[0].index` or higher. */
  readonly entries: readonly LogEntry[]
  /**
   * A snapshot received from the leader. Stored entries after the snapshot are kept only if the log has an entry with
   * the snapshot's index and term.
   */
  readonly snapshot: Snapshot | undefined
}

export class RaftStore {
  /** The contents of the store at the time it was opened. */
  readonly loaded: LoadedStore
  /** The id of the data directory, generated when the directory was created. */
  readonly directoryId: string
  /** True if this process initialized the data directory. */
  readonly isNew: boolean
  readonly #disk: Disk
  readonly #dir: string
  readonly #options: RaftStoreOptions
  readonly #parts: StoreComponents
  readonly #log: RaftLogSummary
  readonly #writes = new SerialQueue()
  /** Runs one compaction at a time, concurrently with `#writes`. */
  readonly #compactions = new SerialQueue()
  #state: StoreState
  #identity: ControllerIdentity
  #savedRecoveryEpoch: number
  #failure: unknown
  #closed = false

  private constructor(options: RaftStoreOptions, opened: OpenedStore) {
    const { disk, dir, clusterId, nodeId } = options
    this.#options = options
    this.loaded = opened.loaded
    this.isNew = opened.isNew
    const { directoryId, recoveryEpoch, votersHash } = opened
    this.directoryId = directoryId
    this.#identity = { clusterId, nodeId, votersHash, directoryId, recoveryEpoch }
    this.#savedRecoveryEpoch = recoveryEpoch
    this.#disk = disk
    this.#dir = dir
    this.#parts = opened.parts
    this.#state = opened.state
    this.#log = new RaftLogSummary(opened.state.firstIndex)
    for (const entry of opened.loaded.entries) this.#log.append(entry)
  }

  /**
   * Opens and validates the store in `dir`, or creates a new store. Rejects with:
   * - KAFKA_STORAGE_ERROR if the directory is in use, belongs to another controller, is corrupt, or has lost writes;
   * - INCONSISTENT_CLUSTER_ID if the directory belongs to another cluster;
   * - DiskError if the disk fails.
   */
  static async open(options: RaftStoreOptions): Promise<RaftStore> {
    return new RaftStore(options, await openStore(options))
  }

  /** The total data size of all entries on disk, including entries that the snapshot covers. */
  get logBytes(): number {
    return this.#log.bytes
  }

  /** The hard state that is currently on disk. */
  get saved(): HardState {
    return this.#state.hardState
  }

  /**
   * Resolves when `change` is durable in LevelDB and recorded by the rollback guard. The caller must not modify the
   * entry and snapshot buffers until then. Calls run in order, and wait for space if the disk is full.
   *
   * After a rejection (DiskError), the state on disk is unknown. Every later call rejects, and the node must exit.
   */
  save(change: StoreUpdate): Promise<void> {
    return this.#writes.run(() => this.#guarded(() => this.#save(change)))
  }

  /** Identifies the controllers that were configured when the directory was created. */
  get votersHash(): string {
    return this.#identity.votersHash
  }

  /** The recovery epoch (see controller/quorum/quorum-recovery.ts), or 0 if the quorum has never been recovered. */
  get recoveryEpoch(): number {
    return this.#identity.recoveryEpoch
  }

  /** Updates `recoveryEpoch` immediately and persists it before any later `save`. Rejects as `save` does. */
  joinRecovery(recoveryEpoch: number): Promise<void> {
    this.#identity = { ...this.#identity, recoveryEpoch }
    return this.#writes.run(async () => {
      await this.#guarded(() => writeIdentity(this.#disk, this.#dir, this.#identity))
      this.#savedRecoveryEpoch = recoveryEpoch
    })
  }

  /**
   * Atomically replaces the log with a snapshot of `data` and makes the store non-voting. The recovery epoch is
   * persisted first, so that this log can never be replicated to the old quorum. The store must not be in use by a Raft
   * node. Rejects as `save` does.
   *
   * With `soleVoter`, no bootstrap follows: the store may vote, and the snapshot makes that node the only member.
   */
  async becomeSeed(epoch: number, data: Uint8Array, soleVoter?: Omit<Member, 'voter'>): Promise<void> {
    await this.joinRecovery(epoch)
    this.#state = { ...this.#state, voterState: { canVote: soleVoter !== undefined, initialVoters: [] } }
    const membership = soleVoter && { index: epoch, origin: epoch, members: [{ ...soleVoter, voter: true }] }
    await this.save({
      hardState: { term: epoch, vote: 0, commit: epoch },
      entries: [],
      snapshot: { index: epoch, term: epoch, data, ...(membership && { membership }) }
    })
  }

  /**
   * Persists a snapshot of applied entries, then deletes the entries before `keepFrom`, which must be at most the
   * snapshot's index + 1. `save` may be called in the meantime. Does nothing if a newer snapshot exists. Returns false
   * if the disk has no space for the snapshot. Rejects with the same errors as `save`.
   */
  compactTo(snapshot: Snapshot, keepFrom: number): Promise<boolean> {
    return this.#compactions.run(async () => {
      if (snapshot.index <= this.#state.snapshot.index) return true
      if (!(await this.#guarded(() => this.#tryWriteSnapshot(snapshot)))) return false
      const from = this.#log.firstIndex
      await this.#writes.run(() => this.#guarded(() => this.#compact(snapshot, keepFrom)))
      await this.#deleteCompacted(from, this.#log.firstIndex, (task) => this.#writes.run(() => this.#guarded(task)))
      await this.#guarded(() => this.#pruneSnapshots())
      return true
    })
  }

  /** True if the files contain a secret that the state at `index` no longer uses. */
  hasUnusedSecrets(index: number, used: () => readonly string[]): boolean {
    const { secrets } = this.#parts
    return !secrets.isEmpty && secrets.hasUnused(index, used())
  }

  /**
   * Removes every trace of the entries and snapshots that the snapshot at `index` covers. Does nothing unless that is
   * the latest one and is intact, since they are its only substitute. Rejects as `save` does.
   */
  eraseUpTo(index: number): Promise<void> {
    const { guard, kv, secrets, snapshots } = this.#parts
    const run = (task: () => Promise<void>) => this.#writes.run(() => this.#guarded(task))
    return this.#compactions.run(async () => {
      if (this.#state.snapshot.index !== index) return
      const kept = await this.#guarded(() => snapshots.read(this.#state.snapshot))
      if (!kept.ok) return
      const from = this.#log.firstIndex
      await run(async () => {
        this.#log.dropBefore(index + 1)
        await this.#write([], this.#state.hardState, this.#state.voterState, this.#state.snapshot)
        await guard.write(guardRecordOf(this.#state, this.#savedRecoveryEpoch))
      })
      await this.#deleteCompacted(from, index + 1, run)
      await run(async () => {
        await eraseCompacted(this.#options, kv, index + 1)
        for (const meta of await snapshots.list()) if (meta.index < index) await snapshots.remove(meta)
      })
      secrets.forgetUpTo(index)
      secrets.add({ entries: [], snapshot: kept.value })
    })
  }

  /**
   * Returns the path of a file that was removed or replaced while the store was open, which means that durable state is
   * lost. Returns undefined if all files are in place. See `KeyValueStore.lostFile`.
   */
  async lostFile(): Promise<string | undefined> {
    const { kv, openFiles, snapshots } = this.#parts
    for (const [path, identity] of openFiles) {
      const found = await this.#disk.identityOf(path)
      if (found === undefined || found !== identity) return path
    }
    const { snapshot } = this.#state
    for (const path of [identityPathIn(this.#dir), ...(snapshot.index > 0 ? [snapshots.pathOf(snapshot)] : [])]) {
      if (!(await this.#disk.exists(path))) return path
    }
    return kv.lostFile()
  }

  /**
   * Maintains the file that reserves disk space for use when the disk is full. Call this about once per second, and
   * pass the current amount of free space. May reject with DiskError.
   */
  measured(space: DiskSpace): Promise<void> {
    return this.#parts.volume.measured(space)
  }

  /** Makes all pending and future calls reject when the disk is full, instead of waiting for free space. */
  stopWaiting(): void {
    this.#parts.volume.close()
  }

  /** Waits for running calls to finish, then closes all files and releases the lock. Later calls reject. */
  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.stopWaiting()
    await this.#compactions.idle()
    await this.#writes.idle()
    const { kv, guard, lock } = this.#parts
    try {
      await kv.close()
    } finally {
      await guard.close()
      await lock.release()
    }
  }

  // ---- serialized writes ----------------------------------------------------------------------------------

  /** Runs `task` unless the store is closed or an earlier write failed, which leaves the state on disk unknown. */
  async #guarded<T>(task: () => Promise<T>): Promise<T> {
    if (this.#closed) throw weirError('KAFKA_STORAGE_ERROR', `the Raft store in ${this.#dir} is closed`)
    if (this.#failure !== undefined) {
      throw new WeirError(
        fault(
          'KAFKA_STORAGE_ERROR',
          `an earlier write to the Raft store in ${this.#dir} failed, so its state is unknown`,
          'find the first failure in the log output, fix the disk, and restart this controller'
        ),
        this.#failure
      )
    }
    try {
      return await task()
    } catch (error) {
      this.#failure ??= error
      throw error
    }
  }

  async #save(change: StoreUpdate): Promise<void> {
    const { hardState = this.#state.hardState, voterState = this.#state.voterState, entries, snapshot } = change
    const isUnchanged = hardState === this.#state.hardState && voterState === this.#state.voterState
    if (isUnchanged && entries.length === 0 && snapshot === undefined) return
    this.#checkVoterState(voterState)
    this.#checkHardState(hardState)
    if (this.#parts.secrets.add(change)) await this.#parts.volume.retry(() => prepareForSecrets(this.#disk, this.#dir))
    const { firstIndex: from, lastIndex: lastBefore } = this.#log
    let ops = snapshot === undefined ? [] : await this.#install(snapshot)
    const meta = snapshot ?? this.#state.snapshot
    if (entries.length > 0) this.#checkEntries(entries, hardState, meta)
    const last = entries.at(-1)?.index ?? this.#log.lastIndex
    assert(hardState.commit <= last, () => `commit index ${hardState.commit} must not exceed last index ${last}`)
    for (const group of splitIntoBatches(entries)) {
      this.#append(group, meta, ops)
      await this.#write(ops, hardState, voterState, meta)
      ops = []
    }
    // Update the rollback guard file only after the LevelDB write has finished. Otherwise, a crash could leave the
    // guard file ahead of LevelDB, and the next start would fail.
    await this.#parts.guard.write(guardRecordOf(this.#state, this.#savedRecoveryEpoch))
    if (snapshot === undefined) return
    await this.#deleteCompacted(from, Math.min(this.#log.firstIndex, lastBefore + 1), (task) => task())
    await this.#pruneSnapshots()
  }

  async #compact(snapshot: Snapshot, keepFrom: number): Promise<void> {
    if (snapshot.index <= this.#state.snapshot.index) return
    assert(
      this.#log.termAt(snapshot.index) === snapshot.term,
      () => `snapshot ${snapshot.index}-${snapshot.term} must match an entry in the log`
    )
    assert(
      keepFrom <= snapshot.index + 1,
      () => `keeping entries from ${keepFrom} would leave a gap after snapshot ${snapshot.index}`
    )
    this.#log.dropBefore(keepFrom)
    await this.#write([], this.#state.hardState, this.#state.voterState, snapshot)
    await this.#parts.guard.write(guardRecordOf(this.#state, this.#savedRecoveryEpoch))
  }

  /**
   * Writes the snapshot file. Returns false if the disk is full. The snapshot is optional, so it does not use the disk
   * space that is reserved for the log.
   */
  async #tryWriteSnapshot(snapshot: Snapshot): Promise<boolean> {
    try {
      await this.#parts.snapshots.write(snapshot)
      return true
    } catch (error) {
      if (!isDiskFullError(error)) throw error
      return false
    }
  }

  /**
   * Writes a received snapshot and makes the log start after it. If the log does not match the snapshot, returns the
   * operations that delete the entries after the snapshot.
   */
  async #install(snapshot: Snapshot): Promise<KvOp[]> {
    assert(
      snapshot.index > this.#state.snapshot.index,
      () => `snapshot ${snapshot.index} must be newer than snapshot ${this.#state.snapshot.index}`
    )
    await this.#parts.volume.retry(() => this.#parts.snapshots.write(snapshot))
    if (this.#log.termAt(snapshot.index) === snapshot.term) {
      this.#log.dropBefore(snapshot.index + 1)
      return []
    }
    const ops = deleteOps(snapshot.index + 1, this.#log.lastIndex + 1)
    this.#log.restartAt(snapshot.index + 1)
    return ops
  }

  /** Extends `ops` with the operations that write the entries in `group` and delete all later entries. */
  #append(group: readonly LogEntry[], snapshot: SnapshotMeta, ops: KvOp[]): void {
    const first = group[0]
    if (first === undefined) return
    const end = this.#log.lastIndex + 1
    this.#log.truncateFrom(first.index)
    let previousTerm = this.#log.termAt(first.index - 1) ?? snapshot.term
    for (const entry of group) {
      this.#log.append(entry)
      ops.push({ kind: 'put', key: entryKey(entry.index), value: encodeEntry({ entry, previousTerm }) })
      previousTerm = entry.term
    }
    for (const op of deleteOps(this.#log.lastIndex + 1, end)) ops.push(op)
  }

  /** Writes `ops` and the resulting state record in one synced batch. */
  async #write(
    ops: readonly KvOp[],
    hardState: HardState,
    { canVote, initialVoters }: StoreState['voterState'],
    { index, term }: SnapshotMeta
  ): Promise<void> {
    const { firstIndex, lastIndex } = this.#log
    const state: StoreState = {
      sequence: this.#state.sequence + 1,
      // Clamp the commit index to the last index, because a save that needs several batches may not have written all
      // entries yet. Raise it to the snapshot index, because a snapshot covers only committed entries.
      hardState: { ...hardState, commit: Math.max(index, Math.min(hardState.commit, lastIndex)) },
      firstIndex,
      lastIndex,
      lastTerm: this.#log.termAt(lastIndex) ?? term,
      snapshot: { index, term },
      voterState: { canVote, initialVoters }
    }
    await this.#parts.kv.write([...ops, { kind: 'put', key: STATE_KEY, value: encodeState(state) }], 'sync')
    this.#state = state
  }

  // ---- invariants: a violation is a programmer error and must not reach the disk ----------------------------

  #checkHardState(next: HardState): void {
    const { term, vote } = this.#state.hardState
    assert(next.term >= term, () => `term must not decrease from ${term} to ${next.term}`)
    assert(
      next.term > term || vote === 0 || next.vote === vote,
      () => `cannot vote for ${next.vote} after voting for ${vote} in term ${term}`
    )
  }

  #checkVoterState(next: StoreState['voterState']): void {
    const { canVote, initialVoters } = this.#state.voterState
    assert(next.canVote || !canVote, 'a voter must not become non-voting')
    assert(
      next.canVote || initialVoters.length === 0 || next.initialVoters === initialVoters,
      'a non-voting node must not change the initial voter set after storing it'
    )
  }

  #checkEntries(entries: readonly LogEntry[], { term }: HardState, snapshot: SnapshotMeta): void {
    const from = entries[0]!.index
    const { commit } = this.#state.hardState
    assert(
      from > Math.max(commit, snapshot.index) && from <= this.#log.lastIndex + 1,
      () =>
        `entry ${from} cannot be written to a log with commit index ${commit}, snapshot index ${snapshot.index} ` +
        `and last index ${this.#log.lastIndex}`
    )
    let previous = this.#log.termAt(from - 1) ?? snapshot.term
    for (const [at, entry] of entries.entries()) {
      assert(entry.index === from + at, () => `entry ${entry.index} must directly follow entry ${from + at - 1}`)
      assert(
        entry.term >= previous && entry.term <= term,
        () => `term ${entry.term} of entry ${entry.index} must be in [${previous}, ${term}]`
      )
      assert(
        entry.data.length <= ENTRY_BYTES_MAX,
        () => `entry ${entry.index} has ${entry.data.length} bytes, the limit is ${ENTRY_BYTES_MAX}`
      )
      previous = entry.term
    }
  }

  // ---- cleanup ----------------------------------------------------------------------------------------------

  /** Deletes the compacted entries in [from, to). If a crash interrupts the deletion, the next `open` completes it. */
  async #deleteCompacted(from: number, to: number, run: (task: () => Promise<void>) => Promise<void>): Promise<void> {
    for (let at = from; at < to; at += DELETE_BATCH) {
      const ops = deleteOps(at, Math.min(at + DELETE_BATCH, to))
      await run(() => this.#parts.kv.write(ops, 'lazy'))
    }
  }

  /** Deletes all snapshots except the two most recent. */
  async #pruneSnapshots(): Promise<void> {
    const { snapshots } = this.#parts
    const older = (await snapshots.list()).filter(({ index }) => index < this.#state.snapshot.index)
    for (const meta of older.slice(1)) await snapshots.remove(meta)
  }
}

function deleteOps(from: number, to: number): KvOp[] {
  const ops: KvOp[] = []
  for (let index = from; index < to; index++) ops.push({ kind: 'delete', key: entryKey(index) })
  return ops
}

/**
 * Splits entries into groups of at most ENTRY_BYTES_MAX data bytes. Returns one empty group if there are no entries.
 */
function splitIntoBatches(entries: readonly LogEntry[]): readonly (readonly LogEntry[])[] {
  const all: LogEntry[][] = []
  let group: LogEntry[] = []
  let bytes = 0
  for (const entry of entries) {
    if (group.length > 0 && bytes + entry.data.length > ENTRY_BYTES_MAX) {
      all.push(group)
      group = []
      bytes = 0
    }
    group.push(entry)
    bytes += entry.data.length
  }
  all.push(group)
  return all
}
