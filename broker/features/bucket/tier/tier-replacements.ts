// Finds the manifest entries that a leader must replace, and uploads their replacements. A damaged entry is uploaded from
// the log. A segment in an earlier archive is copied, because its owner or an operator may delete it at any time.
// A segment with records before the log start is copied without them, because it may never expire as a whole.

import { archiveIdOf, parseTierKey, type TierTarget } from '../../../../src/lib/archive/keys.ts'
import type { ManifestEntry } from '../../../../src/lib/archive/manifest-node.ts'
import type { Replacement, StoredRange } from '../../../../src/lib/archive/manifest-update.ts'
import { isReachable, segmentAt } from '../../../../src/lib/archive/manifest.ts'
import { damageCodeOf } from '../../../../src/lib/archive/object-checks.ts'
import type { ObjectSink } from '../../../../src/lib/archive/object-ref.ts'
import { readSegmentIndex } from '../../../../src/lib/archive/segment-index.ts'
import { copySegment, hasRecordsBeforeStart, trimSegment } from '../../../../src/lib/archive/segment-parts.ts'
import { PART_BYTES_MAX } from '../../../../src/lib/archive/segment-writer.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS, supports } from '../../../../src/lib/base/features.ts'
import { backoffMs } from '../../../../src/lib/base/retry.ts'
import type { TierHead } from '../../../../src/lib/metadata/remote.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import type { PartitionLog } from '../../../log/partition-log.ts'
import { erasurePeriodMs } from '../backup/erasure.ts'
import { warnOfUntrimmed } from '../untrimmed.ts'
import { unlessDamaged } from './object-rebuild.ts'
import { persistentSink } from './segment-upload.ts'
import type { TierContext } from './tier-context.ts'
import { isFullCommit, type DueSegment } from './upload-plan.ts'

/** Segments that could not be copied are tried again after a pause that doubles up to this many upload intervals. */
const PAUSE_INTERVALS_MAX = 16
/** Uploads wait for a pass, so it pauses after this many damaged entries. */
const SKIPS_PER_HEAD = 32
/** Each trim copies up to a whole segment. */
const TRIMS_PER_RETENTION = 2

export interface Destination {
  readonly sink: ObjectSink
  readonly target: TierTarget
  isLeader(): boolean
  /** See `uploadSegment`. */
  upload(startOffset: number, segment: DueSegment): Promise<ManifestEntry | undefined>
}

/** One pass over the manifest, which takes several heads if there is much to copy. */
interface Pass {
  readonly archiveId: string
  /** Everything before this offset was skipped or is in the archive. It is Infinity once the pass has finished. */
  offset: number
  skipsLeft: number
  failure?: string
  repeatMs: number
}

export class TierReplacements {
  readonly #context: TierContext
  readonly #log: PartitionLog
  readonly #uploadedEnd: () => number
  readonly #damaged = new Map<string, StoredRange>()
  #pass: Pass | undefined
  #failedPasses = 0
  #hasBorrowed = false
  #failure: string | undefined
  /** The last start offset before which the manifest was found to have no records. */
  #trimmedOffset = 0
  #nextTrimMs = -Infinity
  #failedTrims = 0
  #trimFailure = ''

  constructor(context: TierContext, log: PartitionLog, uploadedEnd: () => number) {
    this.#uploadedEnd = uploadedEnd
    this.#context = context
    this.#log = log
  }

