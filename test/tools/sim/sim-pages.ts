// Simulates the page cache of a file for zero-copy reads. As with sendfile, a socket refers to the pages until the peer
// has received them, so the bytes in flight must not change.

import type { FilePages } from '../../../src/lib/ports.ts'
import type { SimFile } from './sim-file.ts'

export interface SentBytes {
  readonly position: number
  readonly bytes: Uint8Array
  wasChanged: boolean
}

const inFlight = new WeakMap<SimFile, Set<SentBytes>>()

/** Disk faults strike evicted pages. Nothing verifies the bytes that are sent, so they include any flipped bits. */
export function pagesOf(file: SimFile): FilePages {
  return {
    handle: file,
    canSend: true,
    isCached: (from, to) =>
      to <= file.size && file.isReadable(from, to) && ![...file.rot.keys()].some((at) => at >= from && at < to),
    outsideAccesses: () => file.changes
  }
}

export function beginSend(file: SimFile, position: number, length: number): SentBytes {
  const sent = { position, bytes: new Uint8Array(length), wasChanged: false }
  file.readRotten(sent.bytes, position)
  inFlight.set(file, (inFlight.get(file) ?? new Set<SentBytes>()).add(sent))
  return sent
}

export function endSend(file: SimFile, sent: SentBytes): void {
  inFlight.get(file)?.delete(sent)
}

/** Call this after a process has changed the file from `from` to `to`. Bytes that are `detached` stay as they were. */
export function checkSentBytes(file: SimFile, from: number, to: number, detached = false): void {
  for (const sent of inFlight.get(file) ?? []) {
    const start = Math.max(from, sent.position)
    const end = Math.min(to, sent.position + sent.bytes.length)
    if (start >= end) continue
    const now = Buffer.alloc(end - start)
    file.read(now, start)
    if (detached) endSend(file, sent)
    else if (!now.equals(sent.bytes.subarray(start - sent.position, end - sent.position))) sent.wasChanged = true
  }
}
