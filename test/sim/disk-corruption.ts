// Injects disk faults into durable batches. Brokers must repair bit rot as long as another replica has the batch. Lost
// writes cannot be repaired, but must be reported.

import type { Random } from '../../src/ports.ts'
import { BATCH_HEADER_BYTES, batchBytes, lastOffset } from '../../src/records/batch.ts'
import { decodeOffsets } from '../../src/storage/checkpoint-format.ts'
import type { SimFile } from './sim-file.ts'
import type { SimNode } from './sim-node.ts'

const BASE_OFFSET_BYTES = 8

interface ReplicaId {
  readonly topic: string
  readonly index: number
}
interface StoredBatch {
  readonly file: SimFile
  readonly at: number
  readonly size: number
  readonly last: number
}

function logFiles({ dir, disk }: SimNode, { index, topic }: ReplicaId): readonly SimFile[] {
  const logDir = `${dir}/${topic}-${index}`
  return disk
    .names(logDir)
    .filter((name) => name.endsWith('.log'))
    .map((name) => disk.peek(`${logDir}/${name}`)!)
}

function batchesOf(file: SimFile, endOffset: number): readonly StoredBatch[] {
  const bytes = file.copy()
  const batches: StoredBatch[] = []
  for (let at = 0; at + BATCH_HEADER_BYTES <= bytes.length; at += batchBytes(bytes, at)) {
    const size = batchBytes(bytes, at)
    if (size < BATCH_HEADER_BYTES || at + size > bytes.length || lastOffset(bytes, at) >= endOffset) break
    batches.push({ file, at, size, last: lastOffset(bytes, at) })
    if (lastOffset(bytes, at) + 1 === endOffset) break
  }
  return batches
}

/** Returns the lowest recovery point that the next process can find. A power loss may undo the latest checkpoint. */
function recoveryPoint({ dir, disk }: SimNode, target: ReplicaId): number {
  const path = `${dir}/recovery-point-offset-checkpoint`
  return Math.min(offsetIn(disk.peek(path), target), offsetIn(disk.peekDurable(path), target))
}

function offsetIn(checkpoint: SimFile | undefined, { index, topic }: ReplicaId): number {
  const offsets = checkpoint === undefined ? undefined : decodeOffsets(Buffer.from(checkpoint.copy()).toString())
  const entries = offsets?.ok === true ? offsets.value : []
  return entries.find((entry) => entry.topic === topic && entry.partition === index)?.offset ?? 0
}

/**
 * Truncates the last segment of a stopped broker at a random durable batch. Returns false if there is no such batch.
 */
export function loseWrites(node: SimNode, target: ReplicaId, random: Random): boolean {
  const batches = logFiles(node, target)
    .slice(-1)
    .flatMap((file) => batchesOf(file, recoveryPoint(node, target)))
  if (batches.length === 0) return false
  const { at, file } = batches[random.below(batches.length)]!
  file.truncate(at)
  file.endSync(file.beginSync())
  node.disk.hasLostWrites = true
  return true
}

/**
 * Flips one bit in a batch before `endOffset`, or returns false if there is no such batch. At least half of the flips
 * hit the batch header. In a compacted log the base offset is never changed, because offset gaps would make that
 * corruption undetectable.
 */
export function flipBit(
  node: SimNode,
  target: ReplicaId,
  { endOffset, hasGaps }: { endOffset: number; hasGaps: boolean },
  random: Random
): boolean {
  const end = Math.min(endOffset, recoveryPoint(node, target))
  // Exclude the last batch. Recovery could truncate it, and the checkers would then be unable to read the file.
  const batches = logFiles(node, target)
    .flatMap((file) => batchesOf(file, end))
    .slice(0, -1)
  if (batches.length === 0) return false
  const { at, file, size } = batches[random.below(batches.length)]!
  const first = hasGaps ? BASE_OFFSET_BYTES : 0
  const byte = first + random.below((random.below(2) === 0 ? BATCH_HEADER_BYTES : size) - first)
  file.rot.set(at + byte, 1 << random.below(8))
  // A log whose recovery skipped a corrupt batch goes offline after the repair, in order to replay that batch.
  node.disk.wasFaulty = true
  return true
}

/**
 * Describes a replica on this broker that still has a corrupt batch after its log start offset. Returns undefined if
 * there is none.
 */
export function findUnrepaired(node: SimNode): string | undefined {
  for (const replica of node.broker?.replicas.partitions() ?? []) {
    const { logEndOffset, logStartOffset } = replica.log
    const rotten = logFiles(node, replica)
      .filter(({ rot }) => rot.size > 0)
      .flatMap((file) => batchesOf(file, logEndOffset))
      .find(
        ({ at, file, last, size }) =>
          last >= logStartOffset && [...file.rot.keys()].some((byte) => byte >= at && byte < at + size)
      )
    if (rotten !== undefined) return `${node.name} ${replica.topic}-${replica.index} at offset ${rotten.last}`
  }
  return undefined
}
