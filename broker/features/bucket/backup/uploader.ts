// Uploads the new batches of all partitions that this broker leads, and the index that locates them.

import { newBackupKey } from '../../../../src/lib/archive/backup/keys.ts'
import { INDEX_FORMAT, partitionKey, type PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'
import { readRound } from '../../../../src/lib/archive/backup/point.ts'
import { encodeSliced, readSliced } from '../../../../src/lib/archive/backup/slices.ts'
import { putObject, type ObjectRef } from '../../../../src/lib/archive/object-ref.ts'
import { forEachYielding } from '../../../../src/lib/base/async.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { currentBackup } from '../../../../src/lib/metadata/backup.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { NO_TIER, tierHeadOf, type TierHead } from '../../../../src/lib/metadata/remote.ts'
import type {
  BackupDamage,
  BackupProblem,
  UploadBackupRequest,
  UploadBackupResponse
} from '../../../../src/lib/rpc/messages.ts'
import type { WritableArchive } from '../archives.ts'
import { continuesHead } from '../backup-segments.ts'
import { warnOfUntrimmed } from '../untrimmed.ts'
import { openArchive, unlessLost, UPLOAD_MS, type BackupDependencies } from './dependencies.ts'
import { erasurePeriodMs, type ErasureRound, type ErasureState } from './erasure.ts'
import { moveOutOf, type UploadPass } from './extent-mover.ts'
import { createJobFilter, type Redactions } from './job-filter.ts'
import { extendCut, type LocalCut, type PartitionCut } from './local-cut.ts'
import { PackWriter } from './pack-writer.ts'
import { PartitionUpload } from './partition-upload.ts'
import { CATCHING_UP, partitionProblem, PROBLEMS_MAX } from './problems.ts'

/** Small extents are merged at a random count from this to twice this, so that partitions do it in different rounds. */
const SMALL_EXTENTS = 8
const SLICE_BYTES = 512 * 1024
const SLICE_READS = 32

type Entries = ReadonlyMap<string, PartitionBackup>
type HeadRange = Pick<TierHead, 'startOffset' | 'endOffset'>
type Assignment = ReturnType<typeof assignmentsOf>[number]

export interface UploaderDependencies extends BackupDependencies, Redactions {
  /** The memory for packs that are being filled or uploaded. */
  readonly packMemoryBytes: number
}

interface OwnIndex {
  readonly ref: ObjectRef
  readonly entries: Entries
  readonly erasures: ReadonlyMap<string, ErasureState>
}

export class Uploader {
  readonly #deps: UploaderDependencies
  /** The index that this broker wrote last. It only counts if a committed round lists it. */
  #own: OwnIndex | undefined
  #previous: { readonly key: string; readonly indexes: readonly ObjectRef[] } | undefined

  constructor(deps: UploaderDependencies) {
    this.#deps = deps
  }

  /** Rejects with WeirError or ObjectStoreError. */
  async upload(cut: LocalCut, request: UploadBackupRequest, beforeCut: MetadataImage): Promise<UploadBackupResponse> {
    const { archives, config, packMemoryBytes, pause, random, timers } = this.#deps
    const archive = await openArchive(this.#deps, request.archiveId)
    const assignments = assignmentsOf(request)
    const { own, previous } = await this.#loadPrevious(archive, request.previousKey, assignments)
    const entries = new Map<string, PartitionBackup>()
    const problems: BackupProblem[] = []
    const uploads: PartitionUpload[] = []
    const erasures = new Map<string, ErasureState>()
    const round = this.#erasureRound(request)
    const hasBoundaries = supports(beforeCut, 'partialPoints')
    const wallMs = Math.floor(this.#deps.clock.wallMs())
    // Another broker may have written letters to a topic before this one has learned that a group names it.
    const images = [beforeCut, await this.#deps.currentImage()]
    await forEachYielding(timers, assignments, 1, (assigned) => {
      const { copyCut, isExcluded, key } = assigned
      const head = usedHead(cut.partitions.get(key), assigned)
      const found = checkCut(cut.partitions.get(key), assigned, head, beforeCut)
      if (typeof found !== 'string') {
        extendCut(found, copyCut?.ends[assigned.partition] ?? 0)
        const smallMax = SMALL_EXTENTS + (random.uint32() % SMALL_EXTENTS)
        const erasure = own?.erasures.get(key)
        const filter = createJobFilter(this.#deps, images, assigned, erasure?.jobSources)
        uploads.push(
          new PartitionUpload(found, {
            copyCut,
            hasBoundaries,
            wallMs,
            isExcluded,
            tierEnd: head.endOffset,
            previous: previous.get(key),
            smallMax,
            round,
            erasure,
            filter,
            onUntrimmed: warnOfUntrimmed(this.#deps.logger, assigned)
          })
        )
      } else if (!isExcluded) {
        problems.push(partitionProblem(assigned.topic, assigned.partition, found))
        if (previous.has(key)) entries.set(key, previous.get(key)!)
      }
    })
    const packs = new PackWriter(archive.bucket, (suffix) => newBackupKey(request, random, suffix), packMemoryBytes)
    const pass = this.#startPass(cut, archive, packs, UPLOAD_MS)
    await forEachYielding(timers, uploads, 1, (upload) => upload.run(pass))
    await repair(uploads, request.damage, pass)
    const spare = this.#startPass(cut, archive, packs, Math.min(UPLOAD_MS, config['remote.upload.interval.ms']) / 2)
    // A random start keeps a busy partition from always taking the time of those after it.
    const first = random.uint32() % Math.max(uploads.length, 1)
    await forEachYielding(timers, [...uploads.slice(first), ...uploads.slice(0, first)], 1, async (upload) => {
      await upload.erase(spare)
      const { entry, erasure } = upload
      entries.set(partitionKey(entry), entry)
      erasures.set(partitionKey(entry), erasure)
    })
    for (const {
      cut: { partition },
      obstacle
    } of uploads)
      if (obstacle !== '') problems.push(partitionProblem(partition.topic, partition.index, obstacle))
    const unfinished = this.#describeUnfinished(uploads.filter(({ isComplete }) => !isComplete))
    checkOpen(cut)
    cut.close()
    await packs.finish()
    const isSame =
      own?.entries.size === entries.size && [...entries].every(([key, one]) => own.entries.get(key) === one)
    let ref = isSame && !request.damage.some(({ key }) => key === own.ref.key) ? own.ref : undefined
    if (ref === undefined) {
      const index = await encodeSliced(INDEX_FORMAT, [...entries.values()], pause)
      ref = await putObject(archive.bucket, newBackupKey(request, random, 'index'), index)
      await archives.verify(archive.id)
    }
    this.#own = { ref, entries, erasures }
    const complete = new Set(
      uploads.flatMap(({ entry, isComplete, obstacle }) => (isComplete && obstacle === '' ? partitionKey(entry) : []))
    )
    return {
      indexKey: ref.key,
      indexBytes: ref.bytes,
      indexCrc: ref.crc,
      uploadedBytes: packs.totalBytes,
      failed: assignments.flatMap(({ isExcluded, key }) => (isExcluded || complete.has(key) ? [] : key)),
      problems: [...unfinished, ...problems].slice(0, PROBLEMS_MAX)
    }
  }

  /** Finds the entries of the previous round. Other brokers' indexes are only read after leadership has moved. */
  async #loadPrevious({ bucket, id }: WritableArchive, key: string, assignments: readonly Assignment[]) {
    const deps = this.#deps
    if (this.#previous?.key !== key) {
      const round = key === '' ? undefined : await unlessLost(deps, id, () => readRound(bucket, key))
      this.#previous = { key, indexes: round?.indexes ?? [] }
    }
    const { indexes } = this.#previous
    const own = indexes.some((ref) => ref.key === this.#own?.ref.key) ? this.#own : undefined
    const previous = new Map(own?.entries)
    const missing = new Set(assignments.flatMap((one) => (one.isExcluded || previous.has(one.key) ? [] : one.key)))
    for (const ref of indexes) {
      if (missing.size === 0 || ref.key === own?.ref.key) continue
      await unlessLost(deps, id, async () => {
        for await (const slice of readSliced(bucket, INDEX_FORMAT, ref, deps.pause)) {
          for (const entry of slice) if (missing.delete(partitionKey(entry))) previous.set(partitionKey(entry), entry)
        }
      })
    }
    return { own, previous }
  }

  #erasureRound({ damage, sparsePacks }: UploadBackupRequest): ErasureRound {
    const { clock, config, image } = this.#deps
    // A damaged pack may have other partitions than the reported ones.
    const keys = [...sparsePacks, ...damage.filter(isInPack).map(({ key }) => key)]
    return {
      nowMs: clock.monotonicMs(),
      retentionMs: erasurePeriodMs(config['remote.backup.retention.ms'], config['remote.upload.interval.ms']),
      floorSequence: currentBackup(image())?.floor?.sequence ?? 0,
      sparse: keys.length === 0 ? undefined : moveOutOf('sparse', keys)
    }
  }

  #startPass(cut: LocalCut, { bucket, id }: WritableArchive, packs: PackWriter, durationMs: number): UploadPass {
    const { clock, pause } = this.#deps
    const deadlineMs = clock.monotonicMs() + durationMs
    let reads = 0
    let sliceStart = packs.totalBytes
    const mayRead = async () => {
      if (++reads % SLICE_READS === 0 || packs.totalBytes - sliceStart >= SLICE_BYTES) {
        sliceStart = packs.totalBytes
        await pause()
      }
      checkOpen(cut)
      return clock.monotonicMs() < deadlineMs
    }
    return { packs, bucket, mayRead, unlessLost: (read) => unlessLost(this.#deps, id, read) }
  }

  #describeUnfinished(uploads: readonly PartitionUpload[]): BackupProblem[] {
    const failed = uploads.flatMap(({ cut: { partition }, failure }) =>
      failure === undefined ? [] : partitionProblem(partition.topic, partition.index, failure)
    )
    if (failed.length === uploads.length) return failed
    const mebibytes = Math.ceil(uploads.reduce((sum, upload) => sum + upload.remainingBytes, 0) / 2 ** 20)
    const message = `broker ${this.#deps.brokerId} has about ${mebibytes} MiB left to upload`
    return [{ code: CATCHING_UP, topic: '', message }, ...failed]
  }
}

function isInPack({ key }: BackupDamage): boolean {
  return key.endsWith('.pack')
}

async function repair(uploads: readonly PartitionUpload[], damage: readonly BackupDamage[], pass: UploadPass) {
  const byPartition = new Map<string, BackupDamage[]>()
  for (const one of damage.filter(isInPack)) getOrCreate(byPartition, partitionKey(one), () => []).push(one)
  if (byPartition.size === 0) return
  for (const upload of uploads) {
    const found = byPartition.get(partitionKey(upload.entry))
    if (found === undefined) continue
    const keys = found.map(({ key }) => key)
    const fromOffset = found.reduce((lowest, one) => Math.min(lowest, one.fromOffset), Infinity)
    await upload.repair({ ...moveOutOf('damaged', keys), fromOffset }, pass)
  }
}

/** A cut that is closed no longer protects the logs from compaction. */
function checkOpen(cut: LocalCut): void {
  if (cut.isClosed) throw weirError('REQUEST_TIMED_OUT', 'the backup round has expired or was canceled')
}

function assignmentsOf({ topics }: UploadBackupRequest) {
  return topics.flatMap(({ copyCut, isExcluded, leaderEpochs, partitions, topic, topicId, ...heads }) =>
    partitions.map((partition, at) => ({
      key: partitionKey({ topicId, partition }),
      topic,
      topicId,
      partition,
      copyCut,
      isExcluded,
      leaderEpoch: leaderEpochs[at] ?? -1,
      head: {
        startOffset: heads.tierStarts[at] ?? 0,
        endOffset: heads.tierEnds[at] ?? 0,
        basis: { endOffset: heads.basisEnds[at] ?? -1, lastEpoch: heads.basisEpochs[at] ?? -1 }
      }
    }))
  )
}

/** The chain covers the whole log until the leader has replaced a backup-only head that its log does not continue. */
function usedHead(cut: PartitionCut | undefined, { head }: Assignment): HeadRange {
  return head.basis.endOffset >= 0 && cut !== undefined && !continuesHead(cut.partition.log, head) ? NO_TIER : head
}

/** Returns the cut if it agrees with the metadata that was read after it, or else the reason. */
function checkCut(
  cut: PartitionCut | undefined,
  assigned: Assignment,
  head: HeadRange,
  beforeCut: MetadataImage
): PartitionCut | string {
  if (cut?.leaderEpoch !== assigned.leaderEpoch || cut.partition.leader !== cut.leader)
    return 'the leader has changed or is not ready'
  if (cut.endOffset < 0) return 'the new leader is waiting for its replicas to confirm the high watermark'
  // A later segment could have a transaction as committed that is still open in the point.
  const decidedEnd = Math.max(cut.stableOffset, tierHeadOf(beforeCut, assigned.topicId, assigned.partition).endOffset)
  return head.startOffset > cut.logStartOffset || head.endOffset > Math.min(decidedEnd, cut.endOffset)
    ? 'the remote tier changed during the round'
    : cut
}
