// Measures the progress of the replicas that reassignments are adding to the partitions that this broker leads. The
// broker sends the measurements to the active controller with its heartbeats.

import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { copyingReplicas, reassigningPartitions } from '../../../src/lib/metadata/reassignment.ts'
import type { Clock } from '../../../src/lib/ports.ts'
import type { ReplicaCopy } from '../../../src/lib/rpc/messages.ts'
import type { FollowerSyncState } from '../replication/isr.ts'
import type { Partition } from '../partition.ts'

const REPORT_MS = 500
/** Rates are averaged over this many report intervals. */
const WINDOW_INTERVALS = 10
/** The maximum number of replicas in one report, which keeps heartbeats small. */
const COPIES_MAX = 1_000
/** Queued moves are added to a report, for their sizes, only until it has this many replicas. */
const COPIES_WITH_QUEUED_MAX = 200

const NOT_MEASURED = { bytesPerSecond: 0, inflowBytesPerSecond: 0, measuredMs: 0 } as const

interface Sample {
  readonly atMs: number
  readonly sentBytes: number
  readonly appendedBytes: number
}

export interface MoveReportsDependencies {
  readonly clock: Clock
  image(): MetadataImage
  partition(topicId: string, index: number): Partition | undefined
}

export class MoveReports {
  readonly #deps: MoveReportsDependencies
  /** The recent samples of each follower, oldest first. A new leader epoch has new followers, and so starts over. */
  readonly #samples = new WeakMap<FollowerSyncState, Sample[]>()
  #reportedMs = -Infinity

  constructor(deps: MoveReportsDependencies) {
    this.#deps = deps
  }

  /** Returns the heartbeat fields for a report. They are empty if no report is due, or there is nothing to report. */
  take(): { readonly moves?: { readonly copies: readonly ReplicaCopy[] } } {
    const nowMs = this.#deps.clock.monotonicMs()
    if (nowMs - this.#reportedMs < REPORT_MS) return {}
    this.#reportedMs = nowMs
    const copies: ReplicaCopy[] = []
    for (const topic of this.#deps.image().topics.values()) {
      for (const index of reassigningPartitions(topic)) {
        const partition = this.#deps.partition(topic.id, index)
        if (partition?.leader === undefined) continue
        for (const id of copyingReplicas(partition.image)) {
          const follower = partition.leader.followers.get(id)
          if (follower !== undefined && copies.length < COPIES_MAX)
            copies.push(this.#measure(partition, follower, nowMs))
        }
      }
    }
    this.#addQueued(copies)
    return copies.length === 0 ? {} : { moves: { copies } }
  }

  #addQueued(copies: ReplicaCopy[]): void {
    for (const { topicId, partition: index, replicas } of this.#deps.image().moveQueue.values()) {
      if (copies.length >= COPIES_WITH_QUEUED_MAX) return
      const partition = this.#deps.partition(topicId, index)
      if (partition?.leader === undefined) continue
      const totalBytes = partition.log.segments.estimateBytesFrom(partition.log.localLogStartOffset)
      for (const replicaId of replicas.filter((id) => !partition.image.replicas.includes(id))) {
        copies.push({ ...NOT_MEASURED, topicId, partition: index, replicaId, totalBytes, remainingBytes: totalBytes })
      }
    }
  }

  #measure({ topicId, index, leader, log }: Partition, follower: FollowerSyncState, nowMs: number): ReplicaCopy {
    const last = { atMs: nowMs, sentBytes: follower.sentBytes, appendedBytes: leader!.appendedBytes }
    const samples = [...(this.#samples.get(follower) ?? []).slice(-WINDOW_INTERVALS), last]
    this.#samples.set(follower, samples)
    const first = samples[0]!
    const measuredMs = Math.round(nowMs - first.atMs)
    const perSecond = (bytes: number) => (measuredMs === 0 ? 0 : Math.round((bytes * 1000) / measuredMs))
    return {
      topicId,
      partition: index,
      replicaId: follower.id,
      totalBytes: log.segments.estimateBytesFrom(log.localLogStartOffset),
      remainingBytes: log.segments.estimateBytesFrom(Math.max(follower.ackOffset, log.localLogStartOffset)),
      bytesPerSecond: perSecond(last.sentBytes - first.sentBytes),
      inflowBytesPerSecond: perSecond(last.appendedBytes - first.appendedBytes),
      measuredMs
    }
  }
}
