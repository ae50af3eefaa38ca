// Implements the Disk port with node:fs.

import * as fs from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { promisify } from 'node:util'

import type { Disk } from '../ports.ts'
import { createDirect } from './direct-file.ts'
import { canSyncDirectories, retryWhileInUse } from './directory-entries.ts'
import { asDiskError, errnoOf, isRefused } from './disk-error.ts'
import { lockPath } from './file-lock.ts'
import { NodeFile } from './node-file.ts'
import { openFilesMax } from './open-files-limit.ts'
import { volumeMeter } from './volume-space.ts'
import { reserveWatcherDescriptor } from './zero-copy/open-watcher.ts'

const open = promisify(fs.open)
const readdir = promisify(fs.readdir)
const fsync = promisify(fs.fsync)

/** Removes the permissions of users other than the owner and the group. */
function denyOtherUsers(dir: string): void {
  try {
    const { mode } = fs.statSync(dir)
    if ((mode & 0o007) !== 0) fs.chmodSync(dir, mode & 0o7770)
  } catch (error) {
    // Only the owner may change a mode, and some volumes have none. The operator controls access to those.
    if (errnoOf(error) === undefined) throw error
  }
}

async function setModifiedMs(path: string, ms: number): Promise<void> {
  try {
    await fs.promises.utimes(path, ms / 1000, ms / 1000)
  } catch (error) {
    // The file then looks newer, which only extends its retention.
    if (!isRefused(error)) throw error
  }
}

export function nodeDisk(): Disk {
  reserveWatcherDescriptor()
  const measureVolume = volumeMeter()
  return {
    mayBlock: true,
    open: (path, options) =>
      attempt(path, options.create ? 'open or create' : 'open', async () => {
        const fd = await open(path, fs.constants.O_RDWR | (options.create ? fs.constants.O_CREAT : 0), 0o644)
        return fileOf(fd, path)
      }),
    openNow: (path) => {
      try {
        return fileOf(fs.openSync(path, fs.constants.O_RDWR), path)
      } catch (error) {
        throw asDiskError(error, path, 'open')
      }
    },
    createNow: (path) => {
      try {
        const { O_RDWR, O_CREAT, O_EXCL } = fs.constants
        return new NodeFile(fs.openSync(path, O_RDWR | O_CREAT | O_EXCL, 0o644), path, 0)
      } catch (error) {
        throw asDiskError(error, path, 'create')
      }
    },
    createDirect,
    list: (dir, hints) =>
      attempt(dir, 'list', async () => (hints?.isCached === true ? fs.readdirSync(dir) : await readdir(dir)).sort()),
    exists: (path) => attempt(path, 'look up', () => exists(path)),
    namingRules: (path) =>
      attempt(path, 'look up', async () => ({
        ignoresCase: await exists(join(dirname(path), basename(path).toUpperCase())),
        reservesDeviceNames: process.platform === 'win32'
      })),
    identityOf: (path) => attempt(path, 'look up', () => identityOf(path)),
    modifiedMs: (path) => attempt(path, 'look up', async () => Math.ceil((await fs.promises.stat(path)).mtimeMs)),
    setModifiedMs: (path, ms) => attempt(path, 'set the modification time', () => setModifiedMs(path, ms)),
    makeDir: (dir, options) =>
      attempt(dir, 'create directory', async () => {
        await fs.promises.mkdir(dir, { recursive: true })
        if (options?.isPrivate === true) denyOtherUsers(dir)
      }),
    rename: (from, to) => attempt(from, `rename to ${to}`, () => retryWhileInUse(() => fs.promises.rename(from, to))),
    link: (from, to) => attempt(from, `link to ${to}`, () => fs.promises.link(from, to)),
    remove: (path) =>
      attempt(path, 'remove', () => retryWhileInUse(() => fs.promises.rm(path, { recursive: true, force: true }))),
    syncDir: (dir) =>
      attempt(dir, 'sync directory', async () => {
        if (!canSyncDirectories()) return fs.promises.access(dir)
        const fd = await open(dir, fs.constants.O_RDONLY)
        try {
          await fsync(fd)
        } finally {
          fs.closeSync(fd)
        }
      }),
    space: (dir) => attempt(dir, 'get the free disk space', () => measureVolume(dir)),
    openFilesMax,
    lock: (path) => lockPath(path)
  }
}

/** Wraps an open descriptor. The synchronous fstat is safe, because the size of an open file is cached in memory. */
function fileOf(fd: number, path: string): NodeFile {
  try {
    return new NodeFile(fd, path, fs.fstatSync(fd).size)
  } catch (error) {
    fs.closeSync(fd)
    throw error
  }
}

async function attempt<T>(path: string, operation: string, call: () => T | Promise<T>): Promise<T> {
  try {
    return await call()
  } catch (error) {
    throw asDiskError(error, path, operation)
  }
}

async function exists(path: string): Promise<boolean> {
  try {
    await fs.promises.stat(path)
    return true
  } catch (error) {
    if (isMissing(error)) return false
    throw error
  }
}

function isMissing(error: unknown): boolean {
  return errnoOf(error) === 'ENOENT' || errnoOf(error) === 'ENOTDIR'
}

/**
 * Returns the device and inode of `path`, or undefined if it does not exist. This function is synchronous but does not
 * wait for the disk. It is called every second, but only for open files, whose inodes stay in the kernel's cache.
 */
export function identityOf(path: string): string | undefined {
  try {
    // The file ids of NTFS have more bits than a number.
    const { dev, ino } = fs.statSync(path, { bigint: true })
    return `${dev}:${ino}`
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}
