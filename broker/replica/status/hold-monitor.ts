// Measures what holds keep on this broker, and decides which topics need attention. Health checks and alerts both report
// this decision.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { lowSpaceBytes } from '../../../src/lib/base/low-space.ts'
import { groupByKey } from '../../../src/lib/base/maps.ts'
import { pacer } from '../../../src/lib/base/pacer.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { Ports } from '../../../src/lib/ports.ts'
import { isJobHold, mergeOverlapping, sumHolds } from '../../../src/lib/rpc/cleanup-holds.ts'
import type { CleanupHold, HeldTopic } from '../../../src/lib/rpc/messages.ts'
import type { LogManager } from '../../log/log-manager.ts'
import type { Partition } from '../partition.ts'
import type { ReplicaManager } from '../replica-manager.ts'
import { refreshJobHolds, reportHolds, visibleHolds } from './hold-report.ts'

/** The failover of a coordinator takes much less. */
const UNKNOWN_MS = 15 * 60_000
/** A topic that holds less than this fraction of the largest topic's bytes is not the cause of a warning. */
const MINOR_FRACTION = 0.1
const TOPICS_REPORTED = 10
/** Limits the number of time series. */
const TOPICS_SAMPLED = 1_000
/** From the most to the least urgent. */
const WARNINGS = ['rejecting', 'large', 'unknown', '']

export interface HoldMonitorDependencies extends Pick<Ports, 'clock' | 'metrics' | 'timers'> {
  readonly access: Access
  readonly logs: Pick<LogManager, 'diskSpace' | 'spareBytes'>
  readonly replicas: Pick<ReplicaManager, 'partitions'>
}

interface HeldReplica {
  readonly partition: Partition
  readonly holds: readonly CleanupHold[]
  readonly jobBytes: number
}

export class HoldMonitor {
  readonly #deps: HoldMonitorDependencies
  #topics: readonly (HeldTopic & { readonly byKind: readonly CleanupHold[] })[] = []
  #unknownSinceMs = new Map<string, number>()

  constructor(deps: HoldMonitorDependencies) {
    this.#deps = deps
    deps.metrics.onScrape((samples) => {
      for (const { byKind, topic, warning } of this.#topics) {
        for (const { kind, localBytes } of byKind) samples.add('weir_log_held_bytes', localBytes, { topic, kind })
        if (warning !== '') samples.add('weir_log_hold_warning', 1, { topic, reason: warning })
      }
      if (this.#topics.every(({ warning }) => warning === ''))
        samples.add('weir_log_hold_warning', 0, { topic: '', reason: '' })
    })
  }

  describe(principal: Principal): HeldTopic[] {
    const { access } = this.#deps
    return this.#topics.slice(0, TOPICS_REPORTED).map(({ holds, jobBytes, topic, warning }) => ({
      topic: access.isAuthorized(principal, 'describeTopic', topic) ? topic : '',
      jobBytes,
      warning,
      holds: visibleHolds(access, principal, holds)
    }))
  }

  async measure(): Promise<void> {
    const { clock, logs, replicas, timers } = this.#deps
    const filled = replicas.partitions().filter(({ log }) => log.logEndOffset > log.logStartOffset)
    const measured = await pacer(timers)(filled, (one) => (one.log.cleanup.hasHolds ? measureReplica(one) : undefined))
    const held = measured.filter((one) => one !== undefined).filter(({ holds }) => holds.length > 0)
    const unknown = held.filter(({ holds }) =>
      holds.some(({ kind }) => kind === 'unknown-queues' || kind === 'job-search')
    )
    this.#unknownSinceMs = new Map(
      unknown.map(({ partition: { topic } }) => [topic, this.#unknownSinceMs.get(topic) ?? clock.monotonicMs()])
    )
    const byTopic = groupByKey(held, ({ partition }) => partition.topic)
    const largest = [...byTopic.values()].reduce((max, all) => Math.max(max, sumJobBytes(all)), 0)
    const largeBytes = sumJobBytes(held) > harmlessBytes(logs) ? largest * MINOR_FRACTION : Infinity
    this.#topics = Array.from(byTopic, ([topic, all]) => ({
      topic,
      jobBytes: sumJobBytes(all),
      warning: this.#warningOf(topic, all, largeBytes),
      holds: sumHolds(all.flatMap(({ holds }) => holds)),
      byKind: sumHolds(all.flatMap(({ holds }) => mergeOverlapping(holds.map((hold) => ({ ...hold, group: '' })))))
    }))
      .sort((a, b) => WARNINGS.indexOf(a.warning) - WARNINGS.indexOf(b.warning) || b.jobBytes - a.jobBytes)
      .slice(0, TOPICS_SAMPLED)
  }

  #warningOf(topic: string, replicas: readonly HeldReplica[], largeBytes: number): string {
    const { clock } = this.#deps
    if (replicas.some(({ partition }) => partition.heldWrites !== undefined)) return 'rejecting'
    if (sumJobBytes(replicas) >= largeBytes) return 'large'
    return clock.monotonicMs() - (this.#unknownSinceMs.get(topic) ?? Infinity) >= UNKNOWN_MS ? 'unknown' : ''
  }
}

/**
 * Returns how much all jobs may hold without a warning: a quarter of the spare space, which falls to 2% before the disk is
 * low on space. Writes are rejected only later, and only for larger holds.
 */
function harmlessBytes({ diskSpace, spareBytes }: HoldMonitorDependencies['logs']): number {
  if (spareBytes < 0) return Infinity
  return Math.max((spareBytes - 2 * lowSpaceBytes(diskSpace.totalBytes)) * 0.25, spareBytes * 0.02)
}

async function measureReplica(partition: Partition): Promise<HeldReplica> {
  const { leader, log } = partition
  if (leader !== undefined) await refreshJobHolds(partition)
  const planned = log.isOpen ? log.cleanup.plan.holds : []
  // A follower asks its leader only once a compaction is due. Until then, that hold delays nothing.
  const holds = reportHolds({
    holds: planned.filter(
      ({ blocks, kind }) => kind !== 'leader' || blocks.includes('logStart') || log.compaction.range?.isDue
    )
  })
  return { partition, holds, jobBytes: Math.max(0, ...holds.filter(isJobHold).map(({ localBytes }) => localBytes)) }
}

function sumJobBytes(replicas: readonly HeldReplica[]): number {
  return replicas.reduce((sum, { jobBytes }) => sum + jobBytes, 0)
}
