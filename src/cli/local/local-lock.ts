// Locks the data directory of a local cluster, and checks that no node from a previous run is still using it.

import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

import { retry } from '../../lib/base/retry.ts'
import { lockPath } from '../../lib/os/file-lock.ts'
import { DiskError, type DiskLock } from '../../lib/ports.ts'
import { UsageError } from '../parse.ts'

const LOCK_FILE = 'lock'
const NODE_DIR = /^(controller|broker)-\d+$/
/** The names of the lock files of controllers and brokers. */
const NODE_LOCK_FILES: ReadonlySet<string> = new Set(['lock', '.lock'])
/**
 * How long to wait for a node from a previous run to release its lock. Nodes exit shortly after their parent process is
 * killed.
 */
const NODE_EXIT_WAIT_MS = 5_000
const RETRY_MS = 50

/**
 * Locks `data`, creating the directory if necessary. Nothing else is written before the lock is held. Rejects with
 * UsageError if the directory is in use.
 */
export async function lockData(data: string): Promise<DiskLock> {
  mkdirSync(data, { recursive: true })
  const lock = await acquireLock(data, join(data, LOCK_FILE), 0)
  try {
    for (const dir of readdirSync(data).filter((name) => NODE_DIR.test(name))) {
      const names = readdirSync(join(data, dir)).filter((name) => NODE_LOCK_FILES.has(name))
      for (const name of names) await (await acquireLock(data, join(data, dir, name), NODE_EXIT_WAIT_MS)).release()
    }
    return lock
  } catch (error) {
    await lock.release()
    throw error
  }
}

function acquireLock(data: string, path: string, waitMs: number): Promise<DiskLock> {
  const untilMs = performance.now() + waitMs
  return retry({
    run: () => lockPath(path),
    pause: (_attempt, error) => {
      if (!(error instanceof DiskError) || error.code !== 'EBUSY') throw error
      if (performance.now() >= untilMs) {
        throw new UsageError(
          `${data} is in use: ${error.message}`,
          'stop the process that uses it (another `weir up`?), or use a different --data directory'
        )
      }
      return delay(RETRY_MS)
    }
  })
}
