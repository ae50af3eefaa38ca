// Reads what a broker has recorded about its logs: the replica state, or below feature level 3, the offset checkpoints.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { numberedName } from '../../lib/storage/escaped-names.ts'
import {
  CLEAN_SHUTDOWN_FILE,
  CLEANED_OFFSETS_FILE,
  LOG_STARTS_FILE,
  partitionDirName,
  partitionNameOf,
  RECOVERY_POINTS_FILE,
  REPLICA_STATE_FILES
} from '../../lib/storage/file-names.ts'
import {
  decodeReplicaState,
  localStartOf,
  type DataDirIdentity,
  type ReplicaRecord
} from '../../lib/storage/replica-state.ts'
import { readOffsets } from './log-files.ts'

export interface StoredState {
  /** True if the broker shut down cleanly, in which case a crash cannot explain any corruption. */
  readonly isClean: boolean
  readonly identity: DataDirIdentity | undefined
  /** The known fields of each log, keyed by partition directory name. */
  readonly records: ReadonlyMap<string, Partial<ReplicaRecord>>
  readonly problems: readonly string[]
}

const OFFSET_FILES = [
  ['recoveryPoint', RECOVERY_POINTS_FILE],
  ['logStartOffset', LOG_STARTS_FILE],
  ['cleanedOffset', CLEANED_OFFSETS_FILE]
] as const

/** Errors from node:fs are propagated. */
export function readStoredState(dataDir: string): StoredState {
  const isMarkedClean = existsSync(join(dataDir, CLEAN_SHUTDOWN_FILE))
  const { problems, valid } = readDuplicated(dataDir, REPLICA_STATE_FILES, decodeReplicaState)
  const [state] = valid.toSorted((a, b) => b.sequence - a.sequence)
  if (state === undefined) {
    return { isClean: isMarkedClean, identity: undefined, records: readOffsetFiles(dataDir), problems }
  }
  const isClean = isMarkedClean && state.cleanEpoch >= 0
  const missing = REPLICA_STATE_FILES.filter((name) => isClean && !existsSync(join(dataDir, name)))
  // The files of a tiered log begin at its local start.
  const records = new Map(
    Array.from(state.records, ([name, one]) => [name, { ...one, logStartOffset: localStartOf(one) }])
  )
  return { ...state, records, isClean, problems: [...problems, ...missing.map((name) => `${name} is missing`)] }
}

/** Returns a function that finds the directory of a partition name. A missing directory gets a path that is unused. */
export function partitionDirFinder(dataDir: string): (name: string) => string {
  const listing = readdirSync(dataDir)
  const entries = new Map(listing.map((entry) => [partitionNameOf(entry), entry]))
  const taken = new Set(listing.map((entry) => entry.toLowerCase()))
  return (name) => {
    let unused = name
    for (let number = 1; taken.has(unused.toLowerCase()); number++) unused = numberedName(name, number)
    return join(dataDir, entries.get(name) ?? unused)
  }
}

/** Decodes the copies of a duplicated file that exist. `decode` returns an error message for an invalid copy. */
export function readDuplicated<T extends object>(
  dataDir: string,
  names: readonly string[],
  decode: (bytes: Uint8Array) => T | string
): { readonly valid: readonly T[]; readonly problems: readonly string[] } {
  const valid: T[] = []
  const problems: string[] = []
  for (const name of names.filter((one) => existsSync(join(dataDir, one)))) {
    const copy = decode(readFileSync(join(dataDir, name)))
    if (typeof copy === 'string') problems.push(`${name}: ${copy}`)
    else valid.push(copy)
  }
  return { valid, problems }
}

function readOffsetFiles(dataDir: string): StoredState['records'] {
  const records = new Map<string, Partial<ReplicaRecord>>()
  for (const [field, file] of OFFSET_FILES) {
    const path = join(dataDir, file)
    for (const { offset, partition, topic } of existsSync(path) ? readOffsets(path).entries : []) {
      const name = partitionDirName(topic, partition)
      records.set(name, { ...records.get(name), [field]: offset })
    }
  }
  return records
}
