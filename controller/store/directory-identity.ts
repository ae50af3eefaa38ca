// Says which controller a data directory belongs to: takes its lock, and reads and writes `meta.properties`. That file
// is written last in a new directory, so a directory that has it was once complete.

import { weirError, type WeirError } from '../../src/base/error-code.ts'
import { DiskError, type Disk, type DiskLock } from '../../src/ports.ts'
import { crc32c } from '../../src/records/crc32c.ts'
import { encodeProperties, IDENTITY_FILE, parseProperties } from '../../src/storage/properties.ts'
import { readSmallFile, writeSmallFile } from '../../src/storage/small-file.ts'

export interface Identity {
  readonly clusterId: string
  readonly nodeId: number
  /** Identifies the set of voters, which never changes in the life of a cluster. */
  readonly votersHash: string
  /** Random id, drawn when the directory is made. */
  readonly directoryId: string
  /** See controller/quorum-recovery.ts; 0 = the quorum was never recovered. */
  readonly recoveryEpoch: number
}

export type WantedIdentity = Omit<Identity, 'directoryId' | 'recoveryEpoch'>

const VERSION = '1'
const ROLE = 'controller'

/** Rejects with WeirError KAFKA_STORAGE_ERROR when another process uses `dir`. */
export async function lockDirectory(disk: Disk, dir: string): Promise<DiskLock> {
  const path = lockPathIn(dir)
  try {
    return await disk.lock(path)
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'EBUSY') throw error
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `data.dir ${dir} is in use: another process holds ${path}`,
      'stop that process, or give this controller a data.dir of its own'
    )
  }
}

/**
 * Undefined when `dir` has no identity yet. Rejects with WeirError INCONSISTENT_CLUSTER_ID, or KAFKA_STORAGE_ERROR when
 * `dir` belongs to another node, role or set of voters, or when the file is damaged.
 */
export async function readIdentity(disk: Disk, dir: string, wanted: WantedIdentity): Promise<Identity | undefined> {
  const path = identityPathIn(dir)
  const text = await readSmallFile(disk, path)
  if (text === undefined) return undefined
  const found = new Map(parseProperties(text))
  const directoryId = found.get('directory.id')
  const recoveryEpoch = Number(found.get('recovery.epoch') ?? 0)
  // The other lines are compared with the settings below. Files of older releases have no directory.check.
  const whole =
    text.endsWith('\n') &&
    directoryId !== undefined &&
    (found.get('directory.check') ?? checksumOf(directoryId, 0)) === checksumOf(directoryId, recoveryEpoch)
  if (found.get('version') !== VERSION || !whole) {
    throw weirError(
      'KAFKA_STORAGE_ERROR',
      `${path} is not an identity file of version ${VERSION}`,
      'restore the file from a backup; without one, treat the directory as lost: start with an empty data.dir while ' +
        'all other controllers run'
    )
  }
  const expected = [
    ['cluster.id', wanted.clusterId],
    ['node.id', String(wanted.nodeId)],
    ['role', ROLE],
    ['voters.hash', wanted.votersHash]
  ] as const
  for (const [name, value] of expected) {
    if (found.get(name) !== value) throw mismatch(path, name, found.get(name), value)
  }
  return { ...wanted, directoryId, recoveryEpoch }
}

/** Resolves when the file is durable. */
export function writeIdentity(disk: Disk, dir: string, identity: Identity): Promise<void> {
  return writeSmallFile(
    disk,
    identityPathIn(dir),
    encodeProperties({
      version: VERSION,
      'cluster.id': identity.clusterId,
      'node.id': identity.nodeId,
      role: ROLE,
      'voters.hash': identity.votersHash,
      'directory.id': identity.directoryId,
      ...(identity.recoveryEpoch === 0 ? {} : { 'recovery.epoch': identity.recoveryEpoch }),
      'directory.check': checksumOf(identity.directoryId, identity.recoveryEpoch)
    })
  )
}

function checksumOf(directoryId: string, recoveryEpoch: number): string {
  const text = recoveryEpoch === 0 ? directoryId : `${directoryId} ${recoveryEpoch}`
  return crc32c(new TextEncoder().encode(text)).toString(16)
}

export function lockPathIn(dir: string): string {
  return `${dir}/lock`
}

export function identityPathIn(dir: string): string {
  return `${dir}/${IDENTITY_FILE}`
}

function mismatch(path: string, name: string, found: string | undefined, wanted: string): WeirError {
  const what = `${path} says ${name}=${found ?? '(nothing)'}, this controller is configured for ${name}=${wanted}`
  switch (name) {
    case 'cluster.id':
      return weirError('INCONSISTENT_CLUSTER_ID', what, 'correct cluster.id or data.dir')
    case 'voters.hash':
      return weirError(
        'KAFKA_STORAGE_ERROR',
        what,
        'the set of controllers cannot change after the first start: restore the setting controllers as it was'
      )
    default:
      return weirError('KAFKA_STORAGE_ERROR', what, `correct ${name === 'role' ? 'data.dir' : `${name} or data.dir`}`)
  }
}
