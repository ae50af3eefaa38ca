// What a replica stores about the part of its log that is in the bucket. A leader also sends it to a new follower.
//
//   Local log start offset (varlong), number of epochs (uvarint), pairs of epoch and start offset (varlongs), the
//   `HEAD_NUMBERS` (varlongs), key of the root (string), and unless that is empty, its size and checksum (varlongs)

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import type { EpochStart } from './checkpoint-format.ts'

const HEAD_NUMBERS = [
  'sequence',
  'startOffset',
  'endOffset',
  'lastEpoch',
  'bytes',
  'maxTimestamp',
  'discardedOffset'
] as const

/** The object at the root of a partition's manifest. */
export interface TierRoot {
  readonly key: string
  readonly bytes: number
  readonly crc: number
}

/** A copy of a committed `TierHead` from the metadata. */
export interface StoredHead extends Readonly<Record<(typeof HEAD_NUMBERS)[number], number>> {
  readonly root: TierRoot | undefined
  /** Such a head is empty, and matters only to a log that has had another. This is not stored. */
  readonly isBackupOnly?: true | undefined
}

export interface TierState {
  readonly localStartOffset: number
  /** The leader epochs from the log start offset to `localStartOffset`. */
  readonly epochs: readonly EpochStart[]
  readonly head: StoredHead
}

export function writeTierState(writer: ByteWriter, { epochs, head, localStartOffset }: TierState): void {
  writer.varlong(localStartOffset)
  writer.uvarint(epochs.length)
  for (const { epoch, startOffset } of epochs) {
    writer.varlong(epoch)
    writer.varlong(startOffset)
  }
  for (const field of HEAD_NUMBERS) writer.varlong(head[field])
  writer.string(head.root?.key ?? '')
  if (head.root === undefined) return
  writer.varlong(head.root.bytes)
  writer.varlong(head.root.crc)
}

/** The result is valid only if `reader.fault` stays undefined. */
export function readTierState(reader: ByteReader): TierState {
  const localStartOffset = reader.varlong()
  const length = reader.count(reader.uvarint(), 2)
  const epochs = Array.from({ length }, () => ({ epoch: reader.varlong(), startOffset: reader.varlong() }))
  const numbers = Object.fromEntries(HEAD_NUMBERS.map((field) => [field, reader.varlong()])) as Omit<
    StoredHead,
    'root' | 'isBackupOnly'
  >
  const key = reader.string()
  const root = key === '' ? undefined : { key, bytes: reader.varlong(), crc: reader.varlong() }
  return { localStartOffset, epochs, head: { ...numbers, root } }
}

export function encodeTierState(state: TierState): Uint8Array {
  const writer = new ByteWriter()
  writeTierState(writer, state)
  return writer.finish()
}

/** Returns undefined if `bytes` is malformed. */
export function decodeTierState(bytes: Uint8Array): TierState | undefined {
  const reader = new ByteReader(bytes)
  const state = readTierState(reader)
  return reader.fault === undefined ? state : undefined
}
