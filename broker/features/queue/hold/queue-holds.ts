// Keeps every unfinished job in the log, on every replica. A leader holds from the committed first unfinished offset of
// each queue, and a follower removes only what its leader has removed. Whatever is unknown is held.

import { Semaphore } from '../../../../src/lib/base/async.ts'
import { throwIf } from '../../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { StringMap, StringSet } from '../../../../src/lib/base/string-map.ts'
import { topicSetting } from '../../../../src/lib/config/resolver.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../../../src/lib/error-boundary.ts'
import { isLetterTopic } from '../../../../src/lib/metadata/filtered-topics.ts'
import { isMirrored } from '../../../../src/lib/metadata/mirror.ts'
import type { AnnounceJobsRequest, DelayingQueue } from '../../../../src/lib/rpc/messages.ts'
import { RECORD_REMOVAL, type Cleanup, type Hold, type Removal } from '../../../log/cleanup/hold.ts'
import type { HoldSource, HostedLog } from '../../../log/hosted-log.ts'
import type { PartitionLeader } from '../../../replica/partition-leader.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { AWAITS_LEADER } from '../../../replica/replication/follower-holds.ts'
import type { ShareManager } from '../share-manager.ts'
import { Abandonment, type AbandonmentDependencies } from '../space/abandonment.ts'
import { mayHaveLostQueues } from '../state-losses.ts'
import { DelayedSearch, type DelayedSearchDependencies } from './delayed-search.ts'
import { firstRemovable, jobsEnd, markedEnd, mayHaveJobs, type JobLogDependencies } from './job-logs.ts'
import { letterHolds } from './letter-holds.ts'
import { LetterLeases } from './letter-leases.ts'
import {
  deletedQueuesEnd,
  finishedEndOf,
  ignoreFault,
  isReader,
  QueueTable,
  type QueueTableDependencies
} from './queue-table.ts'
import { RemovalLosses } from './removal-losses.ts'

export interface QueueHoldsDependencies
  extends AbandonmentDependencies,
    BoundaryDependencies,
    JobLogDependencies,
    QueueTableDependencies {
  readonly replicas: Pick<ReplicaManager, 'partition' | 'recompress'>
  readonly shares: Pick<ShareManager, 'letters' | 'loadedHolds' | 'openView'>
}

/** What a leader has learned about the queues of its partition. */
interface Report {
  /** See `LoadedHolds.versionOf`. */
  readonly version: number
  readonly holds: readonly Hold[]
  readonly letters: readonly Hold[]
  readonly needsSearch: boolean
  readonly listed: readonly DelayingQueue[]
  /** In a mirrored topic, these queues are copies of the source's. */
  readonly unmovedGroups: readonly string[]
  /** A deleted queue has finished the jobs before this offset. */
  readonly finishedEnd: number
}

interface LedLog {
  report: Report | undefined
  readonly search: DelayedSearch
  readonly abandonment: Abandonment
}

const UNKNOWN: Hold = { kind: 'unknown-queues', name: '', offset: 0, blocks: RECORD_REMOVAL }
const SEARCH_READS = 4

export class QueueHolds implements HoldSource {
  readonly #deps: QueueHoldsDependencies
  readonly #boundary: ErrorBoundary
  readonly #table: QueueTable
  readonly #leases: LetterLeases
  readonly #reads = new Semaphore(SEARCH_READS)
  readonly #led = new WeakMap<PartitionLeader, LedLog>()

  constructor(deps: QueueHoldsDependencies) {
    this.#deps = deps
    this.#boundary = new ErrorBoundary(deps, { task: 'checking the holds of queues' })
    this.#table = new QueueTable(deps)
    this.#leases = new LetterLeases(deps.clock)
  }

