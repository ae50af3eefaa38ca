// Opens and validates all components of a Raft store. The steps are ordered so that a crash at any point is safe.

import { dirname } from 'node:path'

import { weirError, type Result } from '../../src/lib/base/error-code.ts'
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
} from '../../src/lib/ports.ts'
import { writeSmallFile } from '../../src/lib/storage/small-file.ts'
import { rejectKafkaDirectory } from '../../src/lib/storage/kafka-directory.ts'
import { FullVolume } from './full-volume.ts'
import { lockDirectory, lockPathIn, readIdentity, votersMismatch, writeIdentity } from './directory-identity.ts'
import { ReopeningStore } from './reopening-store.ts'
import { quarantineCorruptTables } from './level-tables.ts'
import {
  EMPTY_STATE,
  loadEntries,
  loadSnapshot,
  loadState,
  guardRecordOf,
  storedMembership,
  type LoadedStore
} from './load-store.ts'
import { STATE_KEY, encodeState, entryKey, type StoreState } from './log-codec.ts'
import { SnapshotFiles } from './snapshot-files.ts'
import { StoredSecrets, type SecretFinder } from './stored-secrets.ts'
import { corruptStateError } from './corrupt-state.ts'
import { RollbackGuard, guardPathIn } from './rollback-guard.ts'

export interface RaftStoreOptions {
  readonly disk: Disk
  readonly openKeyValueStore: OpenKeyValueStore
  /** The data directory of this controller. No other process may use it. */
  readonly dir: string
  readonly nodeId: number
  readonly clusterId: string
  /** A single line of text that identifies the configured controllers. */
  readonly votersHash: string
  /**
   * The value of `quorum.join`. If it is set, or if the store records a membership, `votersHash` may differ from the
   * one with which the directory was created.
   */
  readonly join?: boolean
  readonly logger: Logger
  readonly timers: Timers
  /** Generates the id of a new directory. */
  readonly random: Pick<Random, 'id'>
  /** If true, the store is opened even if an earlier quorum recovery was interrupted. */
  readonly forRecovery?: boolean
  /** Before data with a secret is written, the log and the snapshots are closed to other users of the host. */
  readonly secretsIn?: SecretFinder
}

/** The components of an open store. */
export interface StoreComponents {
  readonly kv: KeyValueStore
  readonly guard: RollbackGuard
  readonly snapshots: SnapshotFiles
  readonly secrets: StoredSecrets
  readonly lock: DiskLock
  readonly volume: FullVolume
  /** Maps the path of each file that the store keeps open to its file identity, to detect removal or replacement. */
  readonly openFiles: ReadonlyMap<string, string | undefined>
}

export interface OpenedStore {
  readonly parts: StoreComponents
  readonly isNew: boolean
  readonly directoryId: string
  readonly recoveryEpoch: number
  readonly votersHash: string
  readonly state: StoreState
  readonly loaded: LoadedStore
}

type CheckedStore = Pick<OpenedStore, 'state'> & { readonly loaded: Omit<LoadedStore, 'voterState'> }

const LOG_DIR = 'meta'
const SNAPSHOT_DIR = 'snapshots'
/** An empty file which shows that deleted entries may contain secrets. */
const SECRETS_FLAG = 'had-secrets'
/** The batch size for deleting compacted entries that were left behind by a crash. */
const DELETE_BATCH = 64
/**
 * The number of hex digits of the directory id that form the store id. A JavaScript number can hold these 48 bits
 * without losing precision.
 */
const STORE_ID_DIGITS = 12
/**
 * The error codes which show that an ancestor directory is read-only. Such a directory needs no sync, because this
 * process cannot have created anything in it.
 */
const NOT_WRITABLE_CODES: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS'])

