// Converts node:fs and LevelDB errors to a `DiskError` with the path, the failed operation and advice for operators.

import { isError } from '../base/realms.ts'
import { DiskError } from '../ports.ts'

const ADVICE: Readonly<Record<string, string>> = {
  ENOSPC: 'the volume is full: free up space, or decrease retention.ms or retention.bytes',
  EDQUOT: 'the disk quota has been exceeded: increase it, or decrease retention.ms or retention.bytes',
  EACCES: 'grant this process read and write permission on the path',
  EPERM: 'grant this process read and write permission on the path',
  EROFS: 'the volume is mounted read-only: remount it read-write',
  EMFILE: 'this process has too many open files: raise its limit (ulimit -n)',
  ENFILE: 'the system has too many open files: raise the system-wide limit (fs.file-max)',
  EBADMSG: 'the data is corrupt: check the disk, and let replication restore the data',
  EIO: 'the device failed: check the kernel log, replace the disk, and let replication restore the data'
}
const REFUSALS: ReadonlySet<string | undefined> = new Set(['EPERM', 'EACCES', 'ENOSYS', 'ENOTSUP', 'EINVAL'])

/**
 * Converts a system call error. `operation` completes the phrase "cannot …". Any other error is a bug and is rethrown.
 */
export function asDiskError(error: unknown, path: string, operation: string): DiskError {
  if (error instanceof DiskError) return error
  if (!isSystemError(error)) throw error
  return diskError(error.code, path, operation, error)
}

export function diskError(code: string, path: string, operation: string, cause?: Error): DiskError {
  const advice = ADVICE[code]
  const reason = cause === undefined ? code : cause.message
  return new DiskError(
    code,
    path,
    `${path}: cannot ${operation}: ${reason}${advice === undefined ? '' : ` (${advice})`}`,
    cause
  )
}

interface SystemError extends Error {
  readonly code: string
  readonly syscall: string
}

function isSystemError(error: unknown): error is SystemError {
  return isError(error) && 'code' in error && typeof error.code === 'string' && 'syscall' in error
}

/** Returns the errno name of a failed system call, or undefined for any other error. */
export function errnoOf(error: unknown): string | undefined {
  return isSystemError(error) ? error.code : undefined
}

/** True if a sandbox or a file system does not allow or implement a call, as opposed to a fault of the disk. */
export function isRefused(error: unknown): boolean {
  return REFUSALS.has(errnoOf(error))
}

/** True if a hard link has failed because the file system has none. On Windows, libuv reports that as EISDIR. */
export function isLinkUnsupported(error: unknown): boolean {
  return isRefused(error) || errnoOf(error) === 'EISDIR'
}

/** Returns the result of `read`, or undefined on a system error such as a missing or unreadable file. */
export function tryRead<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    return undefined
  }
}

/** Returns the result of `read`, or undefined if the file does not exist. */
export function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return undefined
    throw error
  }
}
