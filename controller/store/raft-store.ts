// Stores Raft's state durably: hard state and log in LevelDB, snapshots in files, and a rollback guard beside them.
// Only after `save` has resolved may a vote or an acknowledgement leave this node.

import { assert } from '../../src/base/assert.ts'
import { SerialQueue } from '../../src/base/async.ts'
import { WeirError, fault, weirError } from '../../src/base/error-code.ts'
import type { Disk, DiskSpace, KvOp } from '../../src/ports.ts'
import type { Entry, HardState, Snapshot, SnapshotMeta, VoterState } from '../raft/types.ts'
import { isForLackOfSpace } from './full-volume.ts'
import { identityPathIn, writeIdentity, type Identity } from './directory-identity.ts'
import { guardRecordOf, type Loaded } from './load-store.ts'
import { STATE_KEY, encodeEntry, encodeState, entryKey, type StoreState } from './log-codec.ts'
import { LogSummary } from './log-summary.ts'
import { openStore, type OpenedStore, type RaftStoreOptions, type StoreParts } from './open-store.ts'

/** Most data bytes of one entry, and of the entries in one LevelDB batch. */
export const ENTRY_BYTES_MAX = 8 * 1024 * 1024
/** Compacted entries deleted at a time, so that other writes can go between. */
const DELETE_BATCH = 1_000

export interface Change {
  readonly hardState: HardState | undefined
  readonly voterState?: VoterState | undefined
  /** Ascending without gaps. They replace everything stored from the first one's index on. */
  readonly entries: readonly Entry[]
  /** Received from the leader. The log continues behind it, with the entries stored there if they match it. */
  readonly snapshot: Snapshot | undefined
}

export class RaftStore {
  /** Content of the store when it was opened. */
  readonly loaded: Loaded
  /** Id of the data directory, drawn when it was made. */
  readonly directoryId: string
  readonly #disk: Disk
  readonly #dir: string
  readonly #parts: StoreParts
  readonly #log: LogSummary
  readonly #writes = new SerialQueue()
  /** Runs one compaction at a time, beside `#writes`. */
  readonly #compactions = new SerialQueue()
  #state: StoreState
  #identity: Identity
  #failure: unknown
  #closed = false

  private constructor({ disk, dir, clusterId, nodeId, votersHash }: RaftStoreOptions, opened: OpenedStore) {
    this.loaded = opened.loaded
    const { directoryId, recoveryEpoch } = opened
    this.directoryId = directoryId
    this.#identity = { clusterId, nodeId, votersHash, directoryId, recoveryEpoch }
    this.#disk = disk
    this.#dir = dir
    this.#parts = opened.parts
    this.#state = opened.state
    this.#log = new LogSummary(opened.state.firstIndex)
    for (const entry of opened.loaded.entries) this.#log.append(entry)
  }

  /**
   * Opens the store in `dir`, or makes a new one, and checks all of it. Rejects with WeirError: KAFKA_STORAGE_ERROR
   * when the directory is in use, belongs to another controller, is damaged, or is older than the rollback guard's
   * record; INCONSISTENT_CLUSTER_ID. Rejects with DiskError when the disk fails.
   */
  static async open(options: RaftStoreOptions): Promise<RaftStore> {
    return new RaftStore(options, await openStore(options))
  }

  /** Data bytes of all entries on disk, also of those that the snapshot covers. */
  get logBytes(): number {
    return this.#log.bytes
  }

  /** The hard state that is on disk now. */
  get saved(): HardState {
    return this.#state.hardState
  }

  /**
   * Resolves when `change` is durable in LevelDB and recorded by the rollback guard. Calls run in order. The bytes of
   * entries and snapshot must not change until then. Waits for space on a full volume. After a rejection (DiskError)
   * the content of the disk is unknown and every later call rejects: the node must end.
   */
  save(change: Change): Promise<void> {
    return this.#writes.run(() => this.#guarded(() => this.#save(change)))
  }

  /** See controller/quorum-recovery.ts. */
  get recoveryEpoch(): number {
    return this.#identity.recoveryEpoch
  }

  /** Sets `recoveryEpoch` at once. It is durable before any later `save` is. Rejects as `save`. */
  joinRecovery(recoveryEpoch: number): Promise<void> {
    this.#identity = { ...this.#identity, recoveryEpoch }
    return this.#writes.run(() => this.#guarded(() => writeIdentity(this.#disk, this.#dir, this.#identity)))
  }

  /**
   * Replaces the log by a snapshot of `data` and gives up the vote, in one write. The epoch goes first: the old quorum
   * must never meet this log. No Raft node may use the store. Rejects as `save`.
   */
  async becomeSeed(epoch: number, data: Uint8Array): Promise<void> {
    await this.joinRecovery(epoch)
    this.#state = { ...this.#state, voterState: { canVote: false, initialVoters: [] } }
    await this.save({
      hardState: { term: epoch, vote: 0, commit: epoch },
      entries: [],
      snapshot: { index: epoch, term: epoch, data }
    })
  }