/** Opens the store. Rejects with the same errors as `RaftStore.open`, after closing everything that it opened. */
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
        valueOrThrow(dir, await loadState(again, guard.current))
      }
    })
    undo.push(() => kv.close())
    const snapshots = await SnapshotFiles.open(disk, `${dir}/${SNAPSHOT_DIR}`)
    const { state, loaded } = await checkStore(options, { kv, guard, snapshots })
    // A crash may have interrupted an erasure after its entries were deleted.
    if (await disk.exists(`${dir}/${SECRETS_FLAG}`)) {
      await eraseCompacted(options, kv, state.firstIndex)
      await removeDamagedSnapshots(snapshots, loaded.snapshot?.index ?? 0)
    }
    const secrets = await findSecrets(options, snapshots, loaded)
    if (!secrets.isEmpty) await volume.retry(() => prepareForSecrets(disk, dir))
    const { recoveryEpoch = 0, votersHash = options.votersHash } = identity ?? {}
    if (votersHash !== options.votersHash && options.join !== true && storedMembership(loaded) === undefined) {
      throw votersMismatch(dir, votersHash, options.votersHash)
    }
    if (state.lastIndex > 0 && state.lastTerm < recoveryEpoch && options.forRecovery !== true) {
      throw weirError(
        'KAFKA_STORAGE_ERROR',
        `quorum recovery in ${dir} was interrupted`,
        'run `weir quorum recover` again'
      )
    }
    const directoryId = identity?.directoryId ?? (await claimDirectory(options, state))
    if (recoveryEpoch < guard.current.recoveryEpoch) {
      throw corruptStateError(
        dir,
        `meta.properties has recovery epoch ${recoveryEpoch}, but the witness file has ${guard.current.recoveryEpoch}`
      )
    }
    if (identity?.hasFileCheck === false && options.forRecovery !== true) {
      await volume.retry(() => writeIdentity(disk, dir, identity))
    }
    // Sync even an existing directory, because the process that created it may have been killed before syncing it.
    await disk.syncDir(dir)
    const voterState = { storeId: storeIdOf(directoryId), ...state.voterState }
    const parts = { kv, guard, snapshots, secrets, lock, volume, openFiles: await identities(disk, dir) }
    const isNew = identity === undefined
    return { parts, isNew, directoryId, recoveryEpoch, votersHash, state, loaded: { ...loaded, voterState } }
  } catch (error) {
    for (const step of undo.toReversed()) await step()
    // LevelDB reports inconsistent files as EBADMSG, which means that the state is corrupt.
    if (error instanceof DiskError && error.code === 'EBADMSG') throw corruptStateError(dir, error.message)
    throw error
  }
}

/** A damaged snapshot cannot be searched for secrets, and cannot replace a later one. */
async function removeDamagedSnapshots(snapshots: SnapshotFiles, beforeIndex: number): Promise<void> {
  for (const meta of await snapshots.list()) {
    if (meta.index < beforeIndex && !(await snapshots.read(meta)).ok) await snapshots.remove(meta)
  }
}

async function findSecrets({ secretsIn }: RaftStoreOptions, snapshots: SnapshotFiles, loaded: CheckedStore['loaded']) {
  const secrets = new StoredSecrets(secretsIn)
  secrets.add(loaded)
  for (const meta of secretsIn === undefined ? [] : await snapshots.list()) {
    if (meta.index === loaded.snapshot?.index) continue
    const older = await snapshots.read(meta)
    if (older.ok) secrets.add({ entries: [], snapshot: older.value })
  }
  return secrets
}

/** Removes the deleted entries before `firstIndex` from LevelDB's files, and the tables that a crash left unfinished. */
export async function eraseCompacted(
  { dir, disk }: RaftStoreOptions,
  kv: KeyValueStore,
  firstIndex: number
): Promise<void> {
  if (firstIndex === 1) return
  await kv.erase?.(entryKey(1), entryKey(firstIndex - 1))
  for (const name of await disk.list(`${dir}/${LOG_DIR}`)) {
    if (name.endsWith('.damaged')) await disk.remove(`${dir}/${LOG_DIR}/${name}`)
  }
}

export async function prepareForSecrets(disk: Disk, dir: string): Promise<void> {
  for (const name of [LOG_DIR, SNAPSHOT_DIR]) await disk.makeDir(`${dir}/${name}`, { isPrivate: true })
  const flag = `${dir}/${SECRETS_FLAG}`
  if (!(await disk.exists(flag))) await writeSmallFile(disk, flag, new Uint8Array(0))
}

