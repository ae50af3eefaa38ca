// The segments of one partition in the bucket, during one leadership. It prepares and commits one head after another.
// The heads of a topic that is not tiered are backup-only.

import { readIdentity } from '../../../../src/lib/archive/identity.ts'
import { archiveIdOf, type TierTarget } from '../../../../src/lib/archive/keys.ts'
import type { ManifestEntry } from '../../../../src/lib/archive/manifest-node.ts'
import { updateManifest, type Replacement } from '../../../../src/lib/archive/manifest-update.ts'
import { uploadMemory } from '../../../../src/lib/archive/segment-writer.ts'
import { assert } from '../../../../src/lib/base/assert.ts'
import { throwIf, weirError } from '../../../../src/lib/base/error-code.ts'
import {
  finalHead,
  NO_TIER,
  tierHeadOf,
  type HeadProposal,
  type TierHead
} from '../../../../src/lib/metadata/remote.ts'
import type { PartitionLeader } from '../../../replica/partition-leader.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { WritableArchive } from '../archives.ts'
import { backsUpSegments, continuesHead, isObsolete, isWhole } from '../backup-segments.ts'
import { erasurePeriodMs } from '../backup/erasure.ts'
import { TaskFault } from '../task-fault.ts'
import { trimAdvice } from '../trim-advice.ts'
import { BackupTail } from './backup-tail.ts'
import type { HeadCommits } from './head-commits.ts'
import { isDiscarded, needsRecovery, recoverHead } from './head-recovery.ts'
import { uploadSegment } from './segment-upload.ts'
import type { TierContext } from './tier-context.ts'
import { TierReplacements, type Destination } from './tier-replacements.ts'
import { dueSegments, isFullCommit, type DueSegment } from './upload-plan.ts'

const SKIPPED_CHECKS_MAX = 8

export interface LedTierDependencies extends TierContext {
  readonly commits: HeadCommits
  isClosed(): boolean
}

interface Uploaded {
  readonly append: readonly ManifestEntry[]
  readonly replace: readonly Replacement[]
}

export class LedTier {
  readonly partition: Partition
  readonly fault: TaskFault
  readonly replacements: TierReplacements
  /** The highest sequence that the sweeper has seen in a key. Orphans can only be swept once a head has reached it. */
  highestSequence = 0
  readonly #deps: LedTierDependencies
  readonly #leader: PartitionLeader
  readonly #leaderEpoch: number
  readonly #tail: BackupTail
  /** A proposal whose outcome is unknown. It is sent again, so that a controller outage does not repeat uploads. */
  #pending: { readonly archiveId: string; readonly proposal: HeadProposal } | undefined
  /** The segments of a head whose manifest could not be written. Uploading them again would pile up orphans. */
  #unlisted: (Uploaded & { readonly target: TierTarget }) | undefined
  /** The monotonic time at which each waiting segment was first due, keyed by its end offset. */
  #dueSinceMs = new Map<number, number>()
  #isUpdating = false
  #checksToSkip = 0

