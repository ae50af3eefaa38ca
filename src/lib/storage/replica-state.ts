// The format of the replica state file, which holds everything that recovery believes about a broker's data directory.
//
//   File:   CRC-32C of the remaining bytes, version (int16), sequence number (int64), cluster id (string), node id
//           (int32), directory id (string), broker epoch of a clean shutdown (int64), voters (string), then the records.
//           In version 2, the directory epoch (int64) and the verified logs (uvarint count, strings) precede them.
//   Record: partition directory name and topic id (strings), the `RECORD_NUMBERS` (varlongs), layout (uvarint length,
//           bytes), condition (int8), and unless that is intact, the lost end (varlong) and the reason (string). If
//           the condition has `COPY_FLAG`, the first local epoch (varlong) directly follows it. With `TIER_FLAG`,
//           the tier state (see tier-state.ts) comes next, and with `IDS_FLAG`, the start of the live ids (varlong).
//           The reason of a log that is being removed starts with `REMOVAL_PREFIX`, because earlier releases reject
//           unknown flags. An intact one is stored as uncertain.

import { ByteReader, ByteWriter } from '../base/bytes.ts'
import { CRC_BYTES, isSealed, seal } from '../records/crc32c.ts'
import { readTierState, writeTierState, type TierState } from './tier-state.ts'

const VERSION = 1
/** Written only once the directory has an epoch, which needs feature level 4. */
const LINEAGE_VERSION = 2
/** The problem that `decodeReplicaState` reports for a file that was changed or truncated. */
export const CHECKSUM_MISMATCH = 'checksum mismatch'
const CONDITIONS = ['intact', 'uncertain', 'incomplete'] as const
const COPY_FLAG = 0x40
const TIER_FLAG = 0x20
/** Only a log with a deduplication window has it, which needs feature level 5. */
const IDS_FLAG = 0x10
const REMOVAL_PREFIX = 'the replica was being removed. '
/** The stored first local epoch of a copy that has not been promoted. */
export const UNPROMOTED_EPOCH = 2 ** 31 - 1

/** An uncertain log may lack records that were flushed to it, and an incomplete log does lack them. */
export type LogCondition = (typeof CONDITIONS)[number]

export interface LogDamage {
  readonly condition: Exclude<LogCondition, 'intact'>
  readonly reason: string
  /** The greater of the stored high watermark and the recovery point before the loss, or -1 if they are unknown. */
  readonly lostEnd: number
}

export interface LogOffsets {
  readonly recoveryPoint: number
  readonly logStartOffset: number
  readonly highWatermark: number
  /** See `LogCompaction.cleanedOffset`. -1 means that the log was never compacted and has no offset gaps. */
  readonly cleanedOffset: number
  /** See `LogCompaction.purgedOffset`. */
  readonly purgedOffset: number
  /** The encoded leader epochs and segment sizes before the recovery point. It is the same object while unchanged. */
  readonly layout?: Uint8Array | undefined
}

/** Identifies the content of a log's producer snapshot and transaction indexes. */
export interface ProducerChecksums {
  /** The offset of the newest snapshot that recovery may use. It is at most the recovery point. */
  readonly snapshotOffset: number
  /** The checksum in that snapshot, or -1 if it is unknown. */
  readonly snapshotChecksum: number
  /** The CRC-32C of the transaction index entries from the local log start to `snapshotOffset`, or -1 if unknown. */
  readonly abortedChecksum: number
}

export interface ReplicaRecord extends LogOffsets, ProducerChecksums {
  /** Empty if the record was not taken from an open log, but from the offset files, or replaces a lost one. */
  readonly topicId: string
  /** The offset at which a log that is being emptied restarts, otherwise -1. */
  readonly clearOffset: number
  readonly damage: LogDamage | undefined
  /** Set if a mirror created the topic, for the restore of an earlier backup. See `CopyConfig.firstLocalEpoch`. */
  readonly firstLocalEpoch?: number
  /** Set if the log has or had records in the bucket. */
  readonly tier?: TierState | undefined
  /** See `LogIds.startOffset`. It is at most the recovery point. */
  readonly idsStartOffset?: number | undefined
  /** Set before the broker removes the directory, whose absence is then no loss. */
  readonly isBeingRemoved?: boolean
}

/** Returns the first offset that the segment files must hold. */
export function localStartOf({ logStartOffset, tier }: Pick<ReplicaRecord, 'logStartOffset' | 'tier'>): number {
  return Math.max(logStartOffset, tier?.localStartOffset ?? 0)
}

export const RECORD_NUMBERS = [
  'recoveryPoint',
  'logStartOffset',
  'highWatermark',
  'cleanedOffset',
  'purgedOffset',
  'clearOffset',
  'snapshotOffset',
  'snapshotChecksum',
  'abortedChecksum'
] as const

/** The purged offset of a log whose record was lost. */
export const UNKNOWN_PURGED_OFFSET = Number.MAX_SAFE_INTEGER

/** The record of a new log. */
export const EMPTY_RECORD: ReplicaRecord = {
  topicId: '',
  recoveryPoint: 0,
  logStartOffset: 0,
  highWatermark: 0,
  cleanedOffset: -1,
  purgedOffset: -1,
  clearOffset: -1,
  snapshotOffset: 0,
  snapshotChecksum: -1,
  abortedChecksum: -1,
  layout: undefined,
  damage: undefined
}

export interface DataDirIdentity {
  readonly clusterId: string
  readonly nodeId: number
  readonly directoryId: string
}

