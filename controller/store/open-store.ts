// Opens and checks all parts of a Raft store, in an order that a crash may interrupt anywhere.

import { dirname } from 'node:path'

import { weirError, type Result } from '../../src/base/error-code.ts'
import {
  DiskError,
  type Disk,
  type DiskLock,
  type KeyValueStore,
  type KvOp,
  type Logger,
  type OpenKeyValueStore,
  type Random,
  type Timers
} from '../../src/ports.ts'
import { rejectKafkaDirectory } from '../../src/storage/kafka-directory.ts'
import { FullVolume } from './full-volume.ts'
import { lockDirectory, lockPathIn, readIdentity, writeIdentity } from './directory-identity.ts'
import { ReopeningStore } from './reopening-store.ts'
import { setDamagedTablesAside } from './level-tables.ts'
import { EMPTY_STATE, loadEntries, loadSnapshot, loadState, guardRecordOf, type Loaded } from './load-store.ts'
import { STATE_KEY, encodeState, entryKey, type StoreState } from './log-codec.ts'
import { SnapshotFiles } from './snapshot-files.ts'
import { damagedState } from './damaged-state.ts'
import { RollbackGuard, guardPathIn } from './rollback-guard.ts'

export interface RaftStoreOptions {
  readonly disk: Disk
  readonly openKeyValueStore: OpenKeyValueStore
  /** Data directory of this controller, used by no other process. */
  readonly dir: string
  readonly nodeId: number
  readonly clusterId: string
  /** Identifies the set of voters; one line of text. */
  readonly votersHash: string
  readonly logger: Logger
  readonly timers: Timers
  /** Draws the id of a new directory. */
  readonly random: Pick<Random, 'id'>
  /** Also opens a store whose recovery was interrupted. */
  readonly forRecovery?: boolean
}

/** The parts of an open store. */
export interface StoreParts {
  readonly kv: KeyValueStore
  readonly guard: RollbackGuard
  readonly snapshots: SnapshotFiles
  readonly lock: DiskLock
  readonly volume: FullVolume
  /** Path → identity of the files that stay open with the store. */
  readonly held: ReadonlyMap<string, string | undefined>
}

export interface OpenedStore {
  readonly parts: StoreParts
  readonly directoryId: string
  readonly recoveryEpoch: number
  readonly state: StoreState
  readonly loaded: Loaded
}

type Checked = Pick<OpenedStore, 'state'> & { readonly loaded: Omit<Loaded, 'voterState'> }

/** Compacted entries left by a crash that are deleted at a time. */
const DELETE_BATCH = 64
/** Hexadecimal digits of the directory id that make the store id: 48 bits, which a number holds exactly. */
const STORE_ID_DIGITS = 12
/** With these errors a parent directory is not ours, so this process did not make it. */
const NOT_OURS: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS'])

/** Rejects as RaftStore.open does. Nothing stays open then. */
export async function openStore(options: RaftStoreOptions): Promise<OpenedStore> {
  const { disk, dir } = options
  await disk.makeDir(dir)
  await rejectKafkaDirectory(disk, dir)
  const undo: (() => Promise<void>)[] = []
  try {
    const lock = await lockDirectory(disk, dir)
    undo.push(() => lock.release())
    const identity = await readIdentity(disk, dir, options)
    const guard = await openGuard(options, identity === undefined)
    undo.push(() => guard.close())
    const volume = new FullVolume(options)
    const kv = await ReopeningStore.open({
      volume,
      open: () => openLevel(options, identity === undefined && guard.current.sequence === 0),
      check: async (again) => {
        orDamaged(dir, await loadState(again, guard.current))
      }
    })
    undo.push(() => kv.close())
    const snapshots = await SnapshotFiles.open(disk, `${dir}/snapshots`)
    const { state, loaded } = await checkStore(options, { kv, guard, snapshots })
    const recoveryEpoch = identity?.recoveryEpoch ?? 0
    if (state.lastIndex > 0 && state.lastTerm < recoveryEpoch && options.forRecovery !== true) {
      throw weirError(
        'KAFKA_STORAGE_ERROR',
        `the recovery of the quorum in ${dir} was interrupted`,
        'run `weir quorum recover` again'
      )
    }
    const directoryId = identity?.directoryId ?? (await claimDirectory(options, state))
    // Also in an old directory: the process that made it may have been killed before its names were durable.
    await disk.syncDir(dir)
    const voterState = { storeId: storeIdOf(directoryId), ...state.voterState }
    const parts = { kv, guard, snapshots, lock, volume, held: await identities(disk, dir) }
    return { parts, directoryId, recoveryEpoch, state, loaded: { ...loaded, voterState } }
  } catch (error) {
    for (const step of undo.toReversed()) await step()
    // Files that contradict each other count as damaged state.
    if (error instanceof DiskError && error.code === 'EBADMSG') throw damagedState(dir, error.message)
    throw error
  }
}