  get problems(): string[] {
    if (this.#failedTrims > 1 && this.#uploadedEnd() > 0)
      return [`trimmed records cannot be removed from a tiered segment: ${this.#trimFailure}`]
    return this.#failedPasses > 1 && this.#hasBorrowed && this.#log.tier.endOffset >= 0
      ? [`tiered records cannot be copied from an earlier archive: ${this.#failure}`]
      : []
  }

  addDamaged(entry: StoredRange): void {
    if (this.#isLocal(entry) && this.#mayReplace) this.#damaged.set(entry.ref.key, entry)
  }

  get #mayReplace(): boolean {
    const { featureLevel, remote } = this.#context.image()
    return featureLevel >= FEATURE_LEVELS.mixedArchives || remote.archives.size === 1
  }

  /** Must be called when a head is recovered, because it may reach other objects. */
  reset(): void {
    this.#pass = undefined
    this.#trimmedOffset = 0
  }

  isDue({ root, startOffset }: TierHead): boolean {
    return root !== undefined && (this.#damaged.size > 0 || this.#isCopyDue || this.#isTrimDue(startOffset))
  }

  #isTrimDue(startOffset: number): boolean {
    return (
      startOffset !== this.#trimmedOffset && this.#nextTrimMs <= this.#context.clock.monotonicMs() && this.#mayReplace
    )
  }

  get #isCopyDue(): boolean {
    const { archives, clock } = this.#context
    const pass = this.#pass
    if (!supports(this.#context.image(), 'mixedArchives')) return false
    // A backup-only head never reaches an earlier archive.
    if (this.#log.tier.endOffset < 0) return false
    if (pass === undefined || pass.archiveId !== archives.writable?.id) return true
    return pass.offset < Infinity || pass.repeatMs <= clock.monotonicMs()
  }

  /** Resolves with the replacements for the head that follows the given one, including the `earlier` ones for it. */
  async prepare(
    to: Destination,
    { endOffset, root, startOffset }: TierHead,
    earlier: readonly Replacement[]
  ): Promise<Replacement[]> {
    if (root === undefined) return []
    const done = [...earlier]
    try {
      for (const [key, entry] of this.#damaged) {
        // `TierRepairs` adds it again if this attempt fails.
        this.#damaged.delete(key)
        if (done.some((one) => one.entry.ref.key === key)) continue
        if (!(await unlessDamaged(isReachable(this.#context.loadNode, root, parseTierKey(key)!)))) continue
        const segments = await this.#uploadAgain(to, entry)
        if (segments !== undefined) done.push({ entry, segments })
        if (isFull(done)) break
      }
      if (done.length === 0 && this.#isTrimDue(startOffset)) done.push(...(await this.#trim(to, root, startOffset)))
      if (done.length === 0 && this.#isCopyDue)
        await this.#continuePass(to, { ref: root, startOffset, endOffset }, done)
    } catch (error) {
      // Keep the progress. If the fault persists, the next head reports it.
      if (done.length === 0 || !(error instanceof ObjectStoreError)) throw error
    }
    return done
  }

  async #trim(to: Destination, root: StoredRange['ref'], startOffset: number): Promise<Replacement[]> {
    const { clock, config, loadNode } = this.#context
    const intervalMs = config['remote.upload.interval.ms']
    const periodMs = erasurePeriodMs(config['remote.backup.retention.ms'], intervalMs) / TRIMS_PER_RETENTION
    const done: Replacement[] = []
    try {
      const entry = await segmentAt(loadNode, root, startOffset)
      if (entry === undefined || !(await this.#needsTrim(entry, startOffset))) this.#trimmedOffset = startOffset
      else {
        done.push({ entry, segments: await this.#copy(to, entry, startOffset) })
        this.#nextTrimMs = clock.monotonicMs() + periodMs
      }
      this.#failedTrims = 0
    } catch (error) {
      // An unreadable segment must not delay the uploads.
      if (!(error instanceof ObjectStoreError)) throw error
      this.#trimFailure = error.message
      this.#nextTrimMs = clock.monotonicMs() + backoffMs({ firstMs: intervalMs, maxMs: periodMs }, this.#failedTrims++)
    }
    return done
  }

  async #needsTrim(entry: ManifestEntry, startOffset: number): Promise<boolean> {
    if (entry.startOffset !== startOffset) return entry.startOffset < startOffset
    // Only an inherited segment is worth the request.
    return (
      this.#trimmedOffset === 0 && (await unlessDamaged(hasRecordsBeforeStart(this.#context.archives, entry))) === true
    )
  }

  async #continuePass(to: Destination, root: StoredRange, done: Replacement[]): Promise<void> {
    const { clock, config } = this.#context
    const { archiveId } = to.target
    if (this.#pass?.archiveId !== archiveId || this.#pass.offset === Infinity)
      this.#pass = { archiveId, offset: 0, skipsLeft: 0, repeatMs: Infinity }
    const pass = this.#pass
    pass.skipsLeft = SKIPS_PER_HEAD
    try {
      await this.#visit(to, pass, root, done)
    } catch (error) {
      if (!(error instanceof ObjectStoreError) || done.length > 0) throw error
      // An unreachable archive must not delay the uploads.
      pass.failure = error.message
    }
    if (done.length > 0 || pass.skipsLeft === 0) return
    pass.offset = Infinity
    this.#failure = pass.failure
    if (pass.failure === undefined) this.#failedPasses = 0
    else {
      const firstMs = config['remote.upload.interval.ms']
      const backoff = { firstMs, maxMs: PAUSE_INTERVALS_MAX * firstMs }
      pass.repeatMs = clock.monotonicMs() + backoffMs(backoff, this.#failedPasses++)
    }
  }

  async #visit(to: Destination, pass: Pass, entry: StoredRange | ManifestEntry, done: Replacement[]): Promise<void> {
    if (entry.endOffset <= Math.max(pass.offset, this.#log.logStartOffset)) return
    const isBorrowed = archiveIdOf(entry.ref.key) !== pass.archiveId
    this.#hasBorrowed ||= isBorrowed
    let children: readonly ManifestEntry[] = []
    try {
      if (!('level' in entry) || entry.level > 0) children = await this.#context.loadNode(entry.ref)
      else if (isBorrowed) done.push({ entry, segments: await this.#copy(to, entry) })
    } catch (error) {
      if (damageCodeOf(error) === undefined) throw error
      const segments = isBorrowed ? await this.#uploadAgain(to, entry) : undefined
      if (segments === undefined) {
        pass.failure ??= (error as Error).message
        pass.skipsLeft--
      } else done.push({ entry, segments })
    }
    for (const child of children) {
      await this.#visit(to, pass, child, done)
      if (isFull(done) || pass.skipsLeft === 0) return
    }
    // The pass does not advance beyond a replacement until that is in the manifest, because its commit can fail.
    if (done.length === 0) pass.offset = entry.endOffset
  }

  async #copy(to: Destination, entry: ManifestEntry, from?: number): Promise<ManifestEntry[]> {
    const { archives: source, logger, random, slots, timers } = this.#context
    const index = await readSegmentIndex(source, entry.ref)
    const persistent = persistentSink(timers, to.sink)
    const put: ObjectSink['put'] = (key, content) => {
      if (!to.isLeader()) throw weirError('NOT_LEADER_OR_FOLLOWER', 'leadership was lost during a copy')
      return persistent.put(key, content)
    }
    const copy = { source, sink: { put }, random, target: to.target }
    return slots.uploads.run(2 * Math.min(entry.bytes, PART_BYTES_MAX), async () =>
      from === undefined
        ? await copySegment(copy, entry, index)
        : [await trimSegment(copy, entry, index, from, warnOfUntrimmed(logger, to.target))]
    )
  }

  #isLocal({ endOffset, startOffset }: StoredRange): boolean {
    const { localLogStartOffset, logStartOffset } = this.#log
    const from = Math.max(startOffset, logStartOffset)
    return localLogStartOffset <= from && from < endOffset && endOffset <= this.#uploadedEnd()
  }

  /** Resolves with undefined unless the log has all retained records of `entry`. */
  async #uploadAgain(to: Destination, entry: StoredRange): Promise<ManifestEntry[] | undefined> {
    const log = this.#log
    if (!this.#isLocal(entry) || entry.endOffset > log.lastStableOffset) return undefined
    const segments: ManifestEntry[] = []
    let offset = Math.max(entry.startOffset, log.logStartOffset)
    for (const { newestMs, nextOffset, sizeBytes } of log.segments.all.slice()) {
      const endOffset = Math.min(nextOffset, entry.endOffset)
      if (endOffset <= offset || sizeBytes === 0) continue
      const segment = await to.upload(offset, { endOffset, newestMs, sizeBytes })
      if (segment === undefined) break
      segments.push(segment)
      offset = segment.endOffset
    }
    return offset === entry.endOffset ? segments : undefined
  }
}

function isFull(replacements: readonly Replacement[]): boolean {
  return isFullCommit(replacements.flatMap(({ segments }) => segments))
}
