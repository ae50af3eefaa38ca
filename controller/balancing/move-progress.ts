// Describes running and queued moves from the metadata and the brokers' heartbeats: how far they are, and why they are
// stalled. The reports are kept in memory only. After a failover, brokers send new ones within a second.

import { isActive, type MetadataImage, type PartitionImage, type TopicImage } from '../../src/lib/metadata/image.ts'
import { moveKey, queuedMoveOf } from '../../src/lib/metadata/move-queue.ts'
import {
  awaitedTargets,
  copyingReplicas,
  isReassigning,
  newReplicas,
  reassignedLists,
  reassigningPartitions,
  targetReplicas
} from '../../src/lib/metadata/reassignment.ts'
import type { Clock } from '../../src/lib/ports.ts'
import type {
  ListMovesRequest,
  ListMovesResponse,
  MoveListing,
  MoveProgress,
  MoveStall,
  ReplicaCopy,
  StalledMoves,
  WatchRequest
} from '../../src/lib/rpc/messages.ts'

/** A report is ignored after this time, because a leader stops reporting when it has no moves. */
const REPORT_EXPIRY_MS = 3_000
/** The maximum number of replicas that are kept from one report. */
const COPIES_MAX = 1_000
/** Rates that were measured over a shorter time are too noisy to declare a move stalled. */
const STALL_MEASURED_MS_MIN = 3_000
/** The maximum number of moves in one page of a listing. */
const PAGE_MOVES_MAX = 2_000

interface BrokerReport {
  readonly atMs: number
  /** Keyed by `copyKey`. */
  readonly copies: ReadonlyMap<string, ReplicaCopy>
}

export class MoveTracker {
  readonly #clock: Clock
  readonly #reports = new Map<number, BrokerReport>()
  readonly #lowOnSpace = new Set<number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The brokers that have too little disk space to receive replicas. */
  get lowOnSpace(): readonly number[] {
    return [...this.#lowOnSpace]
  }

  heartbeat(brokerId: number, heartbeat: Pick<WatchRequest, 'full' | 'lacksSpaceForMoves' | 'moves'>): void {
    const { full, lacksSpaceForMoves, moves } = heartbeat
    if (full || lacksSpaceForMoves === true) this.#lowOnSpace.add(brokerId)
    else this.#lowOnSpace.delete(brokerId)
    if (moves === undefined || moves === null) return
    const copies = moves.copies.slice(0, COPIES_MAX)
    this.#reports.set(brokerId, {
      atMs: this.#clock.monotonicMs(),
      copies: new Map(copies.map((copy) => [copyKey(copy.topicId, copy.partition, copy.replicaId), copy]))
    })
  }

  /** Called when a broker is unregistered. */
  forget(brokerId: number): void {
    this.#reports.delete(brokerId)
    this.#lowOnSpace.delete(brokerId)
  }

  /** Returns the running and queued moves of `topics`, or one page of them. */
  list(
    image: MetadataImage,
    topics: readonly TopicImage[],
    { afterPartition = -1, afterTopic = '', paged = false }: Omit<ListMovesRequest, 'topics'>
  ): ListMovesResponse {
    const moves: MoveListing[] = []
    const selected = paged
      ? topics.filter(({ name }) => name >= afterTopic).toSorted((a, b) => (a.name < b.name ? -1 : 1))
      : topics
    for (const topic of selected) {
      const first = paged && topic.name === afterTopic ? Math.max(afterPartition + 1, 0) : 0
      for (let partition = first; partition < topic.partitions.length; partition++) {
        const move = this.describe(image, topic, partition)
        if (move === undefined) continue
        if (paged && moves.length === PAGE_MOVES_MAX) return { moves, more: true }
        moves.push(move)
      }
    }
    return { moves }
  }

  /** Returns the running or queued move of a partition, or undefined if it has none. */
  describe(image: MetadataImage, topic: TopicImage, partition: number): MoveListing | undefined {
    const current = topic.partitions[partition]!
    const queued = queuedMoveOf(image, topic.id, partition)
    if (queued === undefined && !isReassigning(current)) return undefined
    const state = queued === undefined ? current : { ...current, ...reassignedLists(current, queued.replicas) }
    const copies = this.#copiesOf(topic.id, partition, state)
    const stall = this.#brokerStall(image, state) ?? rateStall(copies)
    const { replicas, adding, removing, isr } = state
    return {
      topic: topic.name,
      partition,
      replicas,
      adding,
      removing,
      isr,
      ...(queued !== undefined && { queued: true }),
      ...(copies.length > 0 && { progress: progressOf(copies, newReplicas(state).length, stall !== undefined) }),
      ...(stall !== undefined && { stall })
    }
  }

  /** Counts the stalled moves by reason. The messages name no topic, so they need no permission on one. */
  stalled(image: MetadataImage): StalledMoves[] {
    const byReason = new Map<string, StalledMoves>()
    const count = (topic: TopicImage, partition: number) => {
      const stall = this.describe(image, topic, partition)?.stall
      if (stall === undefined || stall === null) return
      const before = byReason.get(stall.reason) ?? { ...stall, moves: 0 }
      byReason.set(stall.reason, { ...before, moves: before.moves + 1 })
    }
    for (const topic of image.topics.values()) {
      for (const partition of reassigningPartitions(topic)) count(topic, partition)
    }
    for (const { topicId, partition } of image.moveQueue.values()) count(image.topics.get(topicId)!, partition)
    return [...byReason.values()]
  }

  /** Returns the leader's measurements of all replicas that are being copied, or nothing unless it has them all. */
  #copiesOf(topicId: string, partition: number, state: PartitionImage): readonly ReplicaCopy[] {
    const report = this.#reports.get(state.leader)
    if (report === undefined || this.#clock.monotonicMs() - report.atMs > REPORT_EXPIRY_MS) return []
    const copies = copyingReplicas(state).map((id) => report.copies.get(copyKey(topicId, partition, id)))
    return copies.every((copy) => copy !== undefined) ? copies : []
  }

  #brokerStall(image: MetadataImage, state: PartitionImage): MoveStall | undefined {
    if (state.leader === -1) {
      return {
        reason: 'no-leader',
        message: 'the partition has no leader to copy from; start the brokers of its replicas'
      }
    }
    const isOutOfSync = (id: number) => !state.isr.includes(id)
    const awaited = awaitedTargets(state).filter(isOutOfSync)
    // A move that remains although it awaits no replica needs one of the others.
    for (const id of awaited.length > 0 ? awaited : targetReplicas(state).filter(isOutOfSync)) {
      const broker = image.brokers.get(id)
      const condition = broker === undefined ? 'not registered' : broker.fenced ? 'fenced' : 'draining'
      if (!isActive(broker)) {
        return {
          reason: 'target-unavailable',
          message: `target broker ${id} is ${condition}; make it active, or cancel the move`
        }
      }
      if (this.#lowOnSpace.has(id)) {
        return {
          reason: 'target-disk-full',
          message: `target broker ${id} is low on disk space (log.min.free.bytes); free up space, or cancel the move`
        }
      }
    }
    return undefined
  }
}

