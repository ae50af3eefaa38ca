// Keeps retention and compaction from removing scheduled jobs on any replica. The leader decides: it loads the queues
// that read the partition, applies their holds, and searches the records that no queue can vouch for.

import { assert } from '../../../src/base/assert.ts'
import { throwIf, WeirError } from '../../../src/base/error-code.ts'
import type { BoundaryDependencies } from '../../../src/error-boundary.ts'
import type { AllowCompactionRequest } from '../../../src/rpc/messages.ts'
import { methods } from '../../../src/rpc/protos.ts'
import type { Cleanup } from '../../log/cleanup-holds.ts'
import type { CleanupGuard } from '../../log/hosted-log.ts'
import type { PartitionLeader } from '../../replica/partition-leader.ts'
import type { Partition } from '../../replica/partition.ts'
import type { JobView, JobViews } from '../jobs/job-view.ts'
import { CALLER, findQueues, type SearchDependencies } from './delaying-queues.ts'
import { StartedJobs } from './started-jobs.ts'
import { UncheckedRecords } from './unchecked-records.ts'
import { UncopiedJobs, type UncopiedJobsDependencies } from './uncopied-jobs.ts'

export interface JobGuardDependencies extends BoundaryDependencies, SearchDependencies, UncopiedJobsDependencies {
  readonly shares: JobViews
}

/** What one check has learned from the coordinators. After an error, it makes no more requests. */
interface Check {
  queues?: ReadonlyMap<string, readonly string[]>
  hasFailed: boolean
}

interface KeptJobs extends Readonly<Record<Cleanup, UncopiedJobs>> {
  readonly started: StartedJobs
}

/** How long one check waits for the search of unchecked records. */
const SEARCH_WAIT_MS = 1_000

export class JobGuard {
  readonly #unchecked: UncheckedRecords
  readonly #deps: JobGuardDependencies
  readonly #kept = new WeakMap<PartitionLeader, KeptJobs>()

  constructor(deps: JobGuardDependencies) {
    this.#deps = deps
    this.#unchecked = new UncheckedRecords(deps)
  }

  /** Returns the guard for one retention check or compaction pass. */
  startCheck(): CleanupGuard {
    const check = { hasFailed: false }
    const { brokerCalls, clock, replicas } = this.#deps
    const deadlineMs = clock.monotonicMs() + SEARCH_WAIT_MS
    return async (hosted, cleanup, end) => {
      const [{ partition, topic, topicId }, { holds }] = [hosted, hosted.log.retention]
      const checked = await this.#unchecked.limit(hosted, cleanup, end, Math.floor(deadlineMs - clock.monotonicMs()))
      // The log of a deleted topic is about to close, and its queues no longer hold their jobs.
      if (this.#deps.image().deletedTopics.has(topicId)) return 0
      if (replicas.jobTopics?.hasJobs(topicId) !== true)
        return holds.all.size === 0 ? checked : Math.min(checked, holds.apply(cleanup, end).allowed)
      const replica = replicas.partition(topicId, partition)
      if (replica?.leader !== undefined) return this.#decide(replica, cleanup, end, check)
      // A follower adopts its leader's log start offset.
      if (cleanup === 'retention') return 0
      const request = { topic, topicId, partition, endOffset: end }
      const response = await brokerCalls.callLeader(methods.replica.allowCompaction, request, CALLER).catch(ignoreFault)
      return response?.endOffset ?? 0
    }
  }

  /** A follower only repeats its leader's compaction, so it keeps every record that the leader can still deliver. */
  allowCompaction({ endOffset, partition, topicId }: AllowCompactionRequest): number {
    const replica = this.#deps.replicas.partition(topicId, partition)
    if (replica?.leader === undefined || !replica.log.retention.isCompacted) return 0
    return Math.min(endOffset, replica.log.compaction.cleanedOffset)
  }

  #keptIn(partition: Partition): KeptJobs {
    const kept = this.#kept.get(partition.leader!) ?? {
      compaction: new UncopiedJobs(this.#deps, partition, 'compaction'),
      retention: new UncopiedJobs(this.#deps, partition, 'retention'),
      started: new StartedJobs(this.#deps, partition.log.retention)
    }
    this.#kept.set(partition.leader!, kept)
    return kept
  }

  async #decide(partition: Partition, cleanup: Cleanup, end: number, check: Check): Promise<number> {
    const [leader, id] = [partition.leader!, { topicId: partition.topicId, partition: partition.index }]
    const kept = this.#keptIn(partition)
    if (cleanup === 'retention' && partition.log.health.isDiskFull) {
      // The log overrides the result with a warning. This only counts the jobs that no queue will report.
      if (kept.retention.isHolding) await kept.retention.hold(0, end)
      return 0
    }
    const onError = (error: unknown) => {
      ignoreFault(error)
      check.hasFailed = true
    }
    check.queues ??= await findQueues(this.#deps, onError)
    const views: JobView[] = []
    for (const group of check.queues.get(`${id.topicId} ${id.partition}`) ?? []) {
      if (!check.hasFailed) await this.#deps.shares.openView(group, id).then((view) => views.push(view), onError)
    }
    const queues = views.map(({ schedule }) => schedule.started)
    const limit = cleanup === 'compaction' ? kept.started.hold(queues, end, check.hasFailed) : end
    const { allowed, held } = partition.log.retention.holds.apply(cleanup, limit, check.hasFailed)
    const scanned = views.map(({ settings, states }) => (settings.isDelayEnabled ? states.endOffset : 0))
    if (!check.hasFailed) {
      // A new leader needs a job's record until the position of its copy is stored.
      for (const { writer } of views) await writer.confirm().then(throwIf).catch(onError)
      if (check.hasFailed) return 0
    }
    const offset = await kept[cleanup].hold(views.length === 0 ? 0 : Math.min(held, ...scanned), allowed)
    assert(offset <= allowed && allowed <= end, 'cleanup must pass neither the holds of queues nor the requested end')
    return partition.leader === leader ? offset : 0
  }
}

function ignoreFault(error: unknown): undefined {
  if (!(error instanceof WeirError)) throw error
}
