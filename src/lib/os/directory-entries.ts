// Hides how Windows differs in changing and syncing the entries of a directory.
//
// It refuses to replace an open file, or to rename a directory that contains one. Weir closes its files first, but a
// virus scanner or a reader in another process may hold one for a moment, so such a call is retried.

import { accessSync, closeSync, fsyncSync, openSync } from 'node:fs'

import { backoffMs, retry } from '../base/retry.ts'
import { errnoOf } from './disk-error.ts'

const IN_USE_CODES: ReadonlySet<string | undefined> = new Set(['EPERM', 'EACCES', 'EBUSY'])
/** The pauses add up to 2.3 s. */
const BACKOFF = { firstMs: 5, maxMs: 250 }
const ATTEMPTS_MAX = 15

export function canSyncDirectories(): boolean {
  return process.platform !== 'win32'
}

function mayBeInUse(error: unknown): boolean {
  return process.platform === 'win32' && IN_USE_CODES.has(errnoOf(error))
}

/** `change` renames or removes a path. */
export function retryWhileInUse(change: () => Promise<void>): Promise<void> {
  const pause = (attempt: number) => new Promise<void>((resolve) => setTimeout(resolve, backoffMs(BACKOFF, attempt)))
  return retry({ run: change, isRetriable: mayBeInUse, attemptsMax: ATTEMPTS_MAX, pause })
}

/** Like `retryWhileInUse`, but blocks the thread. */
export function retryWhileInUseSync(change: () => void, attempt = 0): void {
  try {
    change()
  } catch (error) {
    if (!mayBeInUse(error) || attempt + 1 === ATTEMPTS_MAX) throw error
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, backoffMs(BACKOFF, attempt))
    retryWhileInUseSync(change, attempt + 1)
  }
}

/** Makes the entries of `dir` durable. Where that is impossible, it only checks that `dir` exists. */
export function syncDirectorySync(dir: string): void {
  if (!canSyncDirectories()) return accessSync(dir)
  const fd = openSync(dir, 'r')
  try {
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}