  /**
   * Makes a snapshot of applied entries durable, then drops the entries before `keepFrom`, which is at most the
   * snapshot's index + 1. Saves go on meanwhile. Does nothing when there is a newer snapshot. False when the volume has
   * no space for the snapshot. Rejects as `save`.
   */
  compactTo(snapshot: Snapshot, keepFrom: number): Promise<boolean> {
    return this.#compactions.run(async () => {
      if (snapshot.index <= this.#state.snapshot.index) return true
      if (!(await this.#guarded(() => this.#hasSpaceFor(snapshot)))) return false
      const from = this.#log.firstIndex
      await this.#writes.run(() => this.#guarded(() => this.#compact(snapshot, keepFrom)))
      await this.#deleteCompacted(from, this.#log.firstIndex, (task) => this.#writes.run(() => this.#guarded(task)))
      await this.#guarded(() => this.#pruneSnapshots())
      return true
    })
  }

  /**
   * Path of a file that was removed or replaced while the store is open, so that durable state is lost; undefined =
   * none. See KeyValueStore.lostFile.
   */
  async lostFile(): Promise<string | undefined> {
    const { kv, held, snapshots } = this.#parts
    for (const [path, identity] of held) {
      const found = await this.#disk.identityOf(path)
      if (found === undefined || found !== identity) return path
    }
    const { snapshot } = this.#state
    for (const path of [identityPathIn(this.#dir), ...(snapshot.index > 0 ? [snapshots.pathOf(snapshot)] : [])]) {
      if (!(await this.#disk.exists(path))) return path
    }
    return kv.lostFile()
  }

  /** Must be called every second or so with the free space of the volume. Rejects with DiskError. */
  measured(space: DiskSpace): Promise<void> {
    return this.#parts.volume.measured(space)
  }

  /** Rejects the calls that wait for space on a full volume. */
  stopWaiting(): void {
    this.#parts.volume.close()
  }

  /** Resolves when running calls have ended and everything is released. Later calls reject. */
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

  // ---- one write at a time --------------------------------------------------------------------------------

  /** After a failed write the content of the disk is unknown, so no other write may follow. */
  async #guarded<T>(task: () => Promise<T>): Promise<T> {
    if (this.#closed) throw weirError('KAFKA_STORAGE_ERROR', `the Raft store in ${this.#dir} is closed`)
    if (this.#failure !== undefined) {
      throw new WeirError(
        fault(
          'KAFKA_STORAGE_ERROR',
          `the Raft store in ${this.#dir} failed before, so what it holds is unknown`,
          'see the first failure; restart this controller once its disk is well'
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

  async #save(change: Change): Promise<void> {
    const { hardState = this.#state.hardState, voterState = this.#state.voterState, entries, snapshot } = change
    const stays = hardState === this.#state.hardState && voterState === this.#state.voterState
    if (stays && entries.length === 0 && snapshot === undefined) return
    this.#checkVoterState(voterState)
    this.#checkHardState(hardState)
    const { firstIndex: from, lastIndex: lastBefore } = this.#log
    let ops = snapshot === undefined ? [] : await this.#install(snapshot)
    const meta = snapshot ?? this.#state.snapshot
    if (entries.length > 0) this.#checkEntries(entries, hardState, meta)
    const last = entries.at(-1)?.index ?? this.#log.lastIndex
    assert(hardState.commit <= last, () => `commit ${hardState.commit} within a log that ends with ${last}`)
    for (const group of groups(entries)) {
      this.#append(group, meta, ops)
      await this.#write(ops, hardState, voterState, meta)
      ops = []
    }
    // Written after LevelDB, never at the same time: if a crash came in between, a record ahead of LevelDB would refuse
    // the next start.
    await this.#parts.guard.write(guardRecordOf(this.#state))
    if (snapshot === undefined) return
    await this.#deleteCompacted(from, Math.min(this.#log.firstIndex, lastBefore + 1), (task) => task())
    await this.#pruneSnapshots()
  }

  async #compact(snapshot: Snapshot, keepFrom: number): Promise<void> {
    if (snapshot.index <= this.#state.snapshot.index) return
    assert(
      this.#log.termAt(snapshot.index) === snapshot.term,
      () => `snapshot ${snapshot.index}-${snapshot.term} is of an entry of the log`
    )
    assert(keepFrom <= snapshot.index + 1, () => `entries from ${keepFrom} on do not continue ${snapshot.index}`)
    this.#log.dropBefore(keepFrom)
    await this.#write([], this.#state.hardState, this.#state.voterState, snapshot)
    await this.#parts.guard.write(guardRecordOf(this.#state))
  }

  /**
   * Writes the snapshot file. False when the volume is full: the log can do without a snapshot, and needs the reserve
   * more.
   */
  async #hasSpaceFor(snapshot: Snapshot): Promise<boolean> {
    try {
      await this.#parts.snapshots.write(snapshot)
      return true
    } catch (error) {
      if (!isForLackOfSpace(error)) throw error
      return false
    }
  }

  /**
   * Lets the log begin behind a received snapshot. The operations returned delete the entries there if they do not
   * match it.
   */
  async #install(snapshot: Snapshot): Promise<KvOp[]> {
    assert(
      snapshot.index > this.#state.snapshot.index,
      () => `snapshot ${snapshot.index} after ${this.#state.snapshot.index}`
    )
    await this.#parts.volume.retry(() => this.#parts.snapshots.write(snapshot))
    if (this.#log.termAt(snapshot.index) === snapshot.term) {
      this.#log.dropBefore(snapshot.index + 1)
      return []
    }
    const ops = deletes(snapshot.index + 1, this.#log.lastIndex + 1)
    this.#log.restartAt(snapshot.index + 1)
    return ops
  }

  /** Adds to `ops` the operations that store `group` and delete all entries behind it. */
  #append(group: readonly Entry[], snapshot: SnapshotMeta, ops: KvOp[]): void {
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
    for (const op of deletes(this.#log.lastIndex + 1, end)) ops.push(op)
  }

  /** Writes one synced batch: `ops`, and the state record that describes the log after them. */
  async #write(
    ops: readonly KvOp[],
    hardState: HardState,
    { canVote, initialVoters }: StoreState['voterState'],
    { index, term }: SnapshotMeta
  ): Promise<void> {
    const { firstIndex, lastIndex } = this.#log
    const state: StoreState = {
      sequence: this.#state.sequence + 1,
      // Between two groups of one save the log may end before the commit index. A snapshot covers only committed
      // entries.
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

  // ---- checks: a broken promise is a programmer error, and must not reach the disk --------------------------

  #checkHardState(next: HardState): void {
    const { term, vote } = this.#state.hardState
    assert(next.term >= term, () => `term ${next.term} after ${term}`)
    assert(
      next.term > term || vote === 0 || next.vote === vote,
      () => `vote for ${next.vote} after one for ${vote} in term ${term}`
    )
  }

  #checkVoterState(next: StoreState['voterState']): void {
    const { canVote, initialVoters } = this.#state.voterState
    assert(next.canVote || !canVote, 'a voter never becomes non-voting again')
    assert(
      next.canVote || initialVoters.length === 0 || next.initialVoters === initialVoters,
      'the voter set is fixed once'
    )
  }

  #checkEntries(entries: readonly Entry[], { term }: HardState, snapshot: SnapshotMeta): void {
    const from = entries[0]!.index
    const { commit } = this.#state.hardState
    assert(
      from > Math.max(commit, snapshot.index) && from <= this.#log.lastIndex + 1,
      () =>
        `entry ${from} continues a log that is committed up to ${commit}, has snapshot ${snapshot.index} ` +
        `and ends with ${this.#log.lastIndex}`
    )
    let previous = this.#log.termAt(from - 1) ?? snapshot.term
    for (const [at, entry] of entries.entries()) {
      assert(entry.index === from + at, () => `entry ${entry.index} follows ${from + at - 1}`)
      assert(
        entry.term >= previous && entry.term <= term,
        () => `entry ${entry.index} of term ${entry.term} in [${previous}, ${term}]`
      )
      assert(
        entry.data.length <= ENTRY_BYTES_MAX,
        () => `entry ${entry.index} of ${entry.data.length} bytes within ${ENTRY_BYTES_MAX}`
      )
      previous = entry.term
    }
  }

  // ---- tidying ----------------------------------------------------------------------------------------------

  /** Deletes the compacted entries [from, to). If a crash interrupts this, the next `open` completes it. */
  async #deleteCompacted(from: number, to: number, run: (task: () => Promise<void>) => Promise<void>): Promise<void> {
    for (let at = from; at < to; at += DELETE_BATCH) {
      const ops = deletes(at, Math.min(at + DELETE_BATCH, to))
      await run(() => this.#parts.kv.write(ops, 'lazy'))
    }
  }

  /** Keeps the newest snapshot and the one before it. */
  async #pruneSnapshots(): Promise<void> {
    const { snapshots } = this.#parts
    const older = (await snapshots.list()).filter(({ index }) => index < this.#state.snapshot.index)
    for (const meta of older.slice(1)) await snapshots.remove(meta)
  }
}

function deletes(from: number, to: number): KvOp[] {
  const ops: KvOp[] = []
  for (let index = from; index < to; index++) ops.push({ kind: 'delete', key: entryKey(index) })
  return ops
}

/** Splits entries into groups of at most ENTRY_BYTES_MAX data bytes; one empty group when there are none. */
function groups(entries: readonly Entry[]): readonly (readonly Entry[])[] {
  const all: Entry[][] = []
  let group: Entry[] = []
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
