// Opens a broker's data directory: locks it, verifies its identity, and decides which of the stored state to believe.

import { DiskError, type Random, type Timers } from '../../../src/lib/ports.ts'
import { partitionNameOf, REPLICA_STATE_FILES } from '../../../src/lib/storage/file-names.ts'
import type { IdleSummary } from '../../../src/lib/storage/idle-summaries.ts'
import { rejectKafkaDirectory } from '../../../src/lib/storage/kafka-directory.ts'
import type { LogSummary } from '../../../src/lib/storage/log-summaries.ts'
import {
  CHECKSUM_MISMATCH,
  decodeReplicaState,
  EMPTY_RECORD,
  UNKNOWN_PURGED_OFFSET,
  type ReplicaRecord
} from '../../../src/lib/storage/replica-state.ts'
import { uncertain } from '../log-integrity.ts'
import { Checkpoints } from './checkpoints.ts'
import { DirPaths } from './dir-paths.ts'
import { FreeSpace, type FreeSpaceDependencies } from './free-space.ts'
import { claimDirectory, discardCorruptIdentity, lockDirectory, readCleanShutdown } from './identity.ts'
import { readDuplicated } from './duplicated-file.ts'
import { readOffsetFiles } from './offset-files.ts'
import { Ownership } from './ownership.ts'
import { isLogDir, PartitionDirs } from './partition-dirs.ts'
import { readStoredTopics, type StoredTopics } from './stored-topics.ts'
import { readIdleSummaries, readSummaries } from './summary-file.ts'
import { EpochJournal } from '../epoch-journal.ts'

export interface DataDirectoryOptions extends FreeSpaceDependencies {
  readonly nodeId: number
  readonly clusterId: string
  readonly random: Random
  readonly timers: Timers
}

export interface DataDirectory {
  readonly ownership: Ownership
  readonly directoryId: string
  /** The broker epoch of the previous process if it shut down cleanly, otherwise -1. */
  readonly previousBrokerEpoch: number
  /** The directory epoch at startup, or undefined if the replica state is lost. */
  readonly directoryEpoch: number | undefined
  /** See `ReplicaState.verifiedLogs`. The log manager takes the names once it trusts the shutdown. */
  readonly verifiedLogs: string[]
  /** The listing of the directory at startup, without escapes. */
  readonly names: ReadonlySet<string>
  readonly stored: StoredTopics
  /** The content of `quorum-voters` according to the replica state, if there is one. */
  readonly voters: string | undefined
  readonly checkpoints: Checkpoints
  readonly epochJournal: EpochJournal
  readonly dirs: PartitionDirs
  readonly space: FreeSpace
  /** The summaries of the logs that have not been opened yet, keyed by directory name. */
  readonly summaries: Map<string, LogSummary>
  /** Like `summaries`, but after a crash. They may be outdated. */
  readonly idleSummaries: Map<string, IdleSummary>
}

export const LOST_RECORD: ReplicaRecord = {
  ...EMPTY_RECORD,
  purgedOffset: UNKNOWN_PURGED_OFFSET,
  abortedChecksum: 0,
  damage: uncertain('the stored replica state is missing or corrupt')
}

/** See `LogManager.open`. */
export async function openDataDirectory(options: DataDirectoryOptions): Promise<DataDirectory> {
  const { disk, dir, logger } = options
  await disk.makeDir(dir)
  await rejectKafkaDirectory(disk, dir)
  const lock = await lockDirectory(disk, dir)
  try {
    const { problems, valid } = await readDuplicated(options, REPLICA_STATE_FILES, decodeReplicaState)
    for (const reason of problems) logger.error('ignoring an unusable copy of the replica state', { reason })
    const [state] = valid.toSorted((a, b) => b.sequence - a.sequence)
    const isStateCorrupt = state === undefined && problems.some((problem) => problem.endsWith(CHECKSUM_MISMATCH))
    if (isStateCorrupt) await discardCorruptIdentity(options, logger)
    const { identity, hasReplicaState } = await claimDirectory(options, state?.identity)
    const usesStateFile = hasReplicaState || problems.length > 0
    const space = new FreeSpace(options)
    // Measure the free space before writing any files. If the volume is full, the measurement deletes the reserve
    // file, which frees enough space for the broker to start.
    await space.measure()
    const markedEpoch = await readCleanShutdown(disk, dir)
    const previousBrokerEpoch = !usesStateFile || markedEpoch === state?.cleanEpoch ? markedEpoch : -1
    if (previousBrokerEpoch < 0 && (state?.directoryEpoch ?? 0) > 0) await syncDirectoryEpoch(options)
    const entries = await disk.list(dir)
    const paths = await DirPaths.load(options, entries, state?.records ?? new Map())
    const names = new Set(entries.map(partitionNameOf))
    const summaries = await readSummaries(options, previousBrokerEpoch, names)
    const records =
      state?.records ?? (usesStateFile ? replaceLostRecords(options, names) : await readOffsetFiles(disk, dir, logger))
    const header = { sequence: 0, identity, cleanEpoch: -1, voters: '', directoryEpoch: 0, verifiedLogs: [] }
    const checkpoints = new Checkpoints(options, state ?? { ...header, records }, usesStateFile)
    const epochJournal = new EpochJournal(options)
    epochJournal.isEnabled = usesStateFile
    await epochJournal.load(names)
    return {
      epochJournal,
      ownership: await Ownership.create(options, lock, identity, checkpoints),
      directoryId: identity.directoryId,
      previousBrokerEpoch,
      directoryEpoch: usesStateFile ? state?.directoryEpoch : 0,
      verifiedLogs: [...(state?.verifiedLogs ?? [])],
      names,
      // Without a checksum, an id that the controller does not know is no evidence of another cluster.
      stored: isStateCorrupt
        ? { hasReplicas: false, topicIds: [] }
        : await readStoredTopics(disk, paths, names, summaries),
      voters: state?.voters,
      checkpoints,
      dirs: new PartitionDirs(options, names, paths),
      space,
      summaries,
      idleSummaries: previousBrokerEpoch < 0 ? await readIdleSummaries(options, names) : new Map<string, IdleSummary>()
    }
  } catch (error) {
    await lock.release()
    throw error
  }
}

/**
 * The previous process may have been killed before its last write was durable. If a power loss undid an epoch that the
 * controller has recorded, the directory would look like an older copy.
 */
async function syncDirectoryEpoch({ dir, disk, logger }: DataDirectoryOptions): Promise<void> {
  try {
    await disk.syncDir(dir)
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    logger.warn('failed to sync the data directory', { code: error.code, path: error.path })
  }
}

/** The offset files are no substitute for the replica state, because they lag behind it. */
function replaceLostRecords({ logger }: DataDirectoryOptions, names: Iterable<string>): Map<string, ReplicaRecord> {
  logger.error('both copies of the replica state are missing or corrupt, logs will be scanned from the start')
  return new Map([...names].filter(isLogDir).map((name) => [name, LOST_RECORD]))
}