async function identities(disk: Disk, dir: string): Promise<ReadonlyMap<string, string | undefined>> {
  const paths = [lockPathIn(dir), guardPathIn(dir)]
  return new Map(await Promise.all(paths.map(async (path) => [path, await disk.identityOf(path)] as const)))
}

/** Syncs every ancestor of `dir` that this process may have created. */
async function syncParents(disk: Disk, dir: string): Promise<void> {
  for (let parent = dirname(dir), child = dir; parent !== child; child = parent, parent = dirname(parent)) {
    try {
      await disk.syncDir(parent)
    } catch (error) {
      if (error instanceof DiskError && NOT_WRITABLE_CODES.has(error.code)) return
      throw error
    }
  }
}

/**
 * Opens the rollback guard, or creates it if the data directory is new. The guard file is created before the identity
 * file, so a directory that has an identity must also have a guard file.
 */
async function openGuard({ disk, dir }: RaftStoreOptions, isNew: boolean): Promise<RollbackGuard> {
  const found = await RollbackGuard.open(disk, dir)
  if (found !== undefined) return found
  if (!isNew) throw corruptStateError(dir, 'the file named "witness" is missing, so lost writes cannot be detected')
  return RollbackGuard.create(disk, dir, guardRecordOf(EMPTY_STATE, 0))
}

/**
 * Opens LevelDB. A power loss during LevelDB's very first start can leave files that it cannot open. If the store has
 * never acknowledged a write, those files are deleted and LevelDB starts empty.
 */
async function openLevel({ disk, dir, openKeyValueStore }: RaftStoreOptions, isNew: boolean): Promise<KeyValueStore> {
  const path = `${dir}/${LOG_DIR}`
  await quarantineCorruptTables(disk, path)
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
  { kv, guard, snapshots }: Pick<StoreComponents, 'kv' | 'guard' | 'snapshots'>
): Promise<CheckedStore> {
  const state = valueOrThrow(dir, await loadState(kv, guard.current))
  const entries = valueOrThrow(dir, await loadEntries(kv, state))
  const snapshot = valueOrThrow(dir, await loadSnapshot(snapshots, state, entries, logger))
  if (state.hardState.commit > state.lastIndex) {
    throw corruptStateError(dir, `the commit index ${state.hardState.commit} exceeds the last index ${state.lastIndex}`)
  }
  await deleteCompacted(kv, state.firstIndex)
  for (const meta of await snapshots.list()) {
    if (meta.index > state.snapshot.index) await snapshots.remove(meta)
  }
  // If the previous process was killed, its last write may exist only in the page cache. The node is about to act on
  // this state, so sync the state to disk and then update the rollback guard.
  if (state.sequence > guard.current.sequence) {
    await kv.write([{ kind: 'put', key: STATE_KEY, value: encodeState(state) }], 'sync')
    await guard.write(guardRecordOf(state, guard.current.recoveryEpoch))
  }
  return { state, loaded: { hardState: state.hardState, snapshot, entries } }
}

function valueOrThrow<T>(dir: string, result: Result<T>): T {
  if (!result.ok) throw corruptStateError(dir, result.fault.message)
  return result.value
}

/** Deletes the entries before `firstIndex`, which remain on disk if a crash interrupted a compaction. */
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

/** Derives the Raft store id from the directory id. The result is practically unique and never 0. */
function storeIdOf(directoryId: string): number {
  return 1 + Number.parseInt(directoryId.slice(0, STORE_ID_DIGITS), 16)
}

/** Writes the identity file of a new directory and returns the directory id. */
async function claimDirectory(options: RaftStoreOptions, state: StoreState): Promise<string> {
  const { disk, dir, nodeId, clusterId, votersHash, random } = options
  if (state.sequence > 0) {
    throw corruptStateError(dir, 'the directory contains data, but its identity file meta.properties is missing')
  }
  const directoryId = random.id()
  await syncParents(disk, dir)
  await writeIdentity(disk, dir, { nodeId, clusterId, votersHash, directoryId, recoveryEpoch: 0 })
  return directoryId
}
