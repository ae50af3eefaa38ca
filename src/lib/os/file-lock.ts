// An exclusive lock on a path, which is released when the holding process exits.
//
// Node.js does not expose flock(2). However, the flock(1) command can lock a file descriptor that it inherits from this
// process, and the lock persists after the command exits. Such a lock works across containers, and the kernel releases
// it when this process exits. Where the command is unavailable (macOS, Windows), a lock file records the holder
// instead, and the lock is taken over if that process is dead.

import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { resolve } from 'node:path'

import type { DiskLock } from '../ports.ts'
import { commandOutputSync } from './command-output.ts'
import { asDiskError, diskError, errnoOf, isLinkUnsupported, tryRead } from './disk-error.ts'

/** The paths that this process has locked. They are tracked so that the process cannot lock the same path twice. */
const held = new Set<string>()

/** 'kernel' requires flock(1), 'file' works everywhere, and 'auto' prefers the kernel lock. */
export type LockScheme = 'auto' | 'kernel' | 'file'

/**
 * Acquires the lock. Rejects with DiskError EBUSY if `path` is locked, or ENOENT if its directory does not exist. All
 * processes that lock the same path must use the same scheme.
 */
export async function lockPath(path: string, scheme: LockScheme = 'auto'): Promise<DiskLock> {
  const key = resolve(path)
  if (held.has(key)) throw busy(path, 'this process')
  held.add(key)
  try {
    const lock =
      (scheme === 'file' ? undefined : await kernelLock(path)) ?? (scheme === 'kernel' ? undefined : fileLock(path))
    if (lock === undefined) throw diskError('ENOTSUP', path, 'lock: the flock(1) command is missing or failed')
    let released = false
    return {
      release: () => {
        if (!released) {
          released = true
          lock()
          held.delete(key)
        }
        return Promise.resolve()
      }
    }
  } catch (error) {
    held.delete(key)
    throw asDiskError(error, path, 'lock')
  }
}

// ---- kernel lock ------------------------------------------------------------------------------------------

const FLOCK_CONFLICT = 1

/**
 * Acquires a kernel lock and returns a function that releases it. Returns undefined if flock(1) is unavailable. The
 * lock file is never removed, because otherwise two processes could lock different files at the same path.
 */
async function kernelLock(path: string): Promise<(() => void) | undefined> {
  const fd = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT, 0o644)
  const status = await flock(fd)
  if (status === 0) {
    recordHolder(fd)
    return () => {
      fs.ftruncateSync(fd)
      fs.closeSync(fd)
    }
  }
  fs.closeSync(fd)
  if (status !== FLOCK_CONFLICT) return undefined
  throw busy(path, nameOf(holderIn(path)))
}

/**
 * Writes the identity of this process to the lock file. The content is used only in error messages, so it is not an
 * error if the volume is full.
 */
function recordHolder(fd: number): void {
  fs.ftruncateSync(fd)
  try {
    fs.writeSync(fd, describe(currentHolder()), 0)
  } catch (error) {
    if (errnoOf(error) !== 'ENOSPC' && errnoOf(error) !== 'EDQUOT') throw error
  }
}

/** Runs flock(1) on `fd`, passed as descriptor 3. Resolves with the exit status, or undefined if it did not run. */
function flock(fd: number): Promise<number | undefined> {
  return new Promise((settle) => {
    const command = spawn('flock', ['-n', '3'], { stdio: ['ignore', 'ignore', 'ignore', fd] })
    command.on('error', () => {
      settle(undefined)
    })
    command.on('exit', (status) => {
      settle(status ?? undefined)
    })
  })
}

// ---- lock file --------------------------------------------------------------------------------------------

/**
 * The process that holds a lock. `started` distinguishes processes with the same pid, and is normally the result of
 * `startOf`. On systems without /proc, it has the form `@TIME`, where TIME is when the lock was acquired, in ms since
 * the Unix epoch. In a lock file from an older release, `started` may be empty.
 */
interface LockHolder {
  readonly pid: number
  readonly started: string
}

const ATTEMPTS = 5
/** The tolerance when comparing times, which allows for coarse timestamps and small clock adjustments. */
const CLOCK_TOLERANCE_MS = 2_000

function fileLock(path: string): () => void {
  const ownContent = describe(currentHolder())
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (createWith(path, ownContent))
      return () => {
        fs.rmSync(path, { force: true })
      }
    const found = read(path)
    const holder = found === undefined ? undefined : parse(found)
    if (holder !== undefined && isAlive(holder, path)) throw busy(path, nameOf(holder))
    if (found !== undefined) removeStaleLock(path, found)
  }
  throw busy(path, 'a competing process')
}

