// Lets the holds of one partition's abandoned queues yield. A hold moves only past offsets whose loss is committed, and
// returns as soon as its coordinator no longer reports the queue as idle. An instance serves one leader epoch.

import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import type { Ports } from '../../../../src/lib/ports.ts'
import type { DelayingQueue } from '../../../../src/lib/rpc/messages.ts'
import type { Hold } from '../../../log/cleanup/hold.ts'
import type { Partition } from '../../../replica/partition.ts'
import { ignoreFault } from '../hold/queue-table.ts'
import type { RecordJobLoss } from '../job-loss-recorder.ts'
import { measureAge } from '../jobs/backlog.ts'
import type { JobView, JobViews } from '../jobs/job-view.ts'
import { LogAge } from './log-age.ts'

export interface AbandonmentDependencies extends Pick<Ports, 'clock' | 'logger' | 'timers'> {
  readonly shares: Pick<JobViews, 'openView'>
  readonly recordJobLoss: RecordJobLoss
  /** Returns offsets.retention.minutes, in ms. */
  abandonedAfterMs(): number
}

/** Stands for the overdue delayed jobs that no queue has read. */
const NO_QUEUE = ''
const BUCKET_WAIT_MS = 1_000

export class Abandonment {
  readonly #deps: AbandonmentDependencies
  readonly #partition: Partition
  readonly #age: LogAge
  /** A queue has two entries if it both reads the topic and holds letters in it. */
  #idle = new StringMap<readonly DelayingQueue[]>()
  /** Has an entry for each abandoned queue: the offset before which its loss is committed. */
  readonly #lostEnds = new StringMap<number>()

  constructor(deps: AbandonmentDependencies, partition: Partition) {
    this.#deps = deps
    this.#partition = partition
    this.#age = new LogAge(deps.timers, partition)
    this.#lostEnds.set(NO_QUEUE, 0)
  }

  /** An idle queue is not paused, and has had no member in the topic for offsets.retention.minutes. */
  setQueues(listed: readonly DelayingQueue[]): void {
    this.#idle = new StringMap()
    this.#idle.set(NO_QUEUE, [])
    for (const [group, entries] of groupByKey(listed, (one) => one.group))
      if (entries.every(({ isIdle }) => isIdle === true)) this.#idle.set(group, entries)
    for (const group of [...this.#lostEnds.keys()]) if (!this.#idle.has(group)) this.#lostEnds.delete(group)
  }

  withoutLost(holds: readonly Hold[]): readonly Hold[] {
    return holds.map((hold) => {
      const offset = this.#lostEndOf(hold) ?? 0
      return offset > hold.offset ? { ...hold, offset } : hold
    })
  }

  /** Gives up the records that only abandoned queues keep. Call this only while a replica is low on space. */
  async release(): Promise<void> {
    const { index: partition, leader, log, topic, topicId } = this.#partition
    const nowMs = this.#deps.clock.agreedMs()
    if (nowMs === undefined) return
    const oldEnd = await this.#age.arrivedEnd(nowMs, this.#deps.abandonedAfterMs())
    if (!log.isOpen) return
    for (const { kind, localBytes, name } of log.cleanup.plan.holds) {
      if (kind !== 'queue' || localBytes === 0 || !this.#idle.has(name) || this.#lostEnds.has(name)) continue
      if ((await this.#hasOverdueJob(name, nowMs, oldEnd)) && this.#idle.has(name)) this.#lostEnds.set(name, 0)
    }
    if (!log.isOpen || this.#partition.leader !== leader) return
    const { holds } = log.cleanup.plan
    const others = holds.filter((hold) => this.#lostEndOf(hold) === undefined)
    // A forwarded job can be long overdue when it arrives.
    const unread = holds.find((hold) => groupOf(hold) === NO_QUEUE)
    if (unread !== undefined) others.push({ ...unread, offset: Math.max(unread.offset, oldEnd) })
    const { compactionEnd, logStartOffset } = log.cleanup.planWithSources(others)
    const toOffset = Math.max(compactionEnd, logStartOffset)
    for (const hold of holds) {
      const fromOffset = Math.max(hold.offset, log.logStartOffset)
      if (this.#lostEndOf(hold) === undefined || fromOffset >= toOffset) continue
      const group = groupOf(hold)!
      const loss = { topicId, partition, group, fromOffset, toOffset, cause: 'abandoned' } as const
      if (!(await this.#deps.recordJobLoss(loss))) return
      this.#deps.logger.warn('low disk space, giving up abandoned jobs', { topic, ...loss })
      if (this.#lostEnds.has(group)) this.#lostEnds.set(group, toOffset)
    }
  }

  /** A queue needs no worker while none of its jobs is due, so being idle is not enough. */
  async #hasOverdueJob(group: string, nowMs: number, oldEnd: number): Promise<boolean> {
    const { index: partition, topicId } = this.#partition
    const limitMs = this.#deps.abandonedAfterMs()
    const reader = this.#idle.get(group)!.find(({ letters }) => letters.length === 0)
    // A holder of letters is idle only if its redriven jobs are ready.
    if (reader === undefined) return true
    // Loading a queue without a position would give it one.
    if (!reader.partitions.includes(partition)) return this.#age.hasDueRecord(nowMs - limitMs, oldEnd)
    const ageMs = await this.#deps.shares
      .openView(group, { topicId, partition })
      .then((view) => measureReadyMs(view, oldEnd))
      .catch(ignoreFault)
    return (ageMs ?? 0) >= limitMs
  }

  #lostEndOf(hold: Hold): number | undefined {
    const group = groupOf(hold)
    return group === undefined ? undefined : this.#lostEnds.get(group)
  }
}

/** Due times always count, because a queue that was created by a reset applies them only once a worker has joined. */
function measureReadyMs(view: JobView, end: number): Promise<number> {
  return measureAge({ ...view, settings: { ...view.settings, isDelayEnabled: true } }, () => BUCKET_WAIT_MS, end)
}

function groupOf({ kind, name }: Hold): string | undefined {
  if (kind === 'queue') return name
  return kind === 'delayed-job' && name === 'abandoned' ? NO_QUEUE : undefined
}
