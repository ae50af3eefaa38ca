// Detects a data directory written by Apache Kafka. Weir uses the same file formats but cannot adopt such a directory,
// because the topic metadata is held by Kafka's controllers.

import { weirError } from '../base/error-code.ts'
import type { Disk } from '../ports.ts'
import {
  LOG_SUMMARIES_FILE,
  parsePartitionDir,
  PURGED_OFFSETS_FILE,
  REPAIRED_OFFSETS_FILE,
  REPLICA_STATE_FILES,
  RESERVE_FILE
} from './file-names.ts'
import { IDENTITY_FILE } from './properties.ts'
import { readSmallFile } from './small-file.ts'

const METADATA_TOPIC = '__cluster_metadata'
const QUORUM_STATE_FILE = `${METADATA_TOPIC}-0/quorum-state`
const BOOTSTRAP_FILE = 'bootstrap.checkpoint'
/** Java starts every properties file with a date comment, such as `#Sat Dec 26 12:58:35 UTC 2026`. */
const JAVA_DATE_COMMENT = /^#\w{3} \w{3} \d\d \d\d:\d\d:\d\d \S+ \d{4}\r?$/m
const WEIR_ONLY_FILES: ReadonlySet<string> = new Set([
  ...REPLICA_STATE_FILES,
  RESERVE_FILE,
  LOG_SUMMARIES_FILE,
  PURGED_OFFSETS_FILE,
  REPAIRED_OFFSETS_FILE
])

/**
 * Rejects with WeirError KAFKA_STORAGE_ERROR if `dir` belongs to Kafka, and with DiskError on an I/O failure. Does not
 * modify the directory. Call this function before locking the directory, because locking creates a file.
 */
export async function rejectKafkaDirectory(disk: Disk, dir: string): Promise<void> {
  const evidence = await findKafkaFile(disk, dir)
  if (evidence === undefined) return
  throw weirError(
    'KAFKA_STORAGE_ERROR',
    `data.dir ${dir} is an Apache Kafka data directory (found ${evidence}); it was not modified`,
    'use an empty data.dir for this node; to migrate, copy the records from the running Kafka cluster with a client'
  )
}

async function findKafkaFile(disk: Disk, dir: string): Promise<string | undefined> {
  if (await disk.exists(`${dir}/${QUORUM_STATE_FILE}`)) return QUORUM_STATE_FILE
  const names = await disk.list(dir)
  // A directory that Weir has already written to is accepted, even if it still contains files from Kafka.
  if (names.some(isWrittenByWeir)) return undefined
  if (names.includes(BOOTSTRAP_FILE)) return BOOTSTRAP_FILE
  if (!names.includes(IDENTITY_FILE)) return undefined
  return JAVA_DATE_COMMENT.test((await readSmallFile(disk, `${dir}/${IDENTITY_FILE}`)) ?? '')
    ? IDENTITY_FILE
    : undefined
}

function isWrittenByWeir(name: string): boolean {
  return WEIR_ONLY_FILES.has(name) || (name.startsWith(METADATA_TOPIC) && parsePartitionDir(name)?.suffix === 'stray')
}
