// Locks a controller's data directory, and reads and writes `meta.properties`, which identifies the directory's owner.
// The file is written last when a directory is initialized, so its presence proves that initialization completed.

import { weirError, type WeirError } from '../../src/lib/base/error-code.ts'
import { DiskError, type Disk, type DiskLock } from '../../src/lib/ports.ts'
import { crc32c } from '../../src/lib/records/crc32c.ts'
import { encodeProperties, IDENTITY_FILE, parseProperties } from '../../src/lib/storage/properties.ts'
import { readSmallFile, writeSmallFile } from '../../src/lib/storage/small-file.ts'

export interface ControllerIdentity {
  readonly clusterId: string
  readonly nodeId: number
  /** Identifies the controllers that were configured when the directory was created. */
  readonly votersHash: string
  /** A random id, generated when the directory is created. */
  readonly directoryId: string
  /** The recovery epoch (see controller/quorum/quorum-recovery.ts), or 0 if the quorum has never been recovered. */
  readonly recoveryEpoch: number
}

export type ExpectedIdentity = Omit<ControllerIdentity, 'directoryId' | 'recoveryEpoch'>

const VERSION = '1'
const ROLE = 'controller'
/** The checksum of the rest of the file. It is the first line, so that a truncated file cannot pass for one without it. */
const FILE_CHECK = 'file.check'

/** Locks the data directory. Rejects with KAFKA_STORAGE_ERROR if another process holds the lock. */
export async function lockDirectory(disk: Disk, dir: string): Promise<DiskLock> {
  const path = lockPathIn(dir)
  try {
    return await disk.lock(path)
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'EBUSY') throw error
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `data.dir ${dir} is in use: another process holds ${path}`,
      'stop that process, or configure a different data.dir for this controller'
    )
  }
}

/**
 * Reads the identity file, or returns undefined if `dir` has none yet. Rejects with INCONSISTENT_CLUSTER_ID if `dir`
 * belongs to another cluster. Rejects with KAFKA_STORAGE_ERROR if it belongs to another node or role, or if the file is
 * corrupt.
 */
export async function readIdentity(
  disk: Disk,
  dir: string,
  configured: ExpectedIdentity
): Promise<(ControllerIdentity & { readonly hasFileCheck: boolean }) | undefined> {
  const path = identityPathIn(dir)
  const text = await readSmallFile(disk, path)
  if (text === undefined) return undefined
  const found = new Map(parseProperties(text))
  const directoryId = found.get('directory.id')
  const votersHash = found.get('voters.hash')
  const recoveryEpoch = Number(found.get('recovery.epoch') ?? 0)
  // Both checksums are optional, because older releases did not write them.
  const hasFileCheck = found.has(FILE_CHECK)
  const isValid =
    text.endsWith('\n') &&
    (!hasFileCheck || text === withFileCheck(text.slice(text.indexOf('\n') + 1))) &&
    directoryId !== undefined &&
    (found.get('directory.check') ?? checksumOf(directoryId, 0)) === checksumOf(directoryId, recoveryEpoch)
  if (found.get('version') !== VERSION || !isValid) {
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `${path} is not a valid version ${VERSION} identity file`,
      'restore the file from a backup, or treat the directory as lost and start with an empty data.dir while ' +
        'all other controllers are running'
    )
  }
  const properties = [
    ['cluster.id', configured.clusterId],
    ['node.id', String(configured.nodeId)],
    ['role', ROLE]
  ] as const
  for (const [name, value] of properties) {
    if (found.get(name) !== value) throw mismatch(path, name, found.get(name), value)
  }
  if (votersHash === undefined) throw votersMismatch(dir, votersHash, configured.votersHash)
  return {
    clusterId: configured.clusterId,
    nodeId: configured.nodeId,
    votersHash,
    directoryId,
    recoveryEpoch,
    hasFileCheck
  }
}

export function votersMismatch(dir: string, found: string | undefined, configured: string): WeirError {
  return mismatch(identityPathIn(dir), 'voters.hash', found, configured)
}

/** Writes the identity file and resolves when it is durable. */
export function writeIdentity(disk: Disk, dir: string, identity: ControllerIdentity): Promise<void> {
  const text = encodeProperties({
    version: VERSION,
    'cluster.id': identity.clusterId,
    'node.id': identity.nodeId,
    role: ROLE,
    'voters.hash': identity.votersHash,
    'directory.id': identity.directoryId,
    ...(identity.recoveryEpoch === 0 ? {} : { 'recovery.epoch': identity.recoveryEpoch }),
    'directory.check': checksumOf(identity.directoryId, identity.recoveryEpoch)
  })
  return writeSmallFile(disk, identityPathIn(dir), withFileCheck(text))
}

function withFileCheck(text: string): string {
  return encodeProperties({ [FILE_CHECK]: crcOf(text) }) + text
}

function checksumOf(directoryId: string, recoveryEpoch: number): string {
  return crcOf(recoveryEpoch === 0 ? directoryId : `${directoryId} ${recoveryEpoch}`)
}

function crcOf(text: string): string {
  return crc32c(new TextEncoder().encode(text)).toString(16)
}

export function lockPathIn(dir: string): string {
  return `${dir}/lock`
}

export function identityPathIn(dir: string): string {
  return `${dir}/${IDENTITY_FILE}`
}

function mismatch(path: string, name: string, found: string | undefined, configured: string): WeirError {
  const reason = `${path} contains ${name}=${found ?? '(nothing)'}, but this controller expects ${name}=${configured}`
  switch (name) {
    case 'cluster.id':
      return weirError('INCONSISTENT_CLUSTER_ID', reason, 'set cluster.id or data.dir to the correct value')
    case 'voters.hash':
      return weirError(
        'KAFKA_STORAGE_ERROR',
        reason,
        'editing `controllers` does not change the quorum: restore the original value and use `weir quorum add` or ' +
          '`weir quorum remove`. If the quorum was changed while this controller was down, set quorum.join=true'
      )
    default:
      return weirError('KAFKA_STORAGE_ERROR', reason, `correct ${name === 'role' ? 'data.dir' : `${name} or data.dir`}`)
  }
}
