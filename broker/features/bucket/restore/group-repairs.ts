// Adapts the restored records of one `__consumer_offsets` partition to the new cluster, before its coordinator loads
// them. A repair overwrites its key, so repeating the scan after a failover yields only the missing repairs.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { UNKNOWN_END } from '../../../../src/lib/metadata/restore.ts'
import { isControl, isTransactional, producerId } from '../../../../src/lib/records/batch.ts'
import { batchesIn, markerAt, recordsOf } from '../../../../src/lib/records/record.ts'
import { recordCodec } from '../../../group/group-record-codec.ts'
import type { GroupRecord } from '../../../group/group-records.ts'

/** The key and the value are decoded as Latin-1, so that they do not keep their batch in memory. */
interface ScannedRecord {
  readonly offset: number
  readonly key: string
  readonly value: string | null
}

export class GroupRepairs {
  readonly #latest = new StringMap<ScannedRecord>()
  /** The records of open transactions, keyed by producer id. */
  readonly #pending = new Map<number, ScannedRecord[]>()

  /** Adds the next batches of the log. */
  scan(bytes: Uint8Array): void {
    for (const at of batchesIn(bytes)) {
      const id = producerId(bytes, at)
      if (isControl(bytes, at)) {
        if (markerAt(bytes, at)?.type === 'COMMIT')
          for (const record of this.#pending.get(id) ?? []) this.#apply(record)
        this.#pending.delete(id)
        continue
      }
      for (const { key, offset, value } of recordsOf(bytes, at)) {
        if (key === null) continue
        const record = { offset, key: toText(key), value: value && toText(value) }
        if (isTransactional(bytes, at)) getOrCreate(this.#pending, id, () => []).push(record)
        else this.#apply(record)
      }
    }
  }

  /** As in the coordinator, a transaction does not replace what was written after its own record. */
  #apply(record: ScannedRecord): void {
    if (record.offset > (this.#latest.get(record.key)?.offset ?? -1)) this.#latest.set(record.key, record)
  }

  /** Yields the records to append. `restoredEnd` is the end of the old cluster's records in this log. */
  *records(image: MetadataImage, restoredEnd: number, nowMs: number): Generator<GroupRecord> {
    for (const { key, offset, value } of this.#latest.values()) {
      if (value === null || offset >= restoredEnd) continue
      const decoded = recordCodec.decode(Buffer.from(key, 'latin1'), Buffer.from(value, 'latin1'))
      const repair = decoded.ok && decoded.value && repairOf(decoded.value, image, nowMs)
      if (repair) yield repair
    }
  }
}

function toText({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('latin1')
}

function repairOf(record: GroupRecord, image: MetadataImage, nowMs: number): GroupRecord | undefined {
  // An old member would keep its partitions until its session expires.
  if ('memberId' in record || record.kind === 'regularExpression') return { ...record, value: null }
  if (record.kind === 'classicGroup') {
    const empty = { protocol: null, leader: null, members: [], currentStateTimestamp: nowMs }
    return { ...record, value: { ...record.value!, ...empty, generation: record.value!.generation + 1 } }
  }
  if (!('partition' in record)) return undefined
  const topicId =
    record.kind === 'offset' ? record.value!.topicId || image.topicIdByName.get(record.topic) : record.topicId
  const topic = image.topics.get(topicId ?? '')
  // The coordinator decides about the state of topics that do not exist, or that were created after the restore.
  if (topic?.restored === undefined) return undefined
  const end = topic.restored.endOffsets[record.partition] ?? UNKNOWN_END
  if (end === UNKNOWN_END) return { ...record, value: null }
  if (record.kind !== 'offset') return undefined
  const old = record.value!
  // The retention of the offset starts again, however old the backup is.
  const expireTimestamp =
    old.expireTimestamp < 0 ? -1 : Math.min(old.expireTimestamp - old.commitTimestamp + nowMs, Number.MAX_SAFE_INTEGER)
  const capped = old.offset > end && { offset: end, leaderEpoch: -1 }
  return { ...record, value: { ...old, ...capped, commitTimestamp: nowMs, expireTimestamp } }
}
