// The copy of one source partition during one local leader epoch: its progress, its failures and its link to the source.

import { backoffMs } from '../../../../src/lib/base/retry.ts'
import type { MirrorChanges } from '../../../../src/lib/metadata/mirror-changes.ts'
import type { TopicMirror } from '../../../../src/lib/metadata/mirror.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import { firstHeld } from '../../../log/cleanup/plan.ts'
import type { PartitionLeader } from '../../../replica/partition-leader.ts'
import type { Partition } from '../../../replica/partition.ts'
import { CopyHoles } from './copy-holes.ts'
import type { FetchedBatches } from './fetched-batches.ts'
import type { CopyState, PartitionProgress } from './progress.ts'
import { PurgeMark } from './purge-mark.ts'
import { isSameLeader, type SourceLeader } from './source-leaders.ts'

/** A problem must be seen again after this long before it can stop a topic. */
const CONFIRMATION_MS = 2_000
/** A partition that commits nothing for this long is left out, so that it does not hold back the others. */
const STALL_MS = 1_000
const RATE_WINDOW_MS = 5_000
const RETRY_BACKOFF = { firstMs: 100, maxMs: 1_600 }
const FRESH_MS = 2_000

type Halt = 'paused' | 'stopped' | undefined

export type StopCode = 'gap' | 'truncated' | 'recreated' | 'corrupt' | 'old-format' | 'purged'

/** A problem that stops the topic, unless it passes or turns out to come from a broker with stale metadata. */
export interface Suspicion {
  readonly code: StopCode
  readonly leader: SourceLeader
  readonly sinceMs: number
  reason: string
  isPersistent: boolean
}

export interface CopyDependencies extends Pick<Ports, 'clock'> {
  storeMark(change: MirrorChanges['markPartition']): Promise<unknown>
  onCopied(bytes: number): void
  onRetry(copy: PartitionCopy, reason: string): void
}

export class PartitionCopy {
  readonly partition: Partition
  readonly leader: PartitionLeader
  readonly mark: PurgeMark
  readonly holes: CopyHoles
  origin: TopicMirror
  /** Set while a fetch loop serves this partition. Responses for an earlier link are ignored. */
  link: { readonly source: SourceLeader; readonly isMatched: boolean } | undefined
  suspicion: Suspicion | undefined
  /** The monotonic time from which a new link may be created. */
  retryAtMs = 0
  /** The source's leader epoch in the last batch, or -1 if it is unknown. */
  lastSourceEpoch = -1
  /** Everything that the copy lacks was written after this monotonic time. */
  completeMs = -Infinity
  /**
   * The time at which the copy was empty or passed a purge check. It holds for one source broker only, because replicas
   * are compacted independently.
   */
  checked: { readonly brokerId: number; readonly atMs: number } | undefined
  /** If set, the source wrote the markers of the copy's open transactions before this offset. */
  markersEnd: number | undefined
  readonly #deps: CopyDependencies
  #halt: Halt
  #failures = 0
  #reason = ''
  #sourceEndOffset = -1
  #caughtUpMs: number
  /** An earlier end of the source and its time. It measures the lag of a copy that never quite reaches the end. */
  #target: { readonly offset: number; readonly atMs: number } | undefined
  readonly #uncommitted: { readonly endOffset: number; readonly bytes: number }[] = []
  #uncommittedBytes = 0
  /** Exponentially decaying sums. */
  readonly #recent = { bytes: 0, offsets: 0, durationMs: 1, atMs: 0 }

  constructor(deps: CopyDependencies, partition: Partition, leader: PartitionLeader, origin: TopicMirror) {
    this.#deps = deps
    this.partition = partition
    this.leader = leader
    this.origin = origin
    this.holes = new CopyHoles(partition.log)
    const { index, leaderEpoch, topicId } = partition
    this.mark = new PurgeMark((mark) => deps.storeMark({ topicId, partition: index, leaderEpoch, mark }))
    this.#caughtUpMs = this.#recent.atMs = deps.clock.monotonicMs()
  }

  get isActive(): boolean {
    return this.#halt === undefined && this.partition.leader === this.leader
  }

  /** True while this cluster cannot commit more records. */
  get isStalled(): boolean {
    return !this.leader.hasMinIsr || this.partition.log.health.stalledMs > STALL_MS
  }

  get uncommittedBytes(): number {
    const { highWatermark } = this.partition.log
    while (this.#uncommitted.length > 0 && this.#uncommitted[0]!.endOffset <= highWatermark) {
      this.#uncommittedBytes -= this.#uncommitted.shift()!.bytes
    }
    return this.#uncommittedBytes
  }

  update(origin: TopicMirror, halt: Halt): void {
    if (halt !== this.#halt || origin.generation !== this.origin.generation) {
      this.link = undefined
      this.retryAtMs = 0
      this.suspicion = undefined
      this.#recover()
    }
    this.origin = origin
    this.#halt = halt
    this.mark.observe(origin.purgeMarks?.[this.partition.index])
  }