  constructor(deps: LedTierDependencies, partition: Partition) {
    this.#deps = deps
    this.partition = partition
    this.#leader = partition.leader!
    this.#leaderEpoch = partition.leaderEpoch
    this.#tail = new BackupTail(partition)
    this.replacements = new TierReplacements(deps, partition.log, () => this.#uploadedEnd)
    const action = partition.log.retention.isTiered ? 'update a remote tier' : 'upload segments to the backup'
    this.fault = new TaskFault(deps, action, { topic: partition.topic, partition: partition.index })
  }

  get isLeader(): boolean {
    return this.partition.leader === this.#leader && !this.#deps.isClosed()
  }

  get head(): TierHead {
    return tierHeadOf(this.#deps.image(), this.partition.topicId, this.partition.index)
  }

  /** The size of the segments that wait for their upload, and how long the oldest has waited. */
  get lag(): { readonly bytes: number; readonly ms: number } {
    const due = this.#due
    const nowMs = this.#deps.clock.monotonicMs()
    const sinceMs = this.#dueSinceMs.get(due[0]?.endOffset ?? -1) ?? nowMs
    return { bytes: due.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0), ms: Math.round(nowMs - sinceMs) }
  }

  /** Starts an update if one is needed. */
  check(): void {
    const due = this.#due
    const since = this.#dueSinceMs
    const nowMs = this.#deps.clock.monotonicMs()
    if (due.length + since.size > 0)
      this.#dueSinceMs = new Map(due.map(({ endOffset }) => [endOffset, since.get(endOffset) ?? nowMs]))
    if (this.#isUpdating || this.#checksToSkip-- > 0) return
    if (this.#isBackupOnly) {
      const { config } = this.#deps
      const periodMs = erasurePeriodMs(config['remote.backup.retention.ms'], config['remote.upload.interval.ms'])
      this.#tail.check(this.#nextOffset(this.head), periodMs, nowMs)
    }
    if (this.#hasWork)
      this.#update().catch((error: unknown) => this.#deps.onInternalError(error, { task: 'tier update' }))
    else this.fault.count = 0
  }

  /** The first offset to upload. */
  #nextOffset({ endOffset, root }: TierHead): number {
    return Math.max(this.partition.log.logStartOffset, root === undefined ? 0 : endOffset)
  }

  get #due(): DueSegment[] {
    const { config, log } = this.partition
    return dueSegments(log.segments.all, this.#nextOffset(this.head), config, this.#deps.clock.wallMs())
  }

  get #uploadable(): DueSegment[] {
    const due = this.#isBackupOnly ? this.#tail.due(this.#nextOffset(this.head)) : this.#due
    return due.filter(({ endOffset }) => endOffset <= this.partition.log.lastStableOffset)
  }

  /** True if segments are uploaded for the backup alone. A tier with records must first be discarded. */
  get #isBackupOnly(): boolean {
    const { log, topicId } = this.partition
    if (log.retention.isTiered || finalHead(this.head).root !== undefined) return false
    return isWhole(log) && backsUpSegments(this.#deps.image(), topicId)
  }

  /** True for a backup-only head that cannot be continued. */
  #isOutdated(head: TierHead): boolean {
    const { log, topicId } = this.partition
    if (!head.isBackupOnly || head.root === undefined) return false
    return isObsolete(this.#deps.image(), topicId, head) || !continuesHead(log, head)
  }

  /** The local records before this offset are in the committed segments too. */
  get #uploadedEnd(): number {
    const { head } = this
    if (!head.isBackupOnly) return this.partition.log.tier.uploadedEnd
    return this.#isOutdated(head) ? 0 : head.endOffset
  }

