// An exclusive lock on a path that is released when its holder dies.
//
// Node has no flock(2). But the command flock(1) can lock an open file that it inherits from this process, and the lock
// remains when the command ends. The kernel releases it when this process dies, and it works between containers.
// Without the command (macOS, Windows) the lock is a file that names its holder; it is taken over when the holder is
// dead.

import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { resolve } from 'node:path'

import type { DiskLock } from '../ports.ts'
import { commandOutputSync } from './command-output.ts'
import { asDiskError, diskError, errnoOf } from './disk-error.ts'

/** Paths locked by this process, which must not lock them twice either. */
const held = new Set<string>()

/** 'kernel' requires flock(1), 'file' works everywhere, 'auto' uses the kernel's lock when possible. */
export type LockScheme = 'auto' | 'kernel' | 'file'

/**
 * Rejects with DiskError: EBUSY when `path` is locked, ENOENT when its directory is missing. All processes that lock
 * the same path must use the same scheme.
 */
export async function takeLock(path: string, scheme: LockScheme = 'auto'): Promise<DiskLock> {
  const key = resolve(path)
  if (held.has(key)) throw busy(path, 'this process itself')
  held.add(key)
  try {
    const lock =
      (scheme === 'file' ? undefined : await kernelLock(path)) ?? (scheme === 'kernel' ? undefined : fileLock(path))
    if (lock === undefined) throw diskError('ENOTSUP', path, 'lock: the command flock(1) is missing or failed')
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

// ---- the kernel's lock ------------------------------------------------------------------------------------

const FLOCK_CONFLICT = 1

/**
 * Undefined when flock(1) does not work here. The file is never removed: otherwise two processes could lock two files.
 */
async function kernelLock(path: string): Promise<(() => void) | undefined> {
  const fd = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT, 0o644)
  const status = await flock(fd)
  if (status === 0) {
    nameHolder(fd)
    return () => {
      fs.ftruncateSync(fd)
      fs.closeSync(fd)
    }
  }
  fs.closeSync(fd)
  if (status !== FLOCK_CONFLICT) return undefined
  throw busy(path, nameOf(holderIn(path)))
}

/** Writes the holder into the file, for error messages only. On a full volume the lock works without it. */
function nameHolder(fd: number): void {
  fs.ftruncateSync(fd)
  try {
    fs.writeSync(fd, describe(myself()), 0)
  } catch (error) {
    if (errnoOf(error) !== 'ENOSPC' && errnoOf(error) !== 'EDQUOT') throw error
  }
}

/** Exit status of flock(1) on our descriptor, which is number 3 there; undefined when it did not run. */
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

// ---- the lock in a file -----------------------------------------------------------------------------------

/**
 * `started` distinguishes processes that had the same id. It is the result of `startOf`, or without /proc `@` and the
 * time of locking in ms since the Unix epoch. Earlier releases left it empty there.
 */
interface Holder {
  readonly pid: number
  readonly started: string
}

const ATTEMPTS = 5
/** Allows for coarse timestamps and small corrections of the clock. */
const CLOCK_TOLERANCE_MS = 2_000

function fileLock(path: string): () => void {
  const mine = describe(myself())
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (createWith(path, mine))
      return () => {
        fs.rmSync(path, { force: true })
      }
    const found = read(path)
    const holder = found === undefined ? undefined : parse(found)
    if (holder !== undefined && isAlive(holder, path)) throw busy(path, nameOf(holder))
    if (found !== undefined) setAside(path, found)
  }
  throw busy(path, 'processes that contend for it')
}

/** Creates the file atomically with its content, so that no process sees a lock without a holder. */
function createWith(path: string, content: string): boolean {
  const draft = `${path}.${randomBytes(6).toString('hex')}`
  fs.writeFileSync(draft, content, { flag: 'wx' })
  try {
    fs.linkSync(draft, path)
    return true
  } catch (error) {
    if (errnoOf(error) !== 'EEXIST') throw error
    return false
  } finally {
    fs.rmSync(draft, { force: true })
  }
}

/** Removes the file of a dead holder; restores it when another process had replaced it in the meantime. */
function setAside(path: string, found: string): void {
  const aside = `${path}.${randomBytes(6).toString('hex')}`
  try {
    fs.renameSync(path, aside)
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return
    throw error
  }
  if (read(aside) !== found) fs.linkSync(aside, path)
  fs.rmSync(aside, { force: true })
}

function isAlive(holder: Holder, path: string): boolean {
  // A dead holder may have had our process id. Locks of this process are in `held`.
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

/** True when the process that has the holder's id now is too young to have taken the lock. False when unknown. */
function startedAfterLocking({ pid, started }: Holder, path: string): boolean {
  const lockedMs = started === '' ? fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs : Number(started.slice(1))
  return lockedMs !== undefined && startTimeMs(pid) > lockedMs + CLOCK_TOLERANCE_MS
}

/** In ms since the Unix epoch; NaN when unknown. */
function startTimeMs(pid: number): number {
  if (process.platform !== 'win32') {
    return Date.parse(`${commandOutputSync('ps', ['-o', 'lstart=', '-p', String(pid)])} UTC`)
  }
  const script = `(Get-Process -Id ${pid}).StartTime.ToUniversalTime().ToString('o')`
  return Date.parse(commandOutputSync('powershell.exe', ['-NoProfile', '-NonInteractive', '-Command', script]))
}

// ---- who holds it -----------------------------------------------------------------------------------------

function myself(): Holder {
  return { pid: process.pid, started: startOf(process.pid) || `@${Date.now()}` }
}

/**
 * Boot id and start time in clock ticks since boot (field 22 of /proc/PID/stat; field 2, a name, may contain spaces).
 */
function startOf(pid: number): string {
  const stat = read(`/proc/${pid}/stat`)
  const boot = read('/proc/sys/kernel/random/boot_id')
  const ticks = stat?.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
  return ticks === undefined || boot === undefined ? '' : `${boot.trim()}/${ticks}`
}

function describe(holder: Holder): string {
  return `${holder.pid} ${holder.started}\n`
}

function parse(content: string): Holder | undefined {
  const match = /^(\d+) (\S*)\n$/.exec(content)
  return match === null ? undefined : { pid: Number(match[1]), started: match[2] ?? '' }
}

function holderIn(path: string): Holder | undefined {
  const content = read(path)
  return content === undefined ? undefined : parse(content)
}

function nameOf(holder: Holder | undefined): string {
  return holder === undefined ? 'another process' : `process ${holder.pid}`
}

function read(path: string): string | undefined {
  try {
    return fs.readFileSync(path, 'utf8')
  } catch (error) {
    if (errnoOf(error) === undefined) throw error
    return undefined
  }
}

function busy(path: string, holder: string): Error {
  return diskError('EBUSY', path, `lock: held by ${holder}; stop it, or use another directory`)
}
