// Opens files for writes that bypass the page cache and are durable when they return (O_DIRECT and O_DSYNC). Such a
// write takes one system call, and copies nothing.

import * as fs from 'node:fs'
import { promisify } from 'node:util'

import { alignedBuffer } from '../base/aligned-buffer.ts'
import type { WriteThroughFile } from '../ports.ts'
import { asDiskError, isRefused } from './disk-error.ts'

const open = promisify(fs.open)
const write = promisify(fs.write)
const close = promisify(fs.close)

const BLOCK_BYTES = 4096

/** See `Disk.createDirect`. */
export async function createDirect(path: string): Promise<WriteThroughFile | undefined> {
  const { O_CREAT, O_DIRECT, O_DSYNC, O_WRONLY } = fs.constants as Partial<typeof fs.constants>
  if (O_DIRECT === undefined || O_DSYNC === undefined) return undefined
  let fd: number | undefined
  try {
    fd = await open(path, O_WRONLY! | O_CREAT! | O_DIRECT | O_DSYNC, 0o644)
    // Some file systems accept the flag, but reject every write or need a larger alignment.
    await writeAll(fd, alignedBuffer(BLOCK_BYTES), 0)
    return directFile(fd, path)
  } catch (error) {
    if (fd !== undefined) fs.closeSync(fd)
    if (isRefused(error)) return undefined
    throw asDiskError(error, path, 'create for direct I/O')
  }
}

function directFile(fd: number, path: string): WriteThroughFile {
  return {
    write: (bytes, position) =>
      writeAll(fd, bytes, position).catch((error: unknown) => {
        throw asDiskError(error, path, `write ${bytes.length} bytes at ${position}`)
      }),
    close: () =>
      close(fd).catch((error: unknown) => {
        throw asDiskError(error, path, 'close')
      })
  }
}

async function writeAll(fd: number, bytes: Uint8Array, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    done += (await write(fd, bytes, done, bytes.length - done, position + done)).bytesWritten
  }
}
