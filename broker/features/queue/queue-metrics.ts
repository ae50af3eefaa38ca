// Exports the counts of the queues that this broker coordinates, and warns before retention deletes unfinished records.

import { groupByKey } from '../../../src/lib/base/maps.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import type { Logger, Metrics } from '../../../src/lib/ports.ts'
import { faultOf } from '../../../src/lib/rpc/status-codec.ts'
import { totalOf } from './admin/queue-counts.ts'
import { inspectQueues, type InspectedQueue, type QueueDescriptionDependencies } from './admin/queue-description.ts'
import { readQueues } from './admin/stored-queue.ts'

const TIMEOUT_MS = 10_000
/** The maximum number of queues in one measurement, which limits the number of time series. Those with members come first. */
const QUEUES_MAX = 1_000
const WARN_EVERY_MS = 60_000

export interface QueueMetricsDependencies extends QueueDescriptionDependencies {
  readonly logger: Logger
  readonly metrics: Metrics
}

type Sample = readonly [name: string, value: number, labels: Readonly<Record<string, string>>]

export class QueueMetrics {
  readonly #deps: QueueMetricsDependencies
  #samples: readonly Sample[] = []
  #warnedMs = -Infinity

  constructor(deps: QueueMetricsDependencies) {
    this.#deps = deps
    deps.metrics.onScrape((samples) => {
      for (const [name, value, labels] of this.#samples) samples.add(name, value, labels)
    })
  }

  async measure(): Promise<void> {
    const deps = this.#deps
    const listed = deps.groups.listShareGroups(NODE)
    const groupIds = (listed.ok ? listed.value : [])
      .toSorted((a, b) => Number(a.groupState === 'Empty') - Number(b.groupState === 'Empty'))
      .slice(0, QUEUES_MAX)
      .map(({ groupId }) => groupId)
    // A queue whose coordinator is unavailable has no series, and does not affect the others.
    const stored = (await readQueues(deps, groupIds, NODE)).flatMap((found) => (found.ok ? [found.value] : []))
    const queues = await inspectQueues(deps, stored, TIMEOUT_MS)
    this.#samples = queues.flatMap(samplesOf)
    this.#warnAboutRetention(queues)
  }

  #warnAboutRetention(queues: readonly InspectedQueue[]): void {
    const { clock, logger } = this.#deps
    if (clock.monotonicMs() - this.#warnedMs < WARN_EVERY_MS) return
    for (const { partitions, summary } of queues) {
      const first = partitions.find(({ counts }) => counts!.expiring > 0)
      if (first === undefined) continue
      this.#warnedMs = clock.monotonicMs()
      const fields = {
        group: summary.group,
        records: summary.counts!.expiring,
        topic: first.topic,
        setting: first.expiringSetting
      }
      logger.warn('retention will soon delete unprocessed records of a queue', fields)
    }
  }
}

function samplesOf({ partitions, summary: { group, paused, workerCount } }: InspectedQueue): readonly Sample[] {
  const byTopic = groupByKey(partitions, ({ topic }) => topic)
  const samples: Sample[] = [
    ['weir_queue_workers', workerCount, { group }],
    ['weir_queue_paused', paused ? 1 : 0, { group }]
  ]
  for (const [topic, all] of byTopic) {
    const { blocked, dead, deadPending, expiring, inFlight, oldestMs, ready, scheduled, waiting } = totalOf(
      all.map(({ counts }) => counts!)
    )
    const failing = all.filter(({ deadLetterStatus }) => faultOf(deadLetterStatus) !== undefined)
    const states = { ready, in_flight: inFlight, waiting, dead_pending: deadPending, dead, scheduled, blocked }
    for (const [state, value] of Object.entries(states))
      samples.push(['weir_queue_jobs', value, { group, topic, state }])
    samples.push(
      ['weir_queue_oldest_ms', Math.max(oldestMs, 0), { group, topic }],
      ['weir_queue_expiring_jobs', expiring, { group, topic }],
      ['weir_queue_blocked_dead_letters', totalOf(failing.map(({ counts }) => counts!)).deadPending, { group, topic }]
    )
  }
  return samples
}