function copyKey(topicId: string, partition: number, replicaId: number): string {
  return `${moveKey(topicId, partition)}/${replicaId}`
}

function catchUpRate({ bytesPerSecond, inflowBytesPerSecond }: ReplicaCopy): number {
  return bytesPerSecond - inflowBytesPerSecond
}

function rateStall(copies: readonly ReplicaCopy[]): MoveStall | undefined {
  const behind = copies.find(
    (copy) => copy.measuredMs >= STALL_MEASURED_MS_MIN && copy.inflowBytesPerSecond > 0 && catchUpRate(copy) <= 0
  )
  if (behind === undefined) return undefined
  return {
    reason: 'rate-below-inflow',
    message:
      `broker ${behind.replicaId} copies ${behind.bytesPerSecond} bytes/s, but producers write ` +
      `${behind.inflowBytesPerSecond} bytes/s to the partition; raise move.max.bytes.per.second, or ` +
      'leader.replication.throttled.rate and follower.replication.throttled.rate where they are set'
  }
}

/** `added` also counts the new replicas that are already in sync, so that the total does not shrink. */
function progressOf(copies: readonly ReplicaCopy[], added: number, isStalled: boolean): MoveProgress {
  const sum = (field: 'remainingBytes' | 'bytesPerSecond' | 'inflowBytesPerSecond') =>
    copies.reduce((total, copy) => total + copy[field], 0)
  const isCatchingUp = !isStalled && copies.every((copy) => catchUpRate(copy) > 0)
  const etaMs = Math.ceil(Math.max(...copies.map((copy) => (copy.remainingBytes * 1000) / catchUpRate(copy))))
  return {
    totalBytes: copies[0]!.totalBytes * added,
    remainingBytes: sum('remainingBytes'),
    bytesPerSecond: sum('bytesPerSecond'),
    inflowBytesPerSecond: sum('inflowBytesPerSecond'),
    ...(isCatchingUp && { etaMs: Math.min(etaMs, Number.MAX_SAFE_INTEGER) })
  }
}
