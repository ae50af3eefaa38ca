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
 * Limits the number of time series, the length of their labels and the work of a measurement. A group is left out if
 * the groups before it have reached a limit. `weir group describe` shows the lag of any group.
 */
const LIMITS = {
  active: { groups: 10_000, partitions: 100_000, characters: 2_000_000 },
  idle: { groups: 1_000, partitions: 10_000, characters: 2_000_000 }
}
/** The maximum numbers of groups and of partitions that are requested at once. */
const GROUPS_PER_STEP = 100
const PARTITIONS_PER_CALL = 10_000
const OMITTED = 'weir_group_lag_omitted_groups'
const RECORDS = 'weir_group_lag_records'
const AGE = 'weir_group_lag_ms'

export interface GroupLagDependencies extends BoundaryDependencies {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly groups: GroupCoordinator
  readonly brokerCalls: BrokerCalls
  /** These measure other gauges, at the same times. */
  readonly others?: readonly (() => Promise<void>)[]
}

interface LagLabels extends Readonly<Record<string, string>> {
  readonly group: string
  readonly topic: string
}
interface GroupOffset {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly offset: number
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
    const measureAll = () => Promise.all([this.measure(), ...(deps.others ?? []).map((measure) => measure())])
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
    const calls = []
    for (let at = 0; at < committed.length; at += PARTITIONS_PER_CALL) {
      const part = committed.slice(at, at + PARTITIONS_PER_CALL)
      calls.push(
        brokerCalls.callLeaders(methods.data.describeLag, part, { principal: NODE, timeoutMs: CALL_TIMEOUT_MS })
      )
    }
    const found = (await Promise.all(calls)).flat()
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

  /** Returns the offsets of the groups with members, and then those of the most recently used other groups. */
  async #committed(): Promise<readonly GroupOffset[]> {
    const listed = this.#deps.groups.listActivity()
    const all = (listed.ok ? listed.value : []).toSorted(
      (a, b) =>
        Number(a.isProvisional) - Number(b.isProvisional) ||
        (b.hasMembers ? 0 : b.usedMs) - (a.hasMembers ? 0 : a.usedMs)
    )
    const idsOf = (isActive: boolean) =>
      all.filter(({ hasMembers }) => hasMembers === isActive).map(({ groupId }) => groupId)
    return [...(await this.#offsetsOf(idsOf(true), 'active')), ...(await this.#offsetsOf(idsOf(false), 'idle'))]
  }

  async #offsetsOf(groupIds: readonly string[], state: keyof typeof LIMITS): Promise<readonly GroupOffset[]> {
    const { groups, metrics } = this.#deps
    const limits = LIMITS[state]
    const found: GroupOffset[] = []
    let count = 0
    let characters = 0
    const hasRoom = () => count < limits.groups && found.length < limits.partitions && characters < limits.characters
    while (count < groupIds.length && hasRoom()) {
      const step = groupIds.slice(count, count + GROUPS_PER_STEP)
      const fetched = await Promise.all(
        step.map((groupId) => groups.fetchOffsets({ groupId, memberId: null, memberEpoch: -1, partitions: null }, NODE))
      )
      for (const [index, group] of step.entries()) {
        if (!hasRoom()) break
        const result = fetched[index]!
        const offsets = result.ok ? result.value : []
        for (const { offset, partition, topic } of offsets) found.push({ group, topic, partition, offset })
        characters += group.length * new Set(offsets.map(({ topic }) => topic)).size
        count++
      }
    }
    metrics.gauge(OMITTED, groupIds.length - count, { state })
    return found
  }
}
