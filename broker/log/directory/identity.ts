// Tracks which node owns a data directory (`meta.properties` and the lock file), and whether the previous process shut
// down cleanly.

import { WeirError, weirError } from '../../../src/lib/base/error-code.ts'
import { DiskError, type Disk, type DiskLock, type Logger, type Random } from '../../../src/lib/ports.ts'
import { CLEAN_SHUTDOWN_FILE } from '../../../src/lib/storage/file-names.ts'
import { encodeProperties, IDENTITY_FILE, parseProperties } from '../../../src/lib/storage/properties.ts'
import type { DataDirIdentity } from '../../../src/lib/storage/replica-state.ts'
import { readSmallFile, writeSmallFile } from '../../../src/lib/storage/small-file.ts'
import { readTextOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'
import { parseUuidText, uuidText } from '../../../src/lib/storage/uuid-text.ts'

export const LOCK_FILE = '.lock'
/**
 * The error codes that indicate missing write access to a directory. This process cannot have created entries in such a
 * directory.
 */
const NO_ACCESS: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS'])

/** Says that the directory has a replica state, so that its loss is not mistaken for a directory of release 0.3. */
const STATE_PROPERTY = 'replica.state.version'

interface ClaimOptions extends Omit<DataDirIdentity, 'directoryId'> {
  readonly disk: Disk
  readonly dir: string
  readonly random: Random
}

/** Locks the data directory. Rejects with WeirError KAFKA_STORAGE_ERROR if another process holds the lock. */
export async function lockDirectory(disk: Disk, dir: string): Promise<DiskLock> {
  try {
    return await disk.lock(`${dir}/${LOCK_FILE}`)
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'EBUSY') throw error
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `data.dir ${dir} is in use by another process (${error.message})`,
      'stop the other process, or configure a different data.dir for this node'
    )
  }
}

export function encodeIdentity({ clusterId, directoryId, nodeId }: DataDirIdentity, hasReplicaState: boolean): string {
  return encodeProperties({
    version: 1,
    'cluster.id': clusterId,
    'node.id': nodeId,
    'directory.id': uuidText(directoryId),
    ...(hasReplicaState && { [STATE_PROPERTY]: 1 })
  })
}

/**
 * Returns the identity of a directory, and creates its identity file if there is none. The identity that is `stored` in
 * the replica state has a checksum, and therefore overrides that file. Rejects with WeirError INCONSISTENT_CLUSTER_ID
 * if the directory belongs to another cluster. Rejects with KAFKA_STORAGE_ERROR if the directory belongs to another
 * node, or if its only identity is invalid.
 */
export async function claimDirectory(
  options: ClaimOptions,
  stored: DataDirIdentity | undefined
): Promise<{ readonly identity: DataDirIdentity; readonly hasReplicaState: boolean }> {
  const { clusterId, dir, disk, nodeId, random } = options
  const path = `${dir}/${IDENTITY_FILE}`
  let text = stored === undefined ? await readSmallFile(disk, path) : encodeIdentity(stored, true)
  const isMissing = stored === undefined ? text === undefined : !(await disk.exists(path))
  text ??= encodeIdentity({ clusterId, nodeId, directoryId: random.id() }, false)
  const found = new Map(parseProperties(text))
  const identity = checkIdentity(path, found, options)
  if (isMissing) {
    await syncParents(disk, dir)
    await writeSmallFile(disk, path, text)
  }
  return { identity, hasReplicaState: found.has(STATE_PROPERTY) }
}

/**
 * Deletes the identity file unless it names this node, so that the directory gets a new id. This is only for a disk that
 * has corrupted the replica state, on which a mismatch is further corruption.
 */
export async function discardCorruptIdentity(options: ClaimOptions, logger: Logger): Promise<void> {
  const path = `${options.dir}/${IDENTITY_FILE}`
  try {
    checkIdentity(path, new Map(parseProperties((await readTextOrEmpty(options.disk, path)) ?? '')), options)
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    logger.error('every copy of the identity is corrupt, assigning a new directory id', { reason: error.message })
    await options.disk.remove(path)
  }
}

function checkIdentity(path: string, found: ReadonlyMap<string, string>, configured: ClaimOptions): DataDirIdentity {
  const clusterId = found.get('cluster.id')
  const nodeId = found.get('node.id')
  const directoryId = parseUuidText(found.get('directory.id') ?? '')
  if (found.get('version') !== '1' || clusterId === undefined || nodeId === undefined || directoryId === undefined) {
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `${path} is not a valid version 1 identity file`,
      'restore the file from a backup, or start with an empty data.dir, but keep any process.* directories, ' +
        'which belong to other brokers'
    )
  }
  if (found.get('role') === 'controller') {
    throw weirError('KAFKA_STORAGE_ERROR', `${path} belongs to a controller`, 'use a separate data.dir for this broker')
  }
  if (clusterId !== configured.clusterId) {
    throw weirError(
      'INCONSISTENT_CLUSTER_ID',
      `${path} belongs to cluster.id ${clusterId}, but this node is configured for ${configured.clusterId}`,
      'fix the cluster.id or data.dir setting'
    )
  }
  if (nodeId !== String(configured.nodeId)) {
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `${path} belongs to node.id ${nodeId}, but this node is configured for node.id ${configured.nodeId}`,
      'fix the node.id or data.dir setting; a new broker that first started with a wrong node.id needs a new data.dir'
    )
  }
  return { clusterId, nodeId: configured.nodeId, directoryId }
}

/** Makes the directory entries of `dir` and its ancestors durable, stopping at the first inaccessible ancestor. */
async function syncParents(disk: Disk, dir: string): Promise<void> {
  for (let end = dir.lastIndexOf('/'); end >= 0; end = end === 0 ? -1 : dir.lastIndexOf('/', end - 1)) {
    try {
      await disk.syncDir(dir.slice(0, end) || '/')
    } catch (error) {
      if (error instanceof DiskError && NO_ACCESS.has(error.code)) return
      throw error
    }
  }
}

/** Returns the broker epoch of the last clean shutdown, or -1 if the clean-shutdown file is missing or corrupt. */
export async function readCleanShutdown(disk: Disk, dir: string): Promise<number> {
  const text = (await readTextOrEmpty(disk, `${dir}/${CLEAN_SHUTDOWN_FILE}`)) ?? ''
  const epoch = /^\{"version":0,"brokerEpoch":(\d{1,16})\}$/.exec(text.trim())?.[1]
  return epoch === undefined ? -1 : Number(epoch)
}

/** Writes the clean-shutdown file. This must be the last write of a clean shutdown. */
export function writeCleanShutdown(disk: Disk, dir: string, brokerEpoch: number): Promise<void> {
  return writeSmallFile(disk, `${dir}/${CLEAN_SHUTDOWN_FILE}`, `{"version":0,"brokerEpoch":${brokerEpoch}}`)
}