export interface ReplicaState {
  /** Increases with every write, so that the newer of two copies can be identified. */
  readonly sequence: number
  readonly identity: DataDirIdentity
  /** The broker epoch if a clean shutdown wrote this state, otherwise -1. */
  readonly cleanEpoch: number
  /** The content of the `quorum-voters` file. */
  readonly voters: string
  /** See src/lib/metadata/directory-epoch.ts. It is 0 if the directory has had none. */
  readonly directoryEpoch: number
  /** If a clean shutdown wrote this state, the directory names of the logs for which `LogIntegrity.isVerified` held. */
  readonly verifiedLogs: readonly string[]
  /** The records, keyed by partition directory name. */
  readonly records: ReadonlyMap<string, ReplicaRecord>
}

/** Encodes the replica state one record at a time, so that the caller can yield to the event loop in between. */
export class ReplicaStateEncoder {
  readonly #writer = new ByteWriter()

  constructor(header: Omit<ReplicaState, 'records'>) {
    const { cleanEpoch, directoryEpoch, identity, sequence, verifiedLogs, voters } = header
    const writer = this.#writer
    writer.int32(0)
    writer.int16(directoryEpoch > 0 ? LINEAGE_VERSION : VERSION)
    writer.int64(sequence)
    writer.string(identity.clusterId)
    writer.int32(identity.nodeId)
    writer.string(identity.directoryId)
    writer.int64(cleanEpoch)
    writer.string(voters)
    if (directoryEpoch > 0) {
      writer.int64(directoryEpoch)
      writer.uvarint(verifiedLogs.length)
      for (const name of verifiedLogs) writer.string(name)
    }
  }

  add(name: string, record: ReplicaRecord): void {
    const writer = this.#writer
    const { firstLocalEpoch, idsStartOffset, layout, tier, topicId } = record
    const damage = encodedDamage(record)
    writer.string(name)
    writer.string(topicId)
    for (const field of RECORD_NUMBERS) writer.varlong(record[field])
    writer.uvarint(layout?.length ?? 0)
    if (layout !== undefined) writer.bytes(layout)
    const flags =
      (firstLocalEpoch === undefined ? 0 : COPY_FLAG) |
      (tier === undefined ? 0 : TIER_FLAG) |
      (idsStartOffset === undefined ? 0 : IDS_FLAG)
    writer.int8(CONDITIONS.indexOf(damage?.condition ?? 'intact') | flags)
    if (firstLocalEpoch !== undefined) writer.varlong(firstLocalEpoch)
    if (tier !== undefined) writeTierState(writer, tier)
    if (idsStartOffset !== undefined) writer.varlong(idsStartOffset)
    if (damage === undefined) return
    writer.varlong(damage.lostEnd)
    writer.string(damage.reason)
  }

  finish(): Uint8Array {
    return seal(this.#writer.finish(), 0)
  }
}

function encodedDamage({ damage, isBeingRemoved }: ReplicaRecord): LogDamage | undefined {
  if (isBeingRemoved !== true) return damage
  const { condition = 'uncertain', lostEnd = -1, reason = '' } = damage ?? {}
  return { condition, lostEnd, reason: REMOVAL_PREFIX + reason }
}

function decodedDamage(damage: LogDamage): Pick<ReplicaRecord, 'damage' | 'isBeingRemoved'> {
  if (!damage.reason.startsWith(REMOVAL_PREFIX)) return { damage }
  // An earlier release may have found the log uncertain and kept this reason, so it is never taken for intact.
  const reason = damage.reason.slice(REMOVAL_PREFIX.length) || 'its removal was interrupted'
  return { damage: { ...damage, reason }, isBeingRemoved: true }
}

/** Returns the state, or an error message if the file is invalid. */
export function decodeReplicaState(bytes: Uint8Array): ReplicaState | string {
  if (bytes.length <= CRC_BYTES || !isSealed(bytes, 0)) return CHECKSUM_MISMATCH
  const reader = new ByteReader(bytes, CRC_BYTES)
  const version = reader.int16()
  if (version !== VERSION && version !== LINEAGE_VERSION) {
    return reader.fault ?? `unsupported version ${version}, expected ${VERSION} or ${LINEAGE_VERSION}`
  }
  const sequence = reader.int64()
  const identity = { clusterId: reader.string(), nodeId: reader.int32(), directoryId: reader.string() }
  const cleanEpoch = reader.int64()
  const voters = reader.string()
  const directoryEpoch = version === VERSION ? 0 : reader.int64()
  const verifiedCount = version === VERSION ? 0 : reader.uvarint()
  const verifiedLogs: string[] = []
  while (verifiedLogs.length < verifiedCount && reader.fault === undefined) verifiedLogs.push(reader.string())
  const records = new Map<string, ReplicaRecord>()
  let topicId = ''
  while (reader.remaining > 0 && reader.fault === undefined) {
    const name = reader.string()
    topicId = reader.stringLike(topicId)
    const record = { ...EMPTY_RECORD, topicId }
    for (const field of RECORD_NUMBERS) record[field] = reader.varlong()
    const layoutBytes = reader.uvarint()
    if (layoutBytes > 0) record.layout = reader.bytes(layoutBytes)
    const flags = reader.int8()
    if ((flags & COPY_FLAG) !== 0) record.firstLocalEpoch = reader.varlong()
    if ((flags & TIER_FLAG) !== 0) record.tier = readTierState(reader)
    if ((flags & IDS_FLAG) !== 0) record.idsStartOffset = reader.varlong()
    const condition = CONDITIONS[flags & ~(COPY_FLAG | TIER_FLAG | IDS_FLAG)]
    if (condition === undefined) return `the record of ${name} has an unknown condition`
    if (condition !== 'intact')
      Object.assign(record, decodedDamage({ condition, lostEnd: reader.varlong(), reason: reader.string() }))
    records.set(name, record)
  }
  return reader.fault ?? { sequence, identity, cleanEpoch, voters, directoryEpoch, verifiedLogs, records }
}
