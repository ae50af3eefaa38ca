// Runs the segment uploads, the tiers' retention and the sweeps of the partitions that this broker leads, and all repairs.

import { firstSegment } from '../../../../src/lib/archive/manifest.ts'
import { forEachYielding } from '../../../../src/lib/base/async.ts'
import { BackgroundTask } from '../../../../src/lib/base/background-task.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { finalHead, NO_TIER, tierHeadOf } from '../../../../src/lib/metadata/remote.ts'
import type { MetricSamples } from '../../../../src/lib/ports.ts'
import type { PartitionLeader } from '../../../replica/partition-leader.ts'
import type { Partition } from '../../../replica/partition.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import { backsUpSegments } from '../backup-segments.ts'
import { TaskFault } from '../task-fault.ts'
import { forEachTier } from './for-each-tier.ts'
import { HeadCommits } from './head-commits.ts'
import { needsRecovery } from './head-recovery.ts'
import { LedTier, type LedTierDependencies } from './led-tier.ts'
import type { TierContext } from './tier-context.ts'
import { TierRepairs } from './tier-repairs.ts'
import { TierSweeper } from './tier-sweeper.ts'

const CHECK_INTERVAL_MS_MAX = 2_000

export class TierManager {
  readonly repairs: TierRepairs
  readonly #deps: LedTierDependencies
  readonly #replicas: ReplicaManager
  readonly #isSpaceLow: () => boolean
  readonly #byLeader = new WeakMap<PartitionLeader, LedTier>()
  readonly #tasks: BackgroundTask[] = []
  readonly #faults: TaskFault[] = []
  #isClosed = false

  constructor(context: TierContext, replicas: ReplicaManager, isSpaceLow: () => boolean) {
    const { config, timers } = context
    this.#deps = { ...context, commits: new HeadCommits(context), isClosed: () => this.#isClosed }
    this.#replicas = replicas
    this.#isSpaceLow = isSpaceLow
    this.repairs = new TierRepairs(context, replicas, (partition) => this.#tierOf(partition))
    const sweeper = new TierSweeper(this.#deps)
    const uploadMs = () => config['remote.upload.interval.ms']
    const retentionMs = () => config['log.retention.check.interval.ms']
    const checkMs = () => Math.min(uploadMs(), retentionMs(), CHECK_INTERVAL_MS_MAX)
    this.#repeat('check the remote tiers', checkMs, () =>
      forEachYielding(timers, this.#tiers, 1, (tier) => tier.check())
    )
    this.#repeat('apply retention to a remote tier', retentionMs, () => this.#applyRetention(this.#tiers))
    this.#repeat('free the space of a tiered log', checkMs, () => this.#applyRetention(this.#releasedTiers))
    this.#repeat('repair the remote tiers', checkMs, () => this.repairs.run())
    this.#repeat('delete unused objects', uploadMs, () => sweeper.sweep(this.#tiers))
    this.#repeat('find unused objects', uploadMs, () => sweeper.findOrphans())
  }

  /** Must be called after each metadata change. */
  refresh(): void {
    for (const task of this.#tasks) task.reschedule()
  }

  /** Partitions usually fail for the same reason, so only one is reported. */
  problems(): string[] {
    const ofTiers = this.#tiers.flatMap(({ fault }) => fault.problems)
    const ofCopies = this.#tiers.flatMap(({ replacements }) => replacements.problems)
    return [
      ...this.repairs.problems,
      ...ofTiers.slice(0, 1),
      ...ofCopies.slice(0, 1),
      ...this.#faults.flatMap(({ problems }) => problems)
    ]
  }

  sample(samples: MetricSamples): void {
    let bytes = 0
    let lagBytes = 0
    let lagMs = 0
    for (const { head, lag } of this.#tiers) {
      bytes += finalHead(head).bytes
      lagBytes += lag.bytes
      lagMs = Math.max(lagMs, lag.ms)
    }
    samples.add('weir_tier_bytes', bytes)
    samples.add('weir_tier_upload_lag_bytes', lagBytes)
    samples.add('weir_tier_upload_lag_ms', lagMs)
  }

  close(): void {
    this.#isClosed = true
    for (const task of this.#tasks) task.stop()
  }

  get #tiers(): LedTier[] {
    const image = this.#deps.image()
    const mayHaveSegments = ({ index, log, topicId }: Partition) =>
      log.retention.isTiered ||
      log.tier.head !== undefined ||
      tierHeadOf(image, topicId, index) !== NO_TIER ||
      backsUpSegments(image, topicId)
    return this.#replicas
      .partitions()
      .filter((partition) => partition.leader !== undefined && mayHaveSegments(partition))
      .map((partition) => this.#tierOf(partition))
  }

  #tierOf(partition: Partition): LedTier {
    return getOrCreate(this.#byLeader, partition.leader!, () => new LedTier(this.#deps, partition))
  }

  /** While a broker is low on space, records that a hold has released must not wait for the retention interval. */
  get #releasedTiers(): LedTier[] {
    if (!this.#isSpaceLow()) return []
    return this.#tiers.filter(
      ({ partition: { log } }) => log.isOpen && log.cleanup.plan.logStartOffset > log.logStartOffset
    )
  }

  #repeat(action: string, intervalMs: () => number, task: () => Promise<void>): void {
    const fault = new TaskFault(this.#deps, action)
    this.#faults.push(fault)
    this.#tasks.push(new BackgroundTask(this.#deps.timers, intervalMs, () => fault.attempt(task)).start())
  }

  #applyRetention(tiers: readonly LedTier[]): Promise<void> {
    return forEachTier(this.#deps.timers, tiers, async (tier) => {
      const { log } = tier.partition
      if (!log.retention.isTiered || needsRecovery(this.#deps.image(), tier.partition)) return
      const { head } = tier
      await log.retention.applyToTier(
        { head, findSegment: (matches) => firstSegment(this.#deps.loadNode, head.root!, matches) },
        () => tier.isLeader
      )
      if (log.checkpoint.savedLogStart < log.logStartOffset) await log.checkpoint.saveLogStart()
    })
  }
}
