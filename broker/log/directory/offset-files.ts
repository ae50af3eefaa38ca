// Reads and encodes the checkpoint files in Kafka's format, each of which holds one offset of every log. They have no
// checksum, so they are read only until the data directory has a replica state file.

import { forEachYielding } from '../../../src/lib/base/async.ts'
import type { Disk, Logger, Timers } from '../../../src/lib/ports.ts'
import { decodeOffsets, encodeOffsets, type CheckpointEntry } from '../../../src/lib/storage/checkpoint-format.ts'
import {
  CLEANED_OFFSETS_FILE,
  HIGH_WATERMARKS_FILE,
  LOG_STARTS_FILE,
  parsePartitionDir,
  partitionDirName,
  PURGED_OFFSETS_FILE,
  RECOVERY_POINTS_FILE,
  REPAIRED_OFFSETS_FILE,
  retainedTopicId
} from '../../../src/lib/storage/file-names.ts'
import { EMPTY_RECORD, type LogOffsets, type ReplicaRecord } from '../../../src/lib/storage/replica-state.ts'
import { readTextOrEmpty } from '../../../src/lib/storage/unreadable-file.ts'

/** The offset that each file holds, in the order in which the files are written. */
export const OFFSET_FILES = [
  ['logStartOffset', LOG_STARTS_FILE],
  ['recoveryPoint', RECOVERY_POINTS_FILE],
  ['highWatermark', HIGH_WATERMARKS_FILE],
  ['purgedOffset', PURGED_OFFSETS_FILE],
  ['purgedOffset', REPAIRED_OFFSETS_FILE],
  ['cleanedOffset', CLEANED_OFFSETS_FILE]
] as const

/** Returns the records keyed by partition directory name. Ignores corrupt files. Rejects with DiskError. */
export async function readOffsetFiles(disk: Disk, dir: string, logger: Logger): Promise<Map<string, ReplicaRecord>> {
  const records = new Map<string, { -readonly [Key in keyof ReplicaRecord]: ReplicaRecord[Key] }>()
  for (const [key, file] of OFFSET_FILES) {
    for (const { topic, partition, offset } of await readOffsets(disk, dir, file, logger)) {
      const name = partitionDirName(topic, partition)
      const record = records.get(name) ?? { ...EMPTY_RECORD }
      // The repaired offset only raises a purged offset, and must not hide that it is missing.
      if (file === REPAIRED_OFFSETS_FILE && record.purgedOffset < 0) continue
      record[key] = Math.max(record[key], offset)
      records.set(name, record)
    }
  }
  for (const [name, record] of records) {
    if (parsePartitionDir(name) === undefined) records.delete(name)
    // Format version 2 has no purged offsets, so assume that the whole compacted range may have been purged.
    if (record.purgedOffset < 0) record.purgedOffset = record.cleanedOffset
  }
  return records
}

async function readOffsets(disk: Disk, dir: string, file: string, logger: Logger): Promise<readonly CheckpointEntry[]> {
  const text = await readTextOrEmpty(disk, `${dir}/${file}`)
  if (text === undefined) return []
  const decoded = decodeOffsets(text)
  if (decoded.ok) return decoded.value
  logger.error('ignoring corrupt checkpoint file, logs will be scanned from the start', {
    file,
    reason: decoded.fault.message
  })
  return []
}

/**
 * Encodes the file that holds the offset `key`. A log start offset that is too high deletes records on all replicas. If
 * the file `isBelieved`, it therefore lists each twice, and every release then uses the smaller one.
 */
export async function encodeOffsetFile(
  timers: Timers,
  records: readonly (readonly [name: string, offsets: LogOffsets])[],
  key: (typeof OFFSET_FILES)[number][0],
  isBelieved: boolean
): Promise<string> {
  const entries: CheckpointEntry[] = []
  await forEachYielding(timers, records, 1, ([name, { [key]: offset }]) => {
    if (offset < 0 || retainedTopicId(name) !== undefined) return
    const dash = name.lastIndexOf('-')
    entries.push({ topic: name.slice(0, dash), partition: Number(name.slice(dash + 1)), offset })
  })
  return encodeOffsets(isBelieved && key === 'logStartOffset' ? entries.concat(entries) : entries)
}
