// Says which node a data directory belongs to (`meta.properties`, the lock), and whether its last process shut down
// cleanly.

import { weirError } from '../../../src/base/error-code.ts'
import { DiskError, type Disk, type DiskLock, type Random } from '../../../src/ports.ts'
import { CLEAN_SHUTDOWN_FILE } from '../../../src/storage/file-names.ts'
import { encodeProperties, IDENTITY_FILE, parseProperties } from '../../../src/storage/properties.ts'
import { readSmallFile, writeSmallFile } from '../../../src/storage/small-file.ts'
import { parseUuidText, uuidText } from '../../../src/storage/uuid-text.ts'

const LOCK_FILE = '.lock'
/** Errors for a directory in which this process cannot have created anything. */
const NO_ACCESS: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS'])

export interface Identity {
  readonly clusterId: string
  readonly nodeId: number
  readonly directoryId: string
}

/** Rejects with WeirError KAFKA_STORAGE_ERROR when another process holds the directory. */
export async function lockDirectory(disk: Disk, dir: string): Promise<DiskLock> {
  try {
    return await disk.lock(`${dir}/${LOCK_FILE}`)
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'EBUSY') throw error
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `data.dir ${dir} is in use by another process (${error.message})`,
      'stop that process, or give this node a data.dir of its own'
    )
  }
}

/**
 * Finds the path of a file that makes `dir` the one that this process has locked, once somebody has removed or replaced
 * it. To be called while the lock is held.
 */
export async function ownershipCheck(disk: Disk, dir: string): Promise<() => Promise<string | undefined>> {
  const lock = `${dir}/${LOCK_FILE}`
  const held = await disk.identityOf(lock)
  return async () => {
    const found = await disk.identityOf(lock)
    if (found === undefined || found !== held) return lock
    // Its identity is not compared: a person may have edited and replaced the file.
    const identity = `${dir}/${IDENTITY_FILE}`
    return (await disk.exists(identity)) ? undefined : identity
  }
}

/**
 * The identity of `dir`, written when the directory is new. Rejects with WeirError: INCONSISTENT_CLUSTER_ID, or
 * KAFKA_STORAGE_ERROR when the directory belongs to another node or its identity file is garbage.
 */
export async function claimDirectory(
  disk: Disk,
  dir: string,
  wanted: { readonly clusterId: string; readonly nodeId: number },
  random: Random
): Promise<Identity> {
  const path = `${dir}/${IDENTITY_FILE}`
  const text = await readSmallFile(disk, path)
  if (text === undefined) {
    const identity = { ...wanted, directoryId: random.id() }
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
      `${path} is not an identity file of version 1`,
      'restore the file from a backup, or start with an empty data.dir'
    )
  }
  if (found.get('role') === 'controller') {
    throw weirError('KAFKA_STORAGE_ERROR', `${path} belongs to a controller`, 'give this broker a data.dir of its own')
  }
  if (clusterId !== wanted.clusterId) {
    throw weirError(
      'INCONSISTENT_CLUSTER_ID',
      `${path} belongs to cluster.id ${clusterId}, this node is configured for ${wanted.clusterId}`,
      'correct cluster.id or data.dir'
    )
  }
  if (nodeId !== String(wanted.nodeId)) {
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `${path} belongs to node.id ${nodeId}, this node is ${wanted.nodeId}`,
      'correct node.id or data.dir'
    )
  }
  return { clusterId, nodeId: wanted.nodeId, directoryId }
}

/** Makes the directory entries of `dir` and its parents durable, up to the first that this process cannot write. */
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

/** The broker epoch of the last process if it shut down cleanly, else -1. A damaged file counts as none. */
export async function readCleanShutdown(disk: Disk, dir: string): Promise<number> {
  const text = (await readSmallFile(disk, `${dir}/${CLEAN_SHUTDOWN_FILE}`)) ?? ''
  const epoch = /^\{"version":0,"brokerEpoch":(\d{1,16})\}$/.exec(text.trim())?.[1]
  return epoch === undefined ? -1 : Number(epoch)
}

/** Writes the clean-shutdown file. A clean shutdown writes nothing after it. */
export function writeCleanShutdown(disk: Disk, dir: string, brokerEpoch: number): Promise<void> {
  return writeSmallFile(disk, `${dir}/${CLEAN_SHUTDOWN_FILE}`, `{"version":0,"brokerEpoch":${brokerEpoch}}`)
}
