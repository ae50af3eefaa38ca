// Links and copies files that may be missing or partly unreadable. The functions reject with DiskError.

import { DiskError, type Disk, type DiskFile } from '../../../src/lib/ports.ts'

const CHUNK_BYTES = 1024 * 1024
const BLOCK_BYTES = 4096
/** Limits the dirty pages of a copy, which would delay the fsyncs of other logs. */
const SYNC_BYTES = 16 * CHUNK_BYTES
/** The errors of a file system that cannot create the hard link. Windows reports EISDIR. */
const NO_LINK_CODES: ReadonlySet<string> = new Set([
  'EPERM',
  'EACCES',
  'ENOTSUP',
  'ENOSYS',
  'EXDEV',
  'EMLINK',
  'EISDIR',
  'EINVAL'
])

/** Resolves with the size of a file, or with 0 if there is no such file. */
export async function fileBytes(disk: Disk, path: string): Promise<number> {
  try {
    return await withFile(disk, path, false, (file) => Promise.resolve(file.size()))
  } catch (error) {
    if (error instanceof DiskError && (error.code === 'ENOENT' || error.code === 'EISDIR')) return 0
    throw error
  }
}

/** Gives a file a second name and syncs its content. Resolves with false if hard links are not supported. */
export async function linkFile(disk: Disk, from: string, to: string): Promise<boolean> {
  if (disk.link === undefined) return false
  try {
    await disk.link(from, to)
  } catch (error) {
    if (error instanceof DiskError && NO_LINK_CODES.has(error.code)) return false
    throw error
  }
  await withFile(disk, to, false, (file) => file.sync())
  return true
}

/** Copies a byte range to a new file and syncs it. An unreadable block is copied as zeros. */
export function copyRange(
  disk: Disk,
  { path, position, bytes }: { readonly path: string; readonly position: number; readonly bytes: number },
  to: string
): Promise<void> {
  return withFile(disk, path, false, (source) =>
    withFile(disk, to, true, async (target) => {
      const buffer = new Uint8Array(Math.min(bytes, CHUNK_BYTES))
      for (let at = 0; at < bytes; at += CHUNK_BYTES) {
        if (at > 0 && at % SYNC_BYTES === 0) await target.sync()
        const chunk = buffer.subarray(0, bytes - at)
        if (!(await tryRead(source, chunk, position + at))) await readBlocks(source, chunk, position + at)
        target.writeNow([chunk], at)
      }
      await target.sync()
    })
  )
}

async function readBlocks(file: DiskFile, into: Uint8Array, position: number): Promise<void> {
  for (let at = 0; at < into.length;) {
    const block = into.subarray(at, at + BLOCK_BYTES - ((position + at) % BLOCK_BYTES))
    if (!(await tryRead(file, block, position + at))) block.fill(0)
    at += block.length
  }
}

async function tryRead(file: DiskFile, into: Uint8Array, position: number): Promise<boolean> {
  try {
    into.fill(0, await file.read(into, position))
    return true
  } catch (error) {
    if (error instanceof DiskError && error.code === 'EIO') return false
    throw error
  }
}

async function withFile<T>(disk: Disk, path: string, create: boolean, use: (file: DiskFile) => Promise<T>): Promise<T> {
  const file = await disk.open(path, { create })
  try {
    return await use(file)
  } finally {
    await file.close()
  }
}
