// Damage in a .log file: the checks for the two fields of a batch that its checksum leaves out, and the search for the
// end of what is damaged.

import type { DiskFile } from '../../../src/ports.ts'
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  baseOffset,
  batchBytes,
  checkBatch,
  lastOffset,
  magic,
  partitionLeaderEpoch
} from '../../../src/records/batch.ts'
import { headerFault } from '../../../src/storage/batch-format.ts'
import type { Boundary } from './batch-scan.ts'
import type { LeaderEpochs } from '../leader-epochs.ts'

const SEARCH_BYTES = 256 * 1024

/** The batches between two sound ones. Their offsets stay in the log, but cannot be read. */
export interface Damage {
  readonly from: Boundary
  /** Exclusive. */
  readonly to: Boundary
  readonly reason: string
  /** Set by the repair when no other replica can help. */
  hasNoCopy?: boolean
}

/** A read began at damaged records. */
export class DamageError extends Error {
  readonly damage: Damage

  constructor(damage: Damage) {
    super(`offsets ${damage.from.offset} to ${damage.to.offset - 1} are damaged (${damage.reason})`)
    this.name = 'DamageError'
    this.damage = damage
  }
}

export type KnownEpochs = Pick<LeaderEpochs, 'epochAt'>

/** What is known about the batches of a file without reading them. */
export interface Expected {
  readonly file: DiskFile
  readonly end: Boundary
  readonly epochs: KnownEpochs | undefined
}

/** What is wrong with the leader epoch of a batch. A batch may have none, and none is known before the log start. */
export function epochMismatch(bytes: Uint8Array, at: number, epochs: KnownEpochs | undefined): string | undefined {
  const epoch = partitionLeaderEpoch(bytes, at)
  const known = epochs?.epochAt(lastOffset(bytes, at)) ?? -1
  return epoch === known || epoch === -1 || known === -1
    ? undefined
    : `leader epoch ${epoch} where leader-epoch-checkpoint has ${known}`
}

/**
 * What is wrong with leader epoch or base offset of the batch behind `before`, which has passed all other checks. A gap
 * before it may come from compaction, unless the batch reaches into what follows it. Throws DiskError.
 */
export function placeFault(bytes: Uint8Array, at: number, before: Boundary, expected: Expected): string | undefined {
  if (baseOffset(bytes, at) > before.offset) {
    const size = batchBytes(bytes, at)
    const position = before.position + size
    const next =
      at + size + BATCH_HEADER_BYTES <= bytes.length ? bytes.subarray(at + size) : headerAt(expected.file, position)
    const isBatch = headerFault(next, 0, expected.end.position - position) === undefined
    const limit = isBatch ? baseOffset(next) : expected.end.offset
    if (lastOffset(bytes, at) >= limit) return `base offset ${baseOffset(bytes, at)} in a batch before offset ${limit}`
  }
  return epochMismatch(bytes, at, expected.epochs)
}

/** Zeros where the file has ended. Throws DiskError. */
export function headerAt(file: DiskFile, position: number): Uint8Array {
  const header = new Uint8Array(BATCH_HEADER_BYTES)
  file.readNow(header, position)
  return header
}

/** The first sound batch behind the damaged one at `from`; undefined when there is none. Rejects with DiskError. */
export async function nextSoundBatch(from: Boundary, expected: Expected): Promise<Boundary | undefined> {
  const { end, file } = expected
  const chunk = new Uint8Array(SEARCH_BYTES + BATCH_HEADER_BYTES)
  const claimedEnd = from.position + batchBytes(headerAt(file, from.position))
  for (let start = from.position + BATCH_HEADER_BYTES; start < end.position; start += SEARCH_BYTES) {
    const got = await file.read(chunk, start)
    for (let at = 0; at < SEARCH_BYTES && at + BATCH_HEADER_BYTES <= got; at++) {
      const position = start + at
      if (magic(chunk, at) !== BATCH_MAGIC || headerFault(chunk, at, end.position - position) !== undefined) continue
      const offset = baseOffset(chunk, at)
      const size = batchBytes(chunk, at)
      // The value of a record may be a batch itself. Then no other one follows it.
      if (offset <= from.offset || (position !== claimedEnd && !isBatchEnd(position + size, expected))) continue
      const batch = new Uint8Array(size)
      await file.read(batch, position)
      // At the expected end begin batches that were appended later: nothing is known about them.
      const fault =
        checkBatch(batch, 0, size) ??
        (offset === end.offset ? undefined : placeFault(batch, 0, { position, offset: from.offset }, expected))
      if (fault === undefined) return { position, offset }
    }
  }
  return undefined
}

/** True when a batch, preallocation or the end of the file comes at `position`. */
function isBatchEnd(position: number, { end, file }: Expected): boolean {
  const header = headerAt(file, position)
  return (
    position === end.position ||
    headerFault(header, 0, end.position - position) === undefined ||
    header.every((byte) => byte === 0)
  )
}
