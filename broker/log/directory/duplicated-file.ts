// Stores a small file twice. A checksum detects corruption, but only a duplicate reveals that a file is missing or
// has reverted to an earlier version, and says what it should contain.

import { DiskError } from '../../../src/lib/ports.ts'
import { createSmallFile, readSmallBytes } from '../../../src/lib/storage/small-file.ts'
import { tryRead } from '../../../src/lib/storage/unreadable-file.ts'
import type { LogLocation } from '../clear-marker.ts'

export interface DuplicatedContent<T> {
  /** The distinct valid copies. They also differ after a crash during a write. */
  readonly valid: readonly T[]
  /** Describes each copy that exists but is invalid. */
  readonly problems: readonly string[]
}

/** Atomically replaces each copy, and resolves once all are durable. Rejects with DiskError. */
export async function writeDuplicated(
  { dir, disk }: LogLocation,
  names: readonly string[],
  bytes: Uint8Array
): Promise<void> {
  const results = await Promise.allSettled(names.map((name) => createSmallFile(disk, `${dir}/${name}`, bytes)))
  for (const result of results) if (result.status === 'rejected') throw result.reason
  await disk.syncDir(dir)
}

/** Rejects with DiskError if every copy is unreadable, because the whole disk is then likely to be unavailable. */
export async function readDuplicated<T extends object>(
  { dir, disk }: LogLocation,
  names: readonly string[],
  decode: (bytes: Uint8Array) => T | string
): Promise<DuplicatedContent<T>> {
  const files = await Promise.all(names.map((name) => tryRead(() => readSmallBytes(disk, `${dir}/${name}`))))
  if (files.every((file) => file instanceof DiskError)) throw files[0]!
  const valid: T[] = []
  const problems: string[] = []
  let previous: Uint8Array | undefined
  for (const [index, file] of files.entries()) {
    if (file instanceof DiskError) problems.push(file.message)
    else if (file !== undefined && (previous === undefined || Buffer.compare(file, previous) !== 0)) {
      const decoded = decode((previous = file))
      if (typeof decoded === 'string') problems.push(`${names[index]!} is corrupt: ${decoded}`)
      else valid.push(decoded)
    }
  }
  return { valid, problems }
}
