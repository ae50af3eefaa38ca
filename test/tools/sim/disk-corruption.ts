// Injects the disk faults that aim at batches, and finds the damage that is left in the logs of a broker.

import type { Partition } from '../../../broker/replica/partition.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Random } from '../../../src/lib/ports.ts'
import { BATCH_HEADER_BYTES, batchBytes, checkBatch, lastOffset } from '../../../src/lib/records/batch.ts'
import { decodeOffsets } from '../../../src/lib/storage/checkpoint-format.ts'
import { parsePartitionDir, REPLICA_STATE_FILES } from '../../../src/lib/storage/file-names.ts'
import { decodeReplicaState } from '../../../src/lib/storage/replica-state.ts'
import { LogScanner } from './checkers/log-scanner.ts'
import { isDamaged, logDir } from './checkers/partition-history.ts'
import type { SimFile } from './sim-file.ts'
import type { SimNode } from './sim-node.ts'

/** The base offset, the length and the leader epoch precede the bytes that the checksum of a batch covers. */
const UNCHECKED_BYTES = 16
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

export function storedReplicas({ dir, disk }: SimNode): readonly ReplicaId[] {
  return disk.names(dir).flatMap((name) => {
    const found = parsePartitionDir(name)
    return found === undefined || found.suffix !== undefined ? [] : [{ topic: found.topic, index: found.partition }]
  })
}

function logFiles(node: SimNode, target: ReplicaId): readonly SimFile[] {
  const dir = logDir(node, target)
  return node.disk
    .names(dir)
    .filter((name) => name.endsWith('.log'))
    .map((name) => node.disk.peek(`${dir}/${name}`)!)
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

/** Returns the recovery point in the replica state, if there is one. The offset file may still list a removed replica. */
function recoveryPointInState({ dir, disk }: SimNode, { index, topic }: ReplicaId): number | undefined {
  const [newest] = REPLICA_STATE_FILES.flatMap((name) => disk.peek(`${dir}/${name}`) ?? [])
    .map((file) => decodeReplicaState(file.copy()))
    .filter((state) => typeof state !== 'string')
    .sort((a, b) => b.sequence - a.sequence)
  return newest && (newest.records.get(`${topic}-${index}`)?.recoveryPoint ?? 0)
}

/** Truncates the last segment at a random batch before the offset file's recovery point, if there is such a batch. */
export function loseWrites(
  node: SimNode,
  target: ReplicaId,
  random: Random
): { readonly isDetectable: boolean } | undefined {
  const batches = logFiles(node, target)
    .slice(-1)
    .flatMap((file) => batchesOf(file, recoveryPoint(node, target)))
  if (batches.length === 0) return undefined
  const { at, file, last } = batches[random.below(batches.length)]!
  file.truncate(at)
  file.endSync(file.beginSync())
  return { isDetectable: last < (recoveryPointInState(node, target) ?? Infinity) }
}

/** Flips one bit in a batch before `endOffset`, mostly in its header. Returns false if there is no such batch. */
export function flipBit(
  node: SimNode,
  target: ReplicaId,
  { endOffset }: { endOffset: number },
  random: Random
): boolean {
  const batches = logFiles(node, target).flatMap((file) => batchesOf(file, endOffset))
  if (batches.length === 0) return false
  const batch = batches[random.below(batches.length)]!
  rotByte(node, batch, random.below([UNCHECKED_BYTES, batch.size, BATCH_HEADER_BYTES][random.below(3)]!), random)
  return true
}

/**
 * Like `flipBit`, but limited to what a broker can repair below feature level 3. It spares the last batch before the
 * recovery point and all later ones, which recovery could truncate, and the base offsets of a log with offset gaps.
 */
export function flipRepairableBit(
  node: SimNode,
  target: ReplicaId,
  { endOffset, hasGaps }: { endOffset: number; hasGaps: boolean },
  random: Random
): boolean {
  const end = Math.min(endOffset, recoveryPoint(node, target))
  const batches = logFiles(node, target)
    .flatMap((file) => batchesOf(file, end))
    .slice(0, -1)
  if (batches.length === 0) return false
  const batch = batches[random.below(batches.length)]!
  const first = hasGaps ? BASE_OFFSET_BYTES : 0
  rotByte(node, batch, first + random.below((random.below(2) === 0 ? BATCH_HEADER_BYTES : batch.size) - first), random)
  return true
}

function rotByte(node: SimNode, { at, file }: StoredBatch, byte: number, random: Random): void {
  file.rot.set(at + byte, 1 << random.below(8))
  // A log whose recovery skipped a corrupt batch goes offline after the repair, in order to replay that batch.
  node.disk.wasFaulty = node.disk.mayBeCorrupt = true
}

/**
 * Describes a replica on this broker that still has a corrupt batch after its log start offset. Returns undefined if
 * there is none.
 */
export function findUnrepaired(node: SimNode): string | undefined {
  for (const replica of node.broker?.replicas.partitions() ?? []) {
    const { logEndOffset, localLogStartOffset } = replica.log
    const rotten = logFiles(node, replica)
      .filter(({ rot, unreadableSectors }) => rot.size + unreadableSectors.size > 0)
      .flatMap((file) => batchesOf(file, logEndOffset))
      .find(
        ({ at, file, last, size }) =>
          last >= localLogStartOffset &&
          (!file.isReadable(at, at + size) || [...file.rot.keys()].some((byte) => byte >= at && byte < at + size))
      )
    if (rotten !== undefined) return `${node.name} ${replica.topic}-${replica.index} at offset ${rotten.last}`
  }
  return undefined
}

/** Describes a damaged replica that is not back in the ISR with complete files. Returns undefined if there is none. */
export function findUnhealed(node: SimNode, image: MetadataImage): string | undefined {
  if (!node.isServing) return `${node.name} is not serving`
  for (const { id, name: topic, partitions } of image.topics.values()) {
    for (const [index, { isr, leader, leaderEpoch, replicas }] of partitions.entries()) {
      if (!replicas.includes(node.id) || !isDamaged(node, { topic, index })) continue
      const replica = node.broker!.replicas.partition(id, index)
      const isInSync = isr.includes(node.id) && replica?.leaderEpoch === leaderEpoch && !replica.log.offline
      // An elected replica may still have to restart its log at the end of the tier.
      const isPrepared = leader !== node.id || replica?.role === 'leader'
      const problem = isInSync && isPrepared ? findGap(node, replica) : 'is not in sync'
      if (problem !== undefined) return `${node.name} ${topic}-${index} ${problem}`
    }
  }
  return findUnrepaired(node)
}

function findGap(node: SimNode, replica: Partition): string | undefined {
  const { corruptRanges, logEndOffset, localLogStartOffset } = replica.log
  if (corruptRanges.length > 0) return `is corrupt at offset ${corruptRanges[0]!.from.offset}`
  const dir = logDir(node, replica)
  const first = node.files.names(dir).find((name) => name.endsWith('.log'))
  if (first === undefined || Number.parseInt(first, 10) > localLogStartOffset) return 'lacks its first segment'
  const scanner = new LogScanner(node.files, dir)
  let invalidOffset = Infinity
  scanner.advance(logEndOffset, ({ base, bytes }) => {
    if (checkBatch(bytes, 0, bytes.length) !== undefined) invalidOffset = Math.min(invalidOffset, base)
  })
  const validEnd = Math.min(invalidOffset, scanner.next)
  return validEnd < logEndOffset
    ? `has valid batches only up to ${validEnd} of ${localLogStartOffset}-${logEndOffset}`
    : undefined
}