  get #isDiscarded(): boolean {
    return !this.#isBackupOnly && isDiscarded(this.#deps, this.partition)
  }

  get #hasWork(): boolean {
    const { head, partition } = this
    if (!this.isLeader || this.#deps.archives.writable === undefined) return false
    // Most partitions of a small or idle topic never need a head.
    if (head === NO_TIER && !partition.log.retention.isTiered && partition.log.tier.head === undefined)
      return this.#uploadable.length > 0
    if (head.isBackupOnly && (this.#isOutdated(head) || partition.config['remote.storage.enable'])) return true
    if (needsRecovery(this.#deps.image(), partition) || head.sequence + 1 === this.highestSequence) return true
    if (head.root !== undefined && (this.#isDiscarded || partition.log.logStartOffset > head.startOffset)) return true
    if (this.replacements.isDue(head)) return true
    return this.#uploadable.length > 0 || this.#nextOffset(head) < partition.log.localLogStartOffset
  }

  async #update(): Promise<void> {
    this.#isUpdating = true
    let before: TierHead
    do {
      before = this.head
      await this.fault.attempt(() => this.#commitNext(this.#deps.archives.writable!, before))
    } while (
      this.fault.count === 0 &&
      this.head !== before &&
      (before === NO_TIER || this.head.endOffset > before.endOffset || this.replacements.isDue(this.head)) &&
      this.#hasWork
    )
    this.#checksToSkip = Math.min(this.fault.count - 1, SKIPPED_CHECKS_MAX)
    this.#isUpdating = false
  }

  async #commitNext(archive: WritableArchive, base: TierHead): Promise<void> {
    const { archives, commits } = this.#deps
    const { index: partition, topicId } = this.partition
    if (this.#pending?.archiveId !== archive.id || this.#pending.proposal.baseSequence !== base.sequence) {
      const isRecovered = needsRecovery(this.#deps.image(), this.partition)
      if (isRecovered) this.replacements.reset()
      const head = await (isRecovered ? recoverHead(this.#deps, this.partition) : this.#nextHead(archive, base))
      if (head === undefined || !this.isLeader) return
      if (!isRecovered) assertSuccessor(base, head, this.partition.log.logStartOffset)
      const proposal = {
        topicId,
        partition,
        leaderEpoch: this.#leaderEpoch,
        baseSequence: base.sequence,
        isRecovered,
        head
      }
      this.#pending = { archiveId: archive.id, proposal }
    }
    try {
      const rejection = await commits.commit(archive.id, this.#pending.proposal)
      this.#pending = undefined
      throwIf(rejection)
    } finally {
      // The proposal of an empty head is not retried as it is, because tiering may have been turned back on.
      if (archives.writable === undefined || this.#pending?.proposal.head.root === undefined) this.#pending = undefined
    }
  }

  /** Resolves once all objects of the next head are durable, or with undefined if there is nothing to commit. */
  async #nextHead(archive: WritableArchive, base: TierHead): Promise<TierHead | undefined> {
    const { index: partition, log, topicId } = this.partition
    const { loadNode: load, random } = this.#deps
    const archiveId = archive.id
    const sink = archive.bucket
    const sequence = base.sequence + 1
    const lostEnd = this.#isDiscarded && log.logStartOffset < log.localLogStartOffset ? log.localLogStartOffset : 0
    const discardedOffset = Math.max(base.discardedOffset, finalHead(base).endOffset, lostEnd)
    const isTiered = this.partition.config['remote.storage.enable']
    const isBackupOnly = (!isTiered && (base.isBackupOnly ?? this.#isBackupOnly)) || undefined
    const empty = { ...NO_TIER, sequence, discardedOffset, isBackupOnly }
    // The first head is empty. It ensures that a purge of the topic also sweeps uploads that were never committed.
    if (base === NO_TIER || this.#isDiscarded || this.#isOutdated(base)) return empty
    // When tiering is turned on, the tier adopts the backup-only segments without uploading them again.
    if (base.isBackupOnly && isTiered)
      return base.endOffset <= log.highWatermark ? { ...base, sequence, isBackupOnly, basis: undefined } : undefined
    // Catch up with the metadata first: the records may have been written after their topic was excluded from the
    // bucket.
    if (isBackupOnly && this.#uploadable.length > 0)
      await this.#deps.slots.uploads.run(0, () => this.#deps.currentImage())
    const target = { archiveId, topicId, partition, sequence }
    const earlier = this.#unlisted
    const isRetry = earlier?.target.archiveId === archiveId && earlier.target.sequence === sequence
    const uploaded = await this.#uploadChanges(this.#destination(sink, target), base, isRetry ? earlier : undefined)
    const { replace } = uploaded
    this.#unlisted = undefined
    // Compaction may have begun during the upload, which only the controller's check of a tier would notice.
    if (!this.isLeader || (isBackupOnly && !isWhole(log))) return undefined
    const startOffset = Math.max(log.logStartOffset, base.startOffset)
    const append = uploaded.append.filter(({ endOffset }) => endOffset > startOffset)
    // Once the head is committed, replicas delete their copies of these records.
    assert((append.at(-1)?.endOffset ?? 0) <= log.highWatermark, 'a tier must have only committed records')
    if (append.length + replace.length === 0 && (base.root === undefined || startOffset === base.startOffset)) {
      return sequence === this.highestSequence ? { ...base, sequence } : undefined
    }
    // A manifest that has expired completely is not read, so that trimming also gets past lost objects.
    const kept = base.endOffset > startOffset ? base.root : undefined
    const top = await this.#deps.slots.uploads
      .run(0, () => updateManifest({ load, sink, random, target }, kept, { startOffset, append, replace }))
      .catch(async (error: unknown) => {
        if (!isRetry) await this.#deps.archives.verify(archiveId)
        this.#unlisted = { target, append, replace }
        throw error
      })
    assert(append.length === 0 || top?.endOffset === append.at(-1)!.endOffset, 'a head must end with its last upload')
    if (top === undefined) return empty
    const { bytes, endOffset, lastEpoch, maxTimestamp, ref: root } = top
    const basis = isBackupOnly && { endOffset: log.highWatermark, lastEpoch: log.epochs.epochAt(log.highWatermark - 1) }
    return { ...base, sequence, root, startOffset, endOffset, lastEpoch, bytes, maxTimestamp, isBackupOnly, basis }
  }

  #destination(sink: Destination['sink'], target: TierTarget): Destination {
    const { log, topicId } = this.partition
    const hasJobs = this.#deps.image().topics.get(topicId)?.hasJobs === true
    const to = { sink, target, isLeader: () => this.isLeader }
    const upload: Destination['upload'] = (startOffset, segment) =>
      this.#deps.slots.uploads.run(uploadMemory(segment.sizeBytes), () =>
        uploadSegment(this.#deps, { ...segment, ...to, hasJobs, log, startOffset })
      )
    return { ...to, upload }
  }

  /**
   * Uploads both replacements and new segments for the next head, so that neither a long copy nor a busy producer
   * starves the other.
   */
  async #uploadChanges(to: Destination, base: TierHead, earlier: Uploaded | undefined): Promise<Uploaded> {
    // The earlier attempt may have failed because of a node that must be replaced.
    const replace = await this.replacements.prepare(to, base, earlier?.replace ?? [])
    try {
      // A cached manifest must not carry the tier of a lost archive into the current one.
      const isKept = base.root !== undefined && base.endOffset > this.partition.log.logStartOffset
      const source = isKept ? archiveIdOf(base.root.key) : to.target.archiveId
      if (source !== to.target.archiveId) await readIdentity(this.#deps.archives.bucketOf(source), source)
      return { replace, append: earlier?.append ?? (await this.#upload(to, this.#nextOffset(base))) }
    } catch (error) {
      if (replace.length === 0) throw error
      return { replace, append: [] }
    }
  }

  async #upload(to: Destination, from: number): Promise<ManifestEntry[]> {
    const { log } = this.partition
    if (from < log.localLogStartOffset) {
      throw weirError(
        'KAFKA_STORAGE_ERROR',
        `data loss: offsets ${from} to ${log.localLogStartOffset - 1} are in neither tier; try another replica as the ` +
          `leader, or ${trimAdvice(to.target, log.localLogStartOffset)}`
      )
    }
    const entries: ManifestEntry[] = []
    for (const segment of this.#uploadable) {
      try {
        const entry = await to.upload(entries.at(-1)?.endOffset ?? from, segment)
        if (entry !== undefined) entries.push(entry)
        if (isFullCommit(entries)) break
      } catch (error) {
        // Keep the progress. If the fault persists, the next head reports it.
        if (entries.length > 0) break
        throw error
      }
    }
    return entries
  }
}

/** Does not apply to a recovered head, which is read from the bucket. */
function assertSuccessor(base: TierHead, head: TierHead, logStartOffset: number): void {
  assert(head.sequence === base.sequence + 1, 'a head must have the sequence after that of its base')
  assert(head.startOffset <= Math.max(base.startOffset, logStartOffset), 'the log start must move before the head does')
}
