// Decides from the stored state how a log is opened: from its summary, by recovery, or as a new log.

import { isOutOfSpace } from '../../src/lib/ports.ts'
import { LOG_SUFFIX, partitionDirName } from '../../src/lib/storage/file-names.ts'
import type { IdleSummary } from '../../src/lib/storage/idle-summaries.ts'
import { EMPTY_RECORD, localStartOf, type ReplicaRecord } from '../../src/lib/storage/replica-state.ts'
import type { DataDirectory } from './directory/data-directory.ts'
import { findChangeSince } from './idle-summary-check.ts'
import { sweepEmptyLog } from './leftover-sweep.ts'
import type { LogCheckpointer } from './log-checkpointer.ts'
import type { LogConfig } from './log-config.ts'
import { incomplete, NEW_LOG, uncertain, worseOf } from './log-integrity.ts'
import type { PartitionLog } from './partition-log.ts'
import { createLog, loadLog, loadLogFromSummary, type LoadDependencies, type LoadedLog } from './recovery.ts'

const DIRECTORY_LOST = 'the partition directory is missing'
const LOG_DISCARDED = "the corrupt log is replaced with a copy of the leader's"

export interface LoadRequest {
  readonly topicId: string
  readonly config: LogConfig
  /** The closed instance of a log that is being reopened after it went offline. */
  readonly failed: PartitionLog | undefined
  /** True if an earlier attempt to open the log has failed. It then needs recovery even after a clean shutdown. */
  readonly isRetry: boolean
  /** True if the topic was undeleted. The log then needs recovery too. */
  readonly isUndeleted: boolean
}

export class LogLoader {
  readonly #directory: DataDirectory
  readonly #checkpointer: LogCheckpointer

  constructor(directory: DataDirectory, checkpointer: LogCheckpointer) {
    this.#directory = directory
    this.#checkpointer = checkpointer
  }

  /** Durably marks logs that are not open as uncertain, by default all of them. Rejects with DiskError. */
  async markUncertain(reason: string, names?: Iterable<string>): Promise<void> {
    const { checkpoints, dirs } = this.#directory
    for (const name of names ?? (await dirs.list())) {
      if (dirs.mayExist(name)) checkpoints.addDamage(name, uncertain(reason))
    }
    await this.#checkpointer.saveReplicaState()
  }

  /** Rejects with DiskError, in which case the call can be retried. */
  async load(
    deps: LoadDependencies,
    { config, failed, isRetry, isUndeleted, topicId }: LoadRequest
  ): Promise<LoadedLog> {
    const { checkpoints, dirs, idleSummaries, previousBrokerEpoch, summaries } = this.#directory
    const name = partitionDirName(deps.topic, deps.partition)
    let stored = checkpoints.get(name)
    const summary = summaries.get(name)
    summaries.delete(name)
    if (summary?.topicId === topicId) {
      if (summary.segments.at(-1)?.nextOffset === 0) await sweepEmptyLog(deps)
      const known = loadLogFromSummary(deps, config, stored ?? EMPTY_RECORD, summary, true)
      if (known !== undefined) return known
    }
    const idle = idleSummaries.get(name)
    idleSummaries.delete(name)
    if (idle?.summary.topicId === topicId && failed === undefined && !isRetry && !isUndeleted) {
      const known = await loadIdleLog(deps, config, stored, idle)
      if (known !== undefined) return known
    }
    if (failed !== undefined) {
      stored = failed.checkpoint.toRecoveryRecord(topicId, worseOf(failed.integrity.damage, stored?.damage))
    }
    const isDiscarded = failed?.repairer.isDiscarded === true
    if (isDiscarded) await this.#discard(deps, failed, topicId)
    let isNew = false
    const claimed = await dirs.claim(name, topicId, stored?.topicId || undefined, (owner) => {
      stored = isDiscarded
        ? { ...EMPTY_RECORD, topicId, damage: worseOf(stored!.damage, incomplete(LOG_DISCARDED, stored!)) }
        : this.#restartRecord(deps, topicId, stored, owner)
      isNew = stored === undefined
      checkpoints.set(name, stored)
      return this.#checkpointer.saveUnless(() => checkpoints.isSaved(name))
    })
    // With a replica state, a log has no record only if it was still empty at the last checkpoint.
    const isVerified = stored === undefined ? checkpoints.usesStateFile : stored.topicId === topicId
    const record = stored ?? { ...EMPTY_RECORD, abortedChecksum: isVerified ? 0 : -1 }
    const damage = isNew ? NEW_LOG : record.damage
    if (claimed === 'new' && localStartOf(record) === 0) return { ...(await createLog(deps, config)), damage }
    const clean = claimed === 'owned' && previousBrokerEpoch >= 0 && failed === undefined && !isRetry && !isUndeleted
    const saveUncertainty = (reason: string) =>
      this.markUncertain(reason, [name]).catch((error: unknown) => {
        // The log must open for retention to free space.
        if (!isOutOfSpace(error)) throw error
      })
    // New fields come first, because V8 is much slower at adding fields to a spread copy.
    return loadLog(deps, config, { clean, isVerified, isRetry, saveUncertainty, ...record, damage })
  }

