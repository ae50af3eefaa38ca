// Fills the log of an elected leader from the restore point, before it serves clients or followers. The batches keep
// their offsets and leader epochs, so any replica's log is a prefix of the same records, and the next leader continues it.

import { partitionKey } from '../../../../src/lib/archive/backup/partition-index.ts'
import { noop, sleep, yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { throwIf, valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import { isMirrored } from '../../../../src/lib/metadata/mirror.ts'
import { UNKNOWN_END } from '../../../../src/lib/metadata/restore.ts'
import { isRollbackPending } from '../../../../src/lib/metadata/rollback.ts'
import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import { buildBatch, type NewRecord } from '../../../../src/lib/records/builder.ts'
import { encodeProducers } from '../../../../src/lib/storage/producer-snapshot.ts'
import { recordCodec } from '../../../group/group-record-codec.ts'
import { CopyWriter } from '../../../replica/copy-writer.ts'
import type { PreparationRun } from '../../../replica/leader-preparations.ts'
import { truncateAtGaps } from '../../../replica/recovery/restore-gaps.ts'
import { isExcluded } from '../excluded-topics.ts'
import { DownloadSlots } from './download-slots.ts'
import { GapPlan } from './gap-plan.ts'
import { GroupRepairs } from './group-repairs.ts'
import { PieceWriter, recordLoss } from './piece-writer.ts'
import { estimateBytes, readPieces, type SalvagedPoint } from './point-reader.ts'
import { damageRemedy, type RestoreDependencies } from './restore-calls.ts'

/** Each download holds two extents in memory. */
const DOWNLOAD_BYTES = 2 * 1024 * 1024
const DOWNLOADS_MAX = 8
const BATCH_BYTES = 128 * 1024
const PENDING_CHECK_MS = 100

/** The methods reject with ObjectStoreError. */
export interface PointSource {
  readonly acceptsLoss: boolean
  loadPoint(): Promise<SalvagedPoint>
  /** Resolves with the key of the point's marker. */
  findPoint(): Promise<string>
}

export class LogRestorer {
  readonly #deps: RestoreDependencies
  readonly #downloads: DownloadSlots
  /** Groups and schemas must not wait for users' topics, whose consumers need them. */
  readonly #stateDownloads: DownloadSlots

  constructor(deps: RestoreDependencies, memoryBytes: number) {
    const downloads = Math.min(Math.floor(memoryBytes / DOWNLOAD_BYTES / 1.5), DOWNLOADS_MAX)
    this.#deps = deps
    this.#downloads = new DownloadSlots(downloads)
    this.#stateDownloads = new DownloadSlots(downloads >> 1)
  }

  /** A log that inherits a tier must have been restarted at its head. After a rejection, the next call continues. */
  async restore(run: PreparationRun, source: PointSource, endOffset: number): Promise<void> {
    const { index, log, topic, topicId } = run.partition
    const { gaps } = this.#deps.image().topics.get(topicId)!
    if (gaps !== undefined && !(await run.change(() => truncateAtGaps(log, index, gaps)))) return
    const offset = log.copy!.startOffset
    if (log.logEndOffset < offset) {
      const point = { offset, logStartOffset: offset, epochs: [], producers: encodeProducers([]) }
      if (!(await run.change(() => log.truncation.restart(point)))) return
    }
    const downloads = topic === OFFSETS_TOPIC || topic === SCHEMAS_TOPIC ? this.#stateDownloads : this.#downloads
    // Accepted damage must not be reported while this attempt waits for its turn.
    if (this.#acceptsLoss(run, source)) await run.change(noop)
    if (endOffset === UNKNOWN_END && source.acceptsLoss) await this.#reportLostIndex(run, source)
    if (log.logEndOffset < endOffset) {
      const point = await source.loadPoint()
      const backup = point.partitions.get(partitionKey({ topicId: this.#sourceTopicId(run), partition: index }))
      const bytes = backup === undefined ? 0 : estimateBytes(point, backup, log.logEndOffset)
      await downloads.run(bytes, () => this.#download(run, source, endOffset))
    }
    if (topic === OFFSETS_TOPIC) await downloads.run(log.sizeBytes, () => this.#repairGroups(run, endOffset))
    await run.change(async () => {
      // The log start may have moved after the head was committed.
      if (log.logStartOffset < offset) log.retention.deleteRecordsBefore(offset)
      await log.flusher.flushNow()
    })
    // Consumers and workers must not reach the records before their groups have been rolled back.
    while (isRollbackPending(this.#deps.image().topics.get(topicId)) && !run.signal.aborted)
      await sleep(this.#deps.timers, PENDING_CHECK_MS)
  }

  #sourceTopicId({ partition: { topicId } }: PreparationRun): string {
    return this.#deps.image().topics.get(topicId)?.source?.sourceTopicId ?? topicId
  }

  /** Excluding a topic from the backup also accepts its loss, unless a mirror may have copied that setting. */
  #acceptsLoss({ partition: { config, topicId } }: PreparationRun, source: PointSource): boolean {
    return source.acceptsLoss || !(config['remote.backup.enable'] || isMirrored(this.#deps.image().topics.get(topicId)))
  }

  async #reportLostIndex(run: PreparationRun, source: PointSource): Promise<void> {
    const { image } = await source.loadPoint()
    const topic = image.topics.get(this.#sourceTopicId(run))
    if (topic !== undefined && !isExcluded(image, topic)) await recordLoss(this.#deps, run)
  }

  async #download(run: PreparationRun, source: PointSource, endOffset: number): Promise<void> {
    if (run.signal.aborted) return
    const { index: partition, log } = run.partition
    const topicId = this.#sourceTopicId(run)
    const point = await source.loadPoint()
    const backup = point.partitions.get(partitionKey({ topicId, partition }))
    const plan = new GapPlan(this.#deps.archives, point, backup)
    const writer = new PieceWriter(this.#deps, run, plan, endOffset, async ({ code, message }, toOffset) => {
      // In a bucket that is not mounted, every object is missing.
      await source.findPoint()
      if (this.#acceptsLoss(run, source)) return
      const remedy = damageRemedy(this.#deps.image())
      throw new ObjectStoreError(code, `offsets ${log.logEndOffset} to ${toOffset - 1}: ${message}; ${remedy}`)
    })
    const pieces =
      backup?.endOffset === endOffset
        ? readPieces(this.#deps.archives, point, backup, log.logEndOffset)
        : [{ endOffset, content: point.indexError ?? new ObjectStoreError('missing', 'no index has them') }]
    for await (const piece of pieces) {
      if (run.signal.aborted) return
      await writer.write(piece)
    }
    await writer.finish(backup?.lastEpoch ?? -1)
  }

  async #repairGroups(run: PreparationRun, restoredEnd: number): Promise<void> {
    const { clock, timers } = this.#deps
    const { leaderEpoch, log } = run.partition
    const repairs = new GroupRepairs()
    for (let offset = log.logStartOffset; offset < log.logEndOffset && !run.signal.aborted;) {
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
      // Abort the open transactions now. A leader could do that later, but a coordinator that has already loaded the
      // log would not notice the markers.
      throwIf(new CopyWriter(run.partition, this.#deps, noop).abortOpen()?.fault)
    })
  }
}