/** Returns false if the file exists. */
function createWith(path: string, content: string): boolean {
  const draft = `${path}.${randomBytes(6).toString('hex')}`
  fs.writeFileSync(draft, content, { flag: 'wx' })
  try {
    publish(draft, path, content)
    return true
  } catch (error) {
    if (errnoOf(error) !== 'EEXIST') throw error
    return false
  } finally {
    fs.rmSync(draft, { force: true })
  }
}

/** With a hard link, no process sees a lock without a holder. Where there are none, that can last for one write. */
function publish(draft: string, path: string, content: string): void {
  try {
    fs.linkSync(draft, path)
  } catch (error) {
    if (!isLinkUnsupported(error)) throw error
    fs.writeFileSync(path, content, { flag: 'wx' })
  }
}

/**
 * Removes the lock file of a process that has died. If the removed file turns out to be a new lock that another process
 * has just created, the file is restored.
 */
function removeStaleLock(path: string, found: string): void {
  const aside = `${path}.${randomBytes(6).toString('hex')}`
  try {
    fs.renameSync(path, aside)
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return
    throw error
  }
  const removed = read(aside) ?? ''
  if (removed !== found) publish(aside, path, removed)
  fs.rmSync(aside, { force: true })
}

function isAlive(holder: LockHolder, path: string): boolean {
  // This process does not hold the lock, as `held` has already been checked. A holder with the same pid must therefore
  // be an earlier process that has died.
  if (holder.pid === process.pid) return false
  try {
    process.kill(holder.pid, 0)
  } catch (error) {
    if (errnoOf(error) === 'ESRCH') return false
    if (errnoOf(error) !== 'EPERM') throw error
  }
  if (holder.started === '' || holder.started.startsWith('@')) return !startedAfterLocking(holder, path)
  const started = startOf(holder.pid)
  return started === '' || started === holder.started
}

/** True if the process that now has the holder's pid started after the lock was acquired. False if unknown. */
function startedAfterLocking({ pid, started }: LockHolder, path: string): boolean {
  const lockedMs = started === '' ? fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs : Number(started.slice(1))
  return lockedMs !== undefined && startTimeMs(pid) > lockedMs + CLOCK_TOLERANCE_MS
}

/** Returns the start time of a process in ms since the Unix epoch, or NaN if unknown. */
function startTimeMs(pid: number): number {
  if (process.platform !== 'win32') {
    return Date.parse(`${commandOutputSync('ps', ['-o', 'lstart=', '-p', String(pid)])} UTC`)
  }
  const script = `(Get-Process -Id ${pid}).StartTime.ToUniversalTime().ToString('o')`
  return Date.parse(commandOutputSync('powershell.exe', ['-NoProfile', '-NonInteractive', '-Command', script]))
}

// ---- lock holder ------------------------------------------------------------------------------------------

function currentHolder(): LockHolder {
  return { pid: process.pid, started: startOf(process.pid) || `@${Date.now()}` }
}

/**
 * Returns `BOOT_ID/START_TIME` for a process, or '' if either is unknown. The start time is measured in clock ticks
 * since boot, and is field 22 of /proc/PID/stat. Field 2 is the command name, which may contain spaces.
 */
function startOf(pid: number): string {
  const stat = read(`/proc/${pid}/stat`)
  const boot = read('/proc/sys/kernel/random/boot_id')
  const ticks = stat?.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
  return ticks === undefined || boot === undefined ? '' : `${boot.trim()}/${ticks}`
}

function describe(holder: LockHolder): string {
  return `${holder.pid} ${holder.started}\n`
}

function parse(content: string): LockHolder | undefined {
  const match = /^(\d+) (\S*)\n$/.exec(content)
  return match === null ? undefined : { pid: Number(match[1]), started: match[2] ?? '' }
}

function holderIn(path: string): LockHolder | undefined {
  const content = read(path)
  return content === undefined ? undefined : parse(content)
}

function nameOf(holder: LockHolder | undefined): string {
  return holder === undefined ? 'another process' : `process ${holder.pid}`
}

function read(path: string): string | undefined {
  return tryRead(() => fs.readFileSync(path, 'utf8'))
}

function busy(path: string, holder: string): Error {
  return diskError('EBUSY', path, `lock: held by ${holder}; stop that process, or use another directory`)
}