async function identities(disk: Disk, dir: string): Promise<ReadonlyMap<string, string | undefined>> {
  const paths = [lockPathIn(dir), guardPathIn(dir)]
  return new Map(await Promise.all(paths.map(async (path) => [path, await disk.identityOf(path)] as const)))
}

/** Syncs the parents of `dir`, as far up as this process may have made directories. */
async function syncParents(disk: Disk, dir: string): Promise<void> {
  for (let parent = dirname(dir), child = dir; parent !== child; child = parent, parent = dirname(parent)) {
    try {
      await disk.syncDir(parent)
    } catch (error) {
      if (error instanceof DiskError && NOT_OURS.has(error.code)) return
      throw error
    }
  }
}

/**
 * In a new directory the rollback guard's file is made first and the identity last, so a directory with an identity
 * must have that file.
 */
async function openGuard({ disk, dir }: RaftStoreOptions, isNew: boolean): Promise<RollbackGuard> {
  const found = await RollbackGuard.open(disk, dir)
  if (found !== undefined) return found
  if (!isNew) throw damagedState(dir, 'the witness file is missing, so what this controller promised is unknown')
  return RollbackGuard.create(disk, dir, guardRecordOf(EMPTY_STATE))
}

/**
 * Opens LevelDB. It cannot open what a power loss during its very first start leaves. If nothing was ever promised,
 * that is deleted and LevelDB starts empty.
 */
async function openLevel({ disk, dir, openKeyValueStore }: RaftStoreOptions, isNew: boolean): Promise<KeyValueStore> {
  const path = `${dir}/meta`
  await setDamagedTablesAside(disk, path)
  try {
    return await openKeyValueStore(path)
  } catch (error) {
    if (!isNew || !(error instanceof DiskError) || error.code !== 'EBADMSG') throw error
    await disk.remove(path)
    return openKeyValueStore(path)
  }
}

async function checkStore(
  { dir, logger }: RaftStoreOptions,
  { kv, guard, snapshots }: Pick<StoreParts, 'kv' | 'guard' | 'snapshots'>
): Promise<Checked> {
  const state = orDamaged(dir, await loadState(kv, guard.current))
  const entries = orDamaged(dir, await loadEntries(kv, state))
  const snapshot = orDamaged(dir, await loadSnapshot(snapshots, state, entries, logger))
  if (state.hardState.commit > state.lastIndex) {
    throw damagedState(dir, `entries up to ${state.hardState.commit} are committed, the last one is ${state.lastIndex}`)
  }
  await deleteCompacted(kv, state.firstIndex)
  for (const meta of await snapshots.list()) {
    if (meta.index > state.snapshot.index) await snapshots.remove(meta)
  }
  // From here on the node acts on this state. So it must be durable, as after a kill it may be in the page cache only,
  // and the rollback guard must have recorded it.
  if (state.sequence > guard.current.sequence) {
    await kv.write([{ kind: 'put', key: STATE_KEY, value: encodeState(state) }], 'sync')
    await guard.write(guardRecordOf(state))
  }
  return { state, loaded: { hardState: state.hardState, snapshot, entries } }
}

function orDamaged<T>(dir: string, result: Result<T>): T {
  if (!result.ok) throw damagedState(dir, result.fault.message)
  return result.value
}

/** Deletes entries before `firstIndex`. A compaction first moves `firstIndex` and deletes the entries later. */
async function deleteCompacted(kv: KeyValueStore, firstIndex: number): Promise<void> {
  for (;;) {
    const page = await kv.range(entryKey(0), entryKey(firstIndex), DELETE_BATCH)
    if (page.length === 0) return
    await kv.write(
      page.map(({ key }): KvOp => ({ kind: 'delete', key })),
      'lazy'
    )
  }
}

/** The store id as Raft uses it: practically unique, and never 0. */
function storeIdOf(directoryId: string): number {
  return 1 + Number.parseInt(directoryId.slice(0, STORE_ID_DIGITS), 16)
}

/** Writes the identity of a new directory. */
async function claimDirectory(options: RaftStoreOptions, state: StoreState): Promise<string> {
  const { disk, dir, nodeId, clusterId, votersHash, random } = options
  if (state.sequence > 0) {
    throw damagedState(dir, 'it has been used, but meta.properties, which says by whom, is missing')
  }
  const directoryId = random.id()
  await syncParents(disk, dir)
  await writeIdentity(disk, dir, { nodeId, clusterId, votersHash, directoryId, recoveryEpoch: 0 })
  return directoryId
}