  /** Drops the link. The next one is created after a backoff, from fresh metadata. */
  retry(reason: string): void {
    this.link = undefined
    this.#reason = reason
    // Rounding lets the partitions that keep failing share one lookup.
    const delayMs = backoffMs(RETRY_BACKOFF, this.#failures++)
    this.retryAtMs = Math.round(this.#deps.clock.monotonicMs() / delayMs + 1) * delayMs
    this.#deps.onRetry(this, reason)
  }

  suspect(code: StopCode, leader: SourceLeader, problem: string): void {
    const nowMs = this.#deps.clock.monotonicMs()
    const reason = `partition ${this.partition.index}: ${problem}`
    if (this.suspicion?.code !== code || !isSameLeader(this.suspicion.leader, leader)) {
      this.suspicion = { code, leader, sinceMs: nowMs, reason, isPersistent: false }
    }
    this.suspicion.reason = reason
    this.suspicion.isPersistent = nowMs - this.suspicion.sinceMs >= CONFIRMATION_MS
    this.retry(problem)
  }

  /** Reports why there is no progress, and keeps the link. */
  wait(reason: string): void {
    this.#reason = reason
  }

  recordAppend({ bytes, lastEpoch, lastGap, nextOffset }: FetchedBatches, fromOffset: number): void {
    this.holes.add(lastGap)
    this.lastSourceEpoch = lastEpoch
    this.markersEnd = undefined
    this.#uncommitted.push({ endOffset: nextOffset, bytes: bytes.length })
    this.#uncommittedBytes += bytes.length
    this.#decay()
    this.#recent.bytes += bytes.length
    this.#recent.offsets += nextOffset - fromOffset
    this.#deps.onCopied(bytes.length)
    this.#recover()
  }

  /** Notes that the source, which matches the copy, had no records from `offset` on at the monotonic time `atMs`. */
  recordSourceEnd(offset: number, atMs: number): void {
    const { logEndOffset } = this.partition.log
    this.#sourceEndOffset = offset
    if (logEndOffset >= offset) {
      this.#catchUp(atMs)
      this.#recover()
      return
    }
    if (this.#target !== undefined && logEndOffset >= this.#target.offset) this.#catchUp(this.#target.atMs)
    this.#target ??= { offset, atMs }
  }

  #catchUp(atMs: number): void {
    this.#caughtUpMs = atMs
    this.completeMs = Math.max(this.completeMs, atMs)
    this.#target = undefined
  }

  #recover(): void {
    this.#failures = 0
    this.#reason = ''
    // While the purge mark is set, a successful fetch does not rule out that a tombstone was missed earlier.
    if (!this.mark.isSet || this.suspicion?.code !== 'purged') this.suspicion = undefined
  }

  #decay(): void {
    const recent = this.#recent
    const nowMs = this.#deps.clock.monotonicMs()
    const factor = Math.exp((recent.atMs - nowMs) / RATE_WINDOW_MS)
    recent.bytes *= factor
    recent.offsets *= factor
    recent.durationMs = recent.durationMs * factor + RATE_WINDOW_MS * (1 - factor)
    recent.atMs = nowMs
  }

  #describe(): [CopyState, string] {
    if (this.#halt !== undefined) return [this.#halt, this.origin.stop?.reason ?? '']
    if (this.isStalled) return ['retrying', 'waiting for the replicas in this cluster to be in sync']
    if (this.#reason !== '') return ['retrying', this.#reason]
    if (this.mark.isSet && this.partition.log.logEndOffset >= this.#sourceEndOffset) {
      return ['connecting', 'checking for missed tombstones']
    }
    return [this.link?.isMatched === true ? 'copying' : 'connecting', '']
  }

  progress(): PartitionProgress {
    const { index, leaderEpoch, log, topic, topicId } = this.partition
    const [state, reason] = this.#describe()
    this.#decay()
    const { atMs, bytes, durationMs, offsets } = this.#recent
    const sinceMs = atMs - this.#caughtUpMs
    // The latest response of an idle source is up to two long polls old.
    const isCurrent = state === 'copying' && log.logEndOffset >= this.#sourceEndOffset && sinceMs < FRESH_MS
    const heldOffset = firstHeld(
      log.cleanup.plan.holds.filter(({ kind }) => kind === 'queue'),
      'logStart'
    )
    const hole = this.partition.config['cleanup.policy'].includes('compact') ? undefined : this.holes.latest
    return {
      topicId,
      topic,
      partition: index,
      leaderEpoch,
      state,
      reason,
      logStartOffset: log.logStartOffset,
      ...(heldOffset < Infinity && { heldOffset }),
      ...(hole && { hole }),
      logEndOffset: log.logEndOffset,
      highWatermark: log.highWatermark,
      lastStableOffset: log.lastStableOffset,
      sizeBytes: log.sizeBytes,
      sourceEndOffset: this.#sourceEndOffset,
      lagMs: isCurrent ? 0 : Math.round(sinceMs),
      bytesPerSecond: Math.round((bytes * 1000) / durationMs),
      offsetsPerSecond: Math.round((offsets * 1000) / durationMs)
    }
  }
}