  holds(hosted: HostedLog): readonly Hold[] {
    const replica = this.#deps.replicas.partition(hosted.topicId, hosted.partition)
    if (!this.#hasHolds(hosted, replica)) return []
    // Unlike the hold that every follower has, this one does not yield to a full disk.
    if (replica?.leader === undefined) return [AWAITS_LEADER]
    const led = this.#led.get(replica.leader)
    const holds = this.#leaderHolds(hosted, replica, led)
    if (!isMirrored(this.#deps.image().topics.get(hosted.topicId))) return holds
    // The source keeps its own jobs. A copy of one of its queues would still hold after the original was deleted.
    const isLocal = ({ kind, name }: Hold) =>
      kind === 'queue'
        ? !led!.report!.unmovedGroups.includes(name)
        : kind === 'unknown-queues' && this.#isMarked(hosted)
    return holds.map((hold) => (isLocal(hold) ? hold : { ...hold, blocks: ['compaction'] }))
  }

  /** A follower waits even if holds are turned off, because only the leader records losses. */
  #hasHolds(hosted: HostedLog, replica: Partition | undefined): boolean {
    if (mayHaveJobs(this.#deps, hosted)) return true
    if (replica?.leader !== undefined) return false
    // Without holds, the compacted part can still have jobs.
    const isHeld = topicSetting(this.#deps.image(), hosted.topicId, 'queue.hold.enable')
    return markedEnd(this.#deps, hosted) > (isHeld ? firstRemovable(hosted) : hosted.log.logStartOffset)
  }

  #isMarked({ topicId }: { readonly topicId: string }): boolean {
    return this.#deps.jobTopics.hasJobs(topicId)
  }

  #leaderHolds(hosted: HostedLog, replica: Partition, led: LedLog | undefined): readonly Hold[] {
    if (led?.report === undefined) return [UNKNOWN]
    const { holds, letters, needsSearch, version } = led.report
    if (version !== this.#deps.shares.loadedHolds.versionOf(replica)) return [...holds, ...letters, UNKNOWN]
    if (this.#isMarked(hosted) && mayHaveLostQueues(this.#deps.image())) return [...holds, ...letters, UNKNOWN]
    const ofJobs = needsSearch ? led.search.holds(jobsEnd(this.#deps, hosted)) : holds
    return led.abandonment.withoutLost([...letters, ...ofJobs])
  }

  /** See `Abandonment.release`. */
  async releaseAbandoned({ leader }: Partition): Promise<void> {
    await (leader && this.#led.get(leader))?.abandonment.release()
  }

  async refresh(hosted: HostedLog, cleanup: Cleanup, end: number): Promise<void> {
    const replica = this.#deps.replicas.partition(hosted.topicId, hosted.partition)
    if (replica === undefined) return
    // An earlier report must not be used if the topic is marked before the deletion.
    if (!this.#hasHolds(hosted, replica)) return this.#deps.shares.loadedHolds.invalidate(replica)
    const followsSource = cleanup === 'retention' && isMirrored(this.#deps.image().topics.get(hosted.topicId))
    if (followsSource && !this.#isMarked(hosted)) return
    try {
      if (replica.leader !== undefined) await this.#refreshLeader(hosted, replica, followsSource ? 0 : end)
    } catch (error) {
      this.#deps.shares.loadedHolds.invalidate(replica)
      this.#boundary.fail(error)
    }
  }

  async prepareRemoval(hosted: HostedLog, removal: Removal): Promise<boolean> {
    const replica = this.#deps.replicas.partition(hosted.topicId, hosted.partition)
    if (replica?.leader === undefined) return true
    try {
      return await new RemovalLosses(
        {
          ...this.#deps,
          refreshed: this.#led.get(replica.leader)?.report?.listed,
          listQueues: () => this.#table.queuesOf(hosted.topicId),
          createSearch: (scope) => this.#createSearch(hosted, scope)
        },
        hosted,
        replica,
        removal
      ).record()
    } catch (error) {
      this.#boundary.fail(error)
      return false
    }
  }

  /** Handles another broker's notice that the topic has jobs that this broker may not know of. */
  onAnnounced({ group, letter, topicId }: AnnounceJobsRequest): void {
    const { jobTopics, replicas, shares } = this.#deps
    const topic = this.#deps.image().topics.get(topicId)
    if (topic === undefined) return
    jobTopics.markEventually(topicId)
    for (const index of topic.partitions.keys()) {
      const replica = replicas.partition(topicId, index)
      if (replica === undefined || (letter && letter.partition !== index)) continue
      if (letter) this.#leases.add(replica, group, letter)
      shares.loadedHolds.invalidate(replica)
    }
  }

  async #refreshLeader(hosted: HostedLog, replica: Partition, end: number): Promise<void> {
    const led = getOrCreate(this.#led, replica.leader!, () => this.#lead(hosted, replica))
    let report = await this.#fetchReport(replica)
    const isOutdated = report !== undefined && report.version !== this.#deps.shares.loadedHolds.versionOf(replica)
    if (isOutdated) report = await this.#fetchReport(replica)
    led.report = report
    if (report === undefined) return
    led.abandonment.setQueues(report.listed)
    const start = Math.max(report.finishedEnd, firstRemovable(hosted))
    if (report.needsSearch) await led.search.advance(start, Math.min(end, jobsEnd(this.#deps, hosted)))
  }

  #lead(hosted: HostedLog, replica: Partition): LedLog {
    const { leader } = replica
    const search = this.#createSearch(hosted, { isActive: () => replica.leader === leader })
    return { report: undefined, search, abandonment: new Abandonment(this.#deps, replica) }
  }

  #createSearch(hosted: HostedLog, scope: Pick<DelayedSearchDependencies, 'isActive' | 'isSelected'>): DelayedSearch {
    const { clock, jobTopics, replicas } = this.#deps
    return new DelayedSearch(
      {
        ...scope,
        clock,
        boundary: this.#boundary,
        reads: this.#reads,
        recompress: replicas.recompress,
        onFound: () => jobTopics.markEventually(hosted.topicId)
      },
      hosted
    )
  }

  async #fetchReport(replica: Partition): Promise<Report | undefined> {
    const { loadedHolds } = this.#deps.shares
    const version = loadedHolds.versionOf(replica)
    // These are read first, because a loaded queue may advance before its coordinator has committed that.
    const offsets = new StringMap<number>()
    for (const [group, offset] of loadedHolds.offsetsIn(replica)) offsets.set(group, offset)
    const leases = this.#leases.of(replica)
    const listed = await this.#table.queuesOf(replica.topicId)
    if (listed === undefined) return undefined
    const queues = listed.filter(isReader)
    const unsubscribed = new StringSet(
      queues.flatMap(({ group, isUnsubscribed }) => (isUnsubscribed === true ? [group] : []))
    )
    const letters = await letterHolds(this.#deps.shares.letters, replica, [...listed, ...leases])
    const lower = async (queue: DelayingQueue) => {
      const committed = await this.#committedOffset(replica, queue)
      offsets.set(queue.group, Math.min(committed, offsets.get(queue.group) ?? Infinity))
    }
    await Promise.all(queues.filter(({ isHoldEnabled }) => isHoldEnabled).map(lower))
    const holds = Array.from(
      offsets,
      ([name, offset]): Hold => ({
        kind: 'queue',
        name,
        offset,
        blocks: RECORD_REMOVAL,
        isUnsubscribed: unsubscribed.has(name)
      })
    )
    return {
      version,
      listed,
      unmovedGroups: queues.filter(({ hasMoved }) => hasMoved !== true).map(({ group }) => group),
      finishedEnd: deletedQueuesEnd(replica, listed),
      holds,
      letters,
      needsSearch: queues.length + holds.length === 0 && !this.#hasOnlyLetters(replica)
    }
  }

  async #committedOffset(replica: Partition, queue: DelayingQueue): Promise<number> {
    const { index, log, topicId } = replica
    const { endOffset = 0, firstOffset = 0 } = queue.positions[index] ?? {}
    if (firstOffset >= log.logStartOffset || endOffset <= log.logStartOffset) return finishedEndOf(replica, queue)
    // The first job was trimmed, or was redriven from its dead letter. Only the pages show which one is next.
    try {
      const { schedule, writer } = await this.#deps.shares.openView(queue.group, { topicId, partition: index })
      const offset = schedule.firstInLog
      throwIf(await writer.confirm())
      return offset
    } catch (error) {
      ignoreFault(error)
      return firstOffset
    }
  }

  /** A dead letter keeps the due time of its job, but is not a job. */
  #hasOnlyLetters(replica: Partition): boolean {
    return !this.#isMarked(replica) && isLetterTopic(this.#deps.image(), replica.topic)
  }
}
