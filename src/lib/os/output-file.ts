// Writes the files that commands produce. A symbolic link is followed, and a pipe or a character device is written to.
// None of them is ever replaced. As with a shell redirection, a named pipe blocks until it has a reader.

import { randomUUID } from 'node:crypto'
import * as fs from 'node:fs'
import { dirname, isAbsolute } from 'node:path'

import { weirError } from '../base/error-code.ts'
import { retryWhileInUseSync, syncDirectorySync } from './directory-entries.ts'

export interface OutputOptions {
  /** If true, only the owner can read a new file, or a new directory. */
  readonly isSecret?: boolean
  readonly createsDirectory?: boolean
  /**
   * What happens to a regular file that exists:
   *   - `replace`: a new file takes its place atomically and durably.
   *   - `overwrite`: it keeps its owner, its mode and its inode, which a container may have mounted.
   *   - `fail`: the write fails, as it does for any other kind of file.
   */
  readonly ifExists: 'replace' | 'overwrite' | 'fail'
}

/** Throws WeirError KAFKA_STORAGE_ERROR on an I/O failure, and if `path` is a directory or a block device. */
export function writeOutputFile(path: string, data: string | Uint8Array, options: OutputOptions): void {
  const { createsDirectory = false, ifExists, isSecret = false } = options
  const mode = isSecret ? 0o600 : 0o666
  try {
    if (createsDirectory) fs.mkdirSync(dirname(path), { recursive: true, mode: isSecret ? 0o700 : 0o777 })
    // This also rejects a loop of links, and a link that the kernel does not allow this user to follow.
    const found = fs.statSync(path, { throwIfNoEntry: false })
    if (found?.isBlockDevice() === true) throw new Error('it is a block device')
    if (ifExists === 'fail') fs.writeFileSync(followLinks(path), data, { mode, flag: 'wx' })
    else if (ifExists === 'overwrite' || found?.isFile() === false) fs.writeFileSync(path, data, { mode })
    else replace(found === undefined ? followLinks(path) : fs.realpathSync.native(path), data, mode)
  } catch (error) {
    throw weirError('KAFKA_STORAGE_ERROR', `cannot write ${path}: ${(error as Error).message}`)
  }
}

/** Returns true for `-`, and for any other name of this process's stdout, such as /dev/stdout. */
export function isStdout(path: string): boolean {
  if (path === '-') return true
  if (!fs.existsSync(path)) return false
  const named = fs.statSync(path)
  const stdout = fs.fstatSync(1)
  return named.dev === stdout.dev && named.ino === stdout.ino
}

/** The target need not exist. The path is not normalized, because `..` may follow a link to a directory. */
function followLinks(path: string): string {
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return path
  const target = fs.readlinkSync(path)
  return followLinks(isAbsolute(target) ? target : `${dirname(path)}/${target}`)
}

function replace(file: string, data: string | Uint8Array, mode: number): void {
  const temporary = `${dirname(file)}/.weir-${randomUUID()}.tmp`
  try {
    const fd = fs.openSync(temporary, 'wx', mode)
    try {
      fs.writeFileSync(fd, data)
      fs.fsyncSync(fd)
    } finally {
      fs.closeSync(fd)
    }
    retryWhileInUseSync(() => fs.renameSync(temporary, file))
  } finally {
    fs.rmSync(temporary, { force: true })
  }
  syncDirectorySync(dirname(file))
}