  /** Moves the segments of a discarded log to the quarantine, and removes its directory. */
  async #discard(deps: LoadDependencies, log: PartitionLog, topicId: string): Promise<void> {
    const { dir, disk, partition, quarantine, topic } = deps
    if (!(await disk.exists(dir))) return
    const files = (await disk.list(dir)).filter((name) => name.endsWith(LOG_SUFFIX)).map((name) => `${dir}/${name}`)
    const offsets = { fromOffset: log.localLogStartOffset, toOffset: log.logEndOffset }
    await quarantine.keep({ kind: 'replaced', reason: LOG_DISCARDED, topic, partition, files, ...offsets })
    await this.#directory.dirs.remove(partitionDirName(topic, partition), topicId)
  }

  /**
   * Returns the record of a log that starts without files, or undefined if it has not existed before. `owner` is the
   * topic id of the directory that had its name, if any.
   */
  #restartRecord(
    { logger, metrics, partition, topic }: LoadDependencies,
    topicId: string,
    stored: ReplicaRecord | undefined,
    owner: string | undefined
  ): ReplicaRecord | undefined {
    if (stored === undefined || stored.isBeingRemoved === true) return undefined
    if ((stored.topicId || (owner ?? topicId)) !== topicId) return undefined
    // The offset files have no topic ids. After a crash, they may still list a deleted topic with the same name.
    const isSameTopic = stored.topicId === topicId
    if (!isSameTopic && this.#directory.previousBrokerEpoch < 0) return undefined
    const logStartOffset = isSameTopic ? stored.logStartOffset : 0
    let damage = incomplete(DIRECTORY_LOST, stored)
    if (damage.lostEnd <= localStartOf(stored)) damage = uncertain(DIRECTORY_LOST)
    else {
      const { lostEnd, reason } = damage
      metrics.count('weir_log_lost_durable_total')
      logger.error('data loss detected: flushed records are missing from this disk', {
        topic,
        partition,
        reason,
        lostEnd
      })
    }
    return { ...EMPTY_RECORD, topicId, logStartOffset, tier: stored.tier, damage: worseOf(stored.damage, damage) }
  }
}

/** Resolves with undefined if the log needs a scan. */
async function loadIdleLog(
  deps: LoadDependencies,
  config: LogConfig,
  stored: ReplicaRecord | undefined,
  idle: IdleSummary
): Promise<LoadedLog | undefined> {
  const { logger, partition, topic } = deps
  // A log has no record while it is empty.
  const record = stored ?? { ...EMPTY_RECORD, topicId: idle.summary.topicId, abortedChecksum: 0 }
  const reason = await findChangeSince(deps, record, idle)
  if (reason !== undefined) {
    logger.debug('log has changed since its idle summary, scanning it', { topic, partition, reason })
    return undefined
  }
  const loaded = loadLogFromSummary(deps, config, record, idle.summary, false)
  if (loaded !== undefined && record.recoveryPoint > 0)
    logger.debug('loaded an idle log without a scan', { topic, partition })
  return loaded
}
