// Reports to the checkers of a queue what releases its hold and which losses are recorded. It also notes the features
// from which a hold has protected a job, judging by the replicas' segments and not by the brokers' own plans.

import type { Partition } from '../../../../../broker/replica/partition.ts'
import { dataLosses } from '../../../../../src/lib/metadata/data-loss.ts'
import type { MetadataImage } from '../../../../../src/lib/metadata/image.ts'
import { jobLosses } from '../../../../../src/lib/metadata/job-loss.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import { isSupersededBefore } from '../../checkers/job-hold.ts'
import type { QueueCheckers } from '../../checkers/queue-checkers.ts'
import type { SimNode } from '../../sim-node.ts'
import { expiredEnd, sealedEnd } from '../due-cleanup.ts'
import type { HoldCase } from '../features.ts'
import type { Swarm } from '../swarm.ts'

/** Longer than the intervals of retention and compaction, so that both run between two samples. */
const SAMPLE_EVERY_MS = 2_100
const REJECTING = 'low disk space, rejecting writes to a held partition'

export class HoldObserver {
  readonly #swarm: Swarm
  readonly #checkers: QueueCheckers
  /** The offsets before which cleanup was due at the previous sample. */
  #due = new Map<Partition, { readonly expired: number; readonly sealed: number }>()
  /** The logs in which the previous sample found a job that only the hold was keeping. */
  readonly #kept = new Set<CommittedLog>()
  #sampledMs = 0

  constructor(swarm: Swarm, checkers: QueueCheckers) {
    this.#swarm = swarm
    this.#checkers = checkers
  }

  /** Must be called after every event on a controller. */
  followMetadata(): void {
    const { cluster, holdCases, world } = this.#swarm
    const { image } = cluster
    if (image === undefined) return
    for (const loss of dataLosses(image)) {
      this.#checkers.ledger.recordsLost(loss)
      this.#checkers.losses.isStateSuspect ||= loss.topic === OFFSETS_TOPIC
    }
    for (const loss of jobLosses(image)) {
      this.#checkers.losses.recorded(loss)
      holdCases.add('recorded loss')
    }
    if (world.nowMs >= this.#sampledMs + SAMPLE_EVERY_MS) this.#sample(image)
  }

  /** Must be called after every event on the replica's broker. */
  observe(node: SimNode, replica: Partition, log: CommittedLog): void {
    const { holdCases, recorder } = this.#swarm
    const hold = this.#checkers.jobs.holdOf(log)
    hold.trimmed(recorder.logStarts.trimmedEnd(log.name))
    if (!replica.config['queue.hold.enable']) {
      hold.suspended()
      if (this.#kept.has(log)) holdCases.add('holds off')
    }
    if (node.broker!.logs.isFull && this.#kept.has(log)) holdCases.add('full disk')
    this.#checkers.losses.checkLogStart(log, node.name)
  }

  #sample(image: MetadataImage): void {
    const swarm = this.#swarm
    const { jobs } = this.#checkers
    const before = this.#due
    this.#sampledMs = swarm.world.nowMs
    this.#due = new Map()
    this.#kept.clear()
    if (swarm.cluster.brokers.some((node) => node.loggedProblems.has(REJECTING))) swarm.holdCases.add('rejected writes')
    if (image.configs.cluster.get('log.cleanup.paused') === 'true') return
    for (const log of swarm.isExempt ? [] : jobs.checkedLogs) {
      const leader = swarm.leaderOf(log)
      if (leader?.log.isOpen !== true || !jobs.holdOf(log).hasBegun) continue
      this.#due.set(leader, { expired: expiredEnd(swarm, log, leader), sealed: sealedEnd(leader) })
      const { expired = 0, sealed = 0 } = before.get(leader) ?? {}
      for (let offset = log.startOffset; offset < Math.max(expired, sealed); offset++) {
        const record = log.records.get(offset)
        if (record === undefined || !jobs.needsRecord(log, record)) continue
        if (offset < expired) this.#keeps(log, offset < leader.log.localLogStartOffset ? 'tiering' : 'retention')
        if (isSupersededBefore(log, record, sealed)) this.#keeps(log, 'compaction')
      }
    }
  }

  #keeps(log: CommittedLog, from: HoldCase): void {
    const { holdCases, plan } = this.#swarm
    this.#kept.add(log)
    holdCases.add(from)
    if (plan.role === 'restored cluster') holdCases.add('bucket restore')
    else if (this.#swarm.hasUsed('restore', log.identity.topic)) holdCases.add('restore')
  }
}
