// Tracks which node owns a data directory (`meta.properties` and the lock file), and whether the previous process shut
// down cleanly.

import { weirError } from '../../../src/base/error-code.ts'
import { DiskError, type Disk, type DiskLock, type Random } from '../../../src/ports.ts'
import { CLEAN_SHUTDOWN_FILE } from '../../../src/storage/file-names.ts'
import { encodeProperties, IDENTITY_FILE, parseProperties } from '../../../src/storage/properties.ts'
import { readSmallFile, writeSmallFile } from '../../../src/storage/small-file.ts'
import { parseUuidText, uuidText } from '../../../src/storage/uuid-text.ts'

const LOCK_FILE = '.lock'
/**
 * The error codes that indicate missing write access to a directory. This process cannot have created entries in such a
 * directory.
 */
const NO_ACCESS: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS'])

export interface DataDirIdentity {
  readonly clusterId: string
  readonly nodeId: number
  readonly directoryId: string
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

/**
 * Returns a function that detects whether the locked data directory has been deleted or replaced. The function resolves
 * with the path of the missing or replaced file, or with undefined if the directory is intact. Must be called while the
 * lock is held.
 */
export async function createOwnershipCheck(disk: Disk, dir: string): Promise<() => Promise<string | undefined>> {
  const lock = `${dir}/${LOCK_FILE}`
  const held = await disk.identityOf(lock)
  return async () => {
    const found = await disk.identityOf(lock)
    if (found === undefined || found !== held) return lock
    // An operator may have replaced meta.properties with an edited copy, so it does not have to be the same file. It
    // only has to exist.
    const identity = `${dir}/${IDENTITY_FILE}`
    return (await disk.exists(identity)) ? undefined : identity
  }
}

/**
 * Reads the identity file of `dir`, or creates the file if the directory is new. Rejects with WeirError
 * INCONSISTENT_CLUSTER_ID if the directory belongs to another cluster. Rejects with KAFKA_STORAGE_ERROR if the
 * directory belongs to another node, or if the identity file is invalid.
 */
export async function claimDirectory(
  disk: Disk,
  dir: string,
  configured: { readonly clusterId: string; readonly nodeId: number },
  random: Random
): Promise<DataDirIdentity> {
  const path = `${dir}/${IDENTITY_FILE}`
  const text = await readSmallFile(disk, path)
  if (text === undefined) {
    const identity = { ...configured, directoryId: random.id() }
    await syncParents(disk, dir)
    await writeSmallFile(
      disk,
      path,
      encodeProperties({
        version: 1,
        'cluster.id': identity.clusterId,
        'node.id': identity.nodeId,
        'directory.id': uuidText(identity.directoryId)
      })
    )
    return identity
  }
  const found = new Map(parseProperties(text))
  const clusterId = found.get('cluster.id')
  const nodeId = found.get('node.id')
  const directoryId = parseUuidText(found.get('directory.id') ?? '')
  if (found.get('version') !== '1' || clusterId === undefined || nodeId === undefined || directoryId === undefined) {
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `${path} is not a valid version 1 identity file`,
      'restore the file from a backup, or start with an empty data.dir'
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
      'fix the node.id or data.dir setting'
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
  const text = (await readSmallFile(disk, `${dir}/${CLEAN_SHUTDOWN_FILE}`)) ?? ''
  const epoch = /^\{"version":0,"brokerEpoch":(\d{1,16})\}$/.exec(text.trim())?.[1]
  return epoch === undefined ? -1 : Number(epoch)
}

/** Writes the clean-shutdown file. This must be the last write of a clean shutdown. */
export function writeCleanShutdown(disk: Disk, dir: string, brokerEpoch: number): Promise<void> {
  return writeSmallFile(disk, `${dir}/${CLEAN_SHUTDOWN_FILE}`, `{"version":0,"brokerEpoch":${brokerEpoch}}`)
}
