// Exports consumer lag metrics for the groups that this broker coordinates.

import { BackgroundTask } from '../../src/lib/base/background-task.ts'
import { lacksCommit } from '../../src/lib/base/consumer-lag.ts'
import { NODE } from '../../src/lib/base/principal.ts'
import { StringMap } from '../../src/lib/base/string-map.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../src/lib/error-boundary.ts'
import type { Clock, Metrics } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { BrokerCalls } from '../cluster/broker-calls.ts'
import type { GroupCoordinator } from '../group/group-coordinator.ts'

const INTERVAL_MS = 10_000
const CALL_TIMEOUT_MS = 5_000
/**
 * The maximum number of groups whose lag is exported as metrics. This limits the number of time series. The lag of the
 * other groups is available from `weir group describe`.
 */
const GROUPS_MAX = 1_000
/** The maximum number of partitions whose lag is requested in one measurement. */
const PARTITIONS_MAX = 10_000
const RECORDS = 'weir_group_lag_records'
const AGE = 'weir_group_lag_ms'

export interface GroupLagDependencies extends BoundaryDependencies {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly groups: GroupCoordinator
  readonly brokerCalls: BrokerCalls
  /** The gauges of queues and holds, which are measured at the same times. */
  readonly queues?: { measure(): Promise<void> }
  readonly holds?: { measure(): Promise<void> }
}

interface LagLabels extends Readonly<Record<string, string>> {
  readonly group: string
  readonly topic: string
}
interface GroupTopicLag {
  readonly labels: LagLabels
  readonly records: number
  readonly ageMs: number
}

export class GroupLagMetrics {
  readonly #deps: GroupLagDependencies
  readonly #task: BackgroundTask<unknown>
  #exportedLabels: readonly LagLabels[] = []

  constructor(deps: GroupLagDependencies) {
    this.#deps = deps
    const boundary = new ErrorBoundary(deps, { task: 'group lag metrics' })
    const measureAll = () => Promise.all([this.measure(), deps.queues?.measure(), deps.holds?.measure()])
    this.#task = new BackgroundTask(boundary, () => INTERVAL_MS, measureAll)
  }

  start(): void {
    this.#task.start()
  }

  close(): void {
    this.#task.stop()
  }

  /** Updates the gauges once, and removes the gauges of groups and topics that no longer exist. */
  async measure(): Promise<void> {
    const { metrics } = this.#deps
    const lags = [...(await this.#lags()).values()]
    for (const labels of this.#exportedLabels) for (const name of [RECORDS, AGE]) metrics.gauge(name, undefined, labels)
    for (const { ageMs, labels, records } of lags) {
      metrics.gauge(RECORDS, records, labels)
      metrics.gauge(AGE, ageMs, labels)
    }
    this.#exportedLabels = lags.map(({ labels }) => labels)
  }

  /** Returns the total lag in records and the maximum lag in time, for each group and topic. */
  async #lags(): Promise<ReadonlyMap<string, GroupTopicLag>> {
    const { brokerCalls, clock } = this.#deps
    const committed = await this.#committed()
    const found = await brokerCalls.callLeaders(methods.data.describeLag, committed, {
      principal: NODE,
      timeoutMs: CALL_TIMEOUT_MS
    })
    const lags = new StringMap<GroupTopicLag>()
    const nowMs = clock.wallMs()
    for (const [index, { group, offset, topic }] of committed.entries()) {
      const lag = found[index]!
      if (!('status' in lag) || lag.status?.code !== 0 || lacksCommit({ offset, records: lag.records })) continue
      const name = `${topic}:${group}`
      const before = lags.get(name)
      const ageMs = lag.timestamp < 0 ? 0 : Math.max(nowMs - lag.timestamp, 0)
      lags.set(name, {
        labels: { group, topic },
        records: (before?.records ?? 0) + lag.records,
        ageMs: Math.max(before?.ageMs ?? 0, ageMs)
      })
    }
    return lags
  }

  async #committed() {
    const { groups } = this.#deps
    const listed = groups.list(NODE)
    const groupIds = listed.ok ? listed.value.slice(0, GROUPS_MAX).map(({ groupId }) => groupId) : []
    const fetched = await Promise.all(
      groupIds.map((groupId) =>
        groups.fetchOffsets({ groupId, memberId: null, memberEpoch: -1, partitions: null }, NODE)
      )
    )
    const found: { group: string; topic: string; partition: number; offset: number }[] = []
    for (const [index, offsets] of fetched.entries()) {
      if (!offsets.ok) continue
      if (found.length + offsets.value.length > PARTITIONS_MAX) break
      const group = groupIds[index]!
      for (const { offset, partition, topic } of offsets.value) found.push({ group, topic, partition, offset })
    }
    return found
  }
}
