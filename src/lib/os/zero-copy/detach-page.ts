// Protects bytes that were sent with sendfile from a truncation of their file.
//
// Sockets refer to the pages of the file until the peer has read them, even after this process has exited. A truncation
// drops whole pages from the page cache, which leaves them intact for the sockets. But it zeroes the rest of the page
// (or large folio) that contains the new end, and appends then reuse it. A direct write drops that page too.

import * as fs from 'node:fs'
import { promisify } from 'node:util'

import { alignedBuffer } from '../../base/aligned-buffer.ts'
import { errnoOf, isRefused } from '../disk-error.ts'
import {
  IS_SUPPORTED_PLATFORM,
  MAP_SHARED,
  O_CLOEXEC,
  O_NONBLOCK,
  pathOfDescriptor,
  PROT_NONE,
  sendFile,
  type SystemCalls
} from './system-calls.ts'

const read = promisify(fs.read)
const write = promisify(fs.write)
const ftruncate = promisify(fs.ftruncate)

const BLOCK_BYTES = 4096

/** Rewrites the block at `position` with its own content. The last block of a file is padded with zeros. */
export async function detachPage(fd: number, position: number): Promise<void> {
  if (!IS_SUPPORTED_PLATFORM || position === 0) return
  const start = position - (position % BLOCK_BYTES)
  const block = alignedBuffer(BLOCK_BYTES)
  // A block that cannot be read is not in the page cache.
  const { bytesRead } = await read(fd, block, 0, BLOCK_BYTES, start).catch(() => ({ bytesRead: 0 }))
  if (start + bytesRead <= position) return
  let direct: number | undefined
  try {
    direct = fs.openSync(pathOfDescriptor(fd), fs.constants.O_WRONLY | fs.constants.O_DIRECT)
    await write(direct, block, 0, BLOCK_BYTES, start)
  } catch (error) {
    // Where direct I/O is unavailable, `canDetachPages` is false, so nothing was sent.
    if (!isRefused(error) && errnoOf(error) !== 'ENOENT') throw error
  } finally {
    if (direct !== undefined) fs.closeSync(direct)
  }
}

/** Tests the file system of `dir`. Some, such as tmpfs, accept direct writes but apply them to the page cache. */
export async function canDetachPages(calls: SystemCalls, dir: string): Promise<boolean> {
  const path = `${dir}/zero-copy-probe.tmp`
  const fd = fs.openSync(path, 'w+')
  const pipe = Int32Array.of(-1, -1)
  try {
    fs.unlinkSync(path)
    const sent = Buffer.alloc(BLOCK_BYTES, 1)
    const received = Buffer.alloc(BLOCK_BYTES)
    fs.writeSync(fd, sent)
    calls.pipe2(pipe, O_CLOEXEC | O_NONBLOCK)
    sendFile(pipe[1]!, fd, 0, BLOCK_BYTES)
    await detachPage(fd, 1)
    if (!isReportedAsEvicted(calls, fd)) return false
    await ftruncate(fd, 1)
    calls.read(pipe[0]!, received, BLOCK_BYTES)
    return received.equals(sent)
  } finally {
    for (const end of pipe) calls.close(end)
    fs.closeSync(fd)
  }
}

/** A sandbox may emulate mincore by reporting every page as cached, so that an eviction would never end the trust. */
function isReportedAsEvicted(calls: SystemCalls, fd: number): boolean {
  const address = calls.mmap(0, BLOCK_BYTES, PROT_NONE, MAP_SHARED, fd, 0)
  if (address <= 0) return false
  const residency = Uint8Array.of(1)
  calls.mincore(address, BLOCK_BYTES, residency)
  calls.munmap(address, BLOCK_BYTES)
  return (residency[0]! & 1) === 0
}
