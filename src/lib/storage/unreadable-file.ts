// Treats a file that the disk cannot read like a corrupt one.

import { retry } from '../base/retry.ts'
import { DiskError, type Disk } from '../ports.ts'
import { readSmallBytes } from './small-file.ts'

/** The errors of a bad block or a corrupt inode. Others, such as EMFILE and EACCES, say nothing about the content. */
const MEDIA_ERRORS: ReadonlySet<string> = new Set(['EIO', 'EBADMSG', 'EUCLEAN', 'EFBIG'])
const READ_ATTEMPTS = 3

/** Resolves with the error if `read` keeps failing with a media error. Rejects with any other error. */
export async function tryRead<T>(read: () => Promise<T>): Promise<T | DiskError> {
  try {
    return await retry({ run: () => read(), isRetriable: isMediaError, attemptsMax: READ_ATTEMPTS })
  } catch (error) {
    if (isMediaError(error)) return error
    throw error
  }
}

function isMediaError(error: unknown): error is DiskError {
  return error instanceof DiskError && MEDIA_ERRORS.has(error.code)
}

/** Like `readSmallBytes`, but an unreadable file appears empty, which no format accepts. */
export async function readBytesOrEmpty(disk: Disk, path: string): Promise<Uint8Array | undefined> {
  const bytes = await tryRead(() => readSmallBytes(disk, path))
  return bytes instanceof DiskError ? new Uint8Array(0) : bytes
}

/** Like `readBytesOrEmpty`, but decodes the content as UTF-8. */
export async function readTextOrEmpty(disk: Disk, path: string): Promise<string | undefined> {
  const bytes = await readBytesOrEmpty(disk, path)
  return bytes === undefined ? undefined : new TextDecoder().decode(bytes)
}
