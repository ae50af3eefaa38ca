// Fills the log of an elected leader from the restore point, before it serves clients or followers. The batches keep
// their offsets and leader epochs, so any replica's log is a prefix of the same records, and the next leader continues it.

import { partitionKey, readBatches } from '../../../src/archive/backup/partition-index.ts'
import type { RestorePoint } from '../../../src/archive/backup/point.ts'
import { noop, Semaphore, yieldToEventLoop } from '../../../src/base/async.ts'
import { throwIf, valueOf, weirError } from '../../../src/base/error-code.ts'
import { isMirrored } from '../../../src/metadata/mirror.ts'
import { OFFSETS_TOPIC } from '../../../src/metadata/topic-name.ts'
import { ObjectStoreError } from '../../../src/ports.ts'
import { buildBatch, type NewRecord } from '../../../src/records/builder.ts'
import { PADDING_OFFSETS_MAX, paddingBatch } from '../../../src/records/padding.ts'
import { encodeProducers } from '../../../src/storage/producer-snapshot.ts'
import { recordCodec } from '../../group/group-record-codec.ts'
import { CopyWriter } from '../../replica/copy-writer.ts'
import type { PreparationRun } from '../../replica/leader-preparations.ts'
import { GroupRepairs } from './group-repairs.ts'
import type { RestoreDependencies } from './restore-calls.ts'

/** Each download holds two extents in memory. */
const DOWNLOADS_MAX = 8
const GROUP_DOWNLOADS_MAX = 4
const BATCH_BYTES = 128 * 1024

export class LogRestorer {
  readonly #deps: RestoreDependencies
  readonly #loadPoint: () => Promise<RestorePoint>
  readonly #downloads = new Semaphore(DOWNLOADS_MAX)
  /** Groups must not wait for the largest topics. */
  readonly #groupDownloads = new Semaphore(GROUP_DOWNLOADS_MAX)

  constructor(deps: RestoreDependencies, loadPoint: () => Promise<RestorePoint>) {
    this.#deps = deps
    this.#loadPoint = loadPoint
  }

  /** A tiered log must already have been restarted at its head. After a rejection, the next call continues. */
  async restore(run: PreparationRun, endOffset: number): Promise<void> {
    const { log, topic } = run.partition
    const offset = log.copy!.startOffset
    if (log.logEndOffset < offset) {
      const point = { offset, logStartOffset: offset, epochs: [], producers: encodeProducers([]) }
      if (!(await run.change(() => log.truncation.restart(point)))) return
    }
    const downloads = topic === OFFSETS_TOPIC ? this.#groupDownloads : this.#downloads
    if (log.logEndOffset < endOffset)
      await downloads.run(() => this.#download(run)).catch((error: unknown) => this.#giveUp(run, endOffset, error))
    if (topic === OFFSETS_TOPIC) await downloads.run(() => this.#repairGroups(run, endOffset))
    await run.change(async () => {
      // The log start may have moved after the head was committed.
      if (log.logStartOffset < offset) log.retention.deleteRecordsBefore(offset)
      await log.flusher.flushNow()
    })
  }

  async #download(run: PreparationRun): Promise<void> {
    if (run.signal.aborted) return
    const { index: partition, log, topicId } = run.partition
    const backup = (await this.#loadPoint()).partitions.get(partitionKey({ topicId, partition }))!
    if (log.logEndOffset < backup.baseOffset) {
      throw weirError('KAFKA_STORAGE_ERROR', `the tiered records before offset ${backup.baseOffset} are not available`)
    }
    for await (const bytes of readBatches(this.#deps.archives, backup, log.logEndOffset)) {
      if (!(await append(run, bytes))) return
    }
    await padToEnd(run, backup.endOffset, Math.max(backup.lastEpoch, 0))
  }

  /**
   * Skips the rest of a damaged backup if the operator has excluded the topic, and otherwise rethrows `error`. An
   * internal topic cannot be deleted, so one lost object would keep the restore from ever finishing.
   */
  async #giveUp(run: PreparationRun, endOffset: number, error: unknown): Promise<void> {
    const { config, index: partition, leaderEpoch, log, topic, topicId } = run.partition
    const isDamaged = error instanceof ObjectStoreError && (error.code === 'missing' || error.code === 'corrupt')
    if (!isDamaged || config['remote.backup.enable'] || isMirrored(this.#deps.image().topics.get(topicId))) throw error
    const fields = { topic, partition, fromOffset: log.logEndOffset, beforeOffset: endOffset, reason: error.message }
    this.#deps.logger.warn('skipping the rest of a damaged backup', fields)
    // With the new epoch, a replica that has the real batches notices that its log differs.
    await padToEnd(run, endOffset, leaderEpoch)
  }

  async #repairGroups(run: PreparationRun, restoredEnd: number): Promise<void> {
    const { clock, timers } = this.#deps
    const { leaderEpoch, log } = run.partition
    const repairs = new GroupRepairs()
    for (let offset = log.logStartOffset; offset < log.logEndOffset && !run.signal.aborted; ) {
      const read = await log.read({ offset, endOffset: log.logEndOffset, maxBytes: BATCH_BYTES, atLeastOneBatch: true })
      if (read.nextOffset <= offset) throw weirError('KAFKA_STORAGE_ERROR', `cannot read offset ${offset}`)
      repairs.scan(read.bytes)
      offset = read.nextOffset
      await yieldToEventLoop(timers)
    }
    const timestamp = clock.wallMs()
    const records: NewRecord[] = []
    let bytes = 0
    const flush = () => {
      if (records.length > 0) valueOf(log.append(buildBatch(records.splice(0)), leaderEpoch, true, 'broker'))
      bytes = 0
    }
    for (const record of repairs.records(this.#deps.image(), restoredEnd, timestamp)) {
      const { key, value } = recordCodec.encode(record)
      records.push({ key, value, headers: [], timestamp })
      bytes += key.length + (value?.length ?? 0)
      if (bytes < BATCH_BYTES) continue
      if (!(await run.change(flush))) return
      await yieldToEventLoop(timers)
    }
    await run.change(() => {
      flush()
      // A leader may postpone these markers, but a running coordinator would not notice them.
      throwIf(new CopyWriter(run.partition, this.#deps, noop).abortOpen()?.fault)
    })
  }
}

function append(run: PreparationRun, bytes: Uint8Array): Promise<boolean> {
  const { log } = run.partition
  return run.change(async () => {
    throwIf(log.health.admitProduced(bytes.length))
    // Waiting for the previous append bounds the unflushed data.
    await log.flusher.flushTo(log.logEndOffset)
    valueOf(log.appendReplicated(bytes))
  })
}

/** Compaction or a mirror may have left a gap at the end. Its offsets must not be used again. */
async function padToEnd(run: PreparationRun, endOffset: number, epoch: number): Promise<void> {
  const { log } = run.partition
  for (let from = log.logEndOffset; from < endOffset; from = log.logEndOffset) {
    const batch = paddingBatch(from, Math.min(endOffset, from + PADDING_OFFSETS_MAX), epoch)
    if (!(await append(run, batch))) return
  }
}
