// Compares what the `publish` drill has published with the log and with what its subscribers have received.

import type { DrillScript } from '../scripts.ts'
import { spread, type Spread } from '../statistics.ts'
import { JAVA_PARTITIONS } from './java-partitions.ts'
import type { CallCounts } from './publishers.ts'
import { ROUND_TRIP_MS, type PlacedRecord, type RecordsClient } from './records-client.ts'

/** The counts that must be 0, and their descriptions. */
export const PUBLISH_VIOLATIONS = [
  ['ackedLost', 'acknowledged but lost'],
  ['duplicated', 'duplicated'],
  ['unexpected', 'stored but never acknowledged'],
  ['reordered', 'out of key order'],
  ['wrongPosition', 'not at the returned position'],
  ['wrongPartition', "not in the Java producer's partition"],
  ['missedByGroup', 'missed by the group'],
  ['missedWithoutGroup', 'missed without a group'],
  ['repeatedWithoutGroup', 'repeated or reordered without a group'],
  ['staleAfterHandover', 'applied after a newer record of their key'],
  ['missedInHandover', 'skipped in a handover']
] as const

const WITHOUT_HAPROXY = 'HAProxy, because the PATH has no haproxy 2.6 or later; all clients used nginx'

type Violations = Readonly<Record<(typeof PUBLISH_VIOLATIONS)[number][0], number>>

/** Each published record has a unique value. */
export interface PublishHistory {
  /** The records of each key are in the order of publishing. */
  readonly acked: readonly PlacedRecord[]
  /** The records of each partition are in offset order. */
  readonly stored: readonly PlacedRecord[]
  readonly receivedByGroup: readonly PlacedRecord[]
  readonly receivedWithoutGroup: readonly PlacedRecord[]
  readonly counts: CallCounts
  readonly reopenedStreams: number
  readonly outages: readonly Outage[]
  readonly handovers: HandoverHistory
  /** The load balancer of the distant client. */
  readonly distantProxy: RecordsClient['proxy']
  /** Why the drill stopped early. */
  readonly failure: string | undefined
}

interface AppliedRecord extends PlacedRecord {
  /** The latest restart or rebalance that had begun, worded to follow "after". */
  readonly step: string
}

/** What the group of the slow member has done. Only planned restarts and rebalances affect it. */
export interface HandoverHistory {
  /** The records of all members, in the order in which their handlers finished. */
  readonly applied: AppliedRecord[]
  restarts: number
  rebalances: number
  /** For each added member, the time until it had its share of the partitions. */
  readonly joinsMs: number[]
}

/** The effect of one kill. */
export interface Outage {
  /** The longest time for which a publisher got no response. */
  readonly unavailableMs: number
  /** The time from the kill until all subscriptions had records that were published after it. */
  readonly catchUpMs: number
  readonly hasRetriedCall: boolean
  readonly hasReopenedStream: boolean
}

export interface PublishDrillReport extends Violations, Readonly<CallCounts> {
  readonly drill: string
  readonly trials: number
  readonly seed: number
  readonly kills: number
  readonly acked: number
  readonly reopenedStreams: number
  readonly redeliveredToGroup: number
  readonly unavailableMs: Spread
  readonly catchUpMs: Spread
  readonly plannedRestarts: number
  readonly rebalances: number
  readonly joinMs: Spread
  readonly proxies: readonly string[]
  /** The latency of the delayed link. */
  readonly roundTripMs: number
  /** What this run could not test, and why. It does not affect the verdict. */
  readonly notCovered: readonly string[]
  readonly verdict: 'green' | 'red'
  /** Why the verdict is red. */
  readonly reason: string
}

export function publishReport(
  { script, seed, trials }: { readonly script: DrillScript; readonly seed: number; readonly trials: number },
  history: PublishHistory
): PublishDrillReport {
  const { counts, distantProxy, failure, handovers, outages, receivedByGroup, reopenedStreams } = history
  const violations = findViolations(history)
  const unavailableMs = spread(outages.map((outage) => outage.unavailableMs))
  const reasons = PUBLISH_VIOLATIONS.flatMap(([key, text]) =>
    violations[key] > 0 ? [`${violations[key]} ${text}`] : []
  )
  const staleSteps = new Set(findStale(handovers.applied).map(({ step }) => step))
  if (staleSteps.size > 0) reasons.push(`key order broke after ${[...staleSteps].join(', and after ')}`)
  if (failure !== undefined) reasons.unshift(failure)
  else if (!outages.some(({ hasRetriedCall }) => hasRetriedCall))
    reasons.push('the retry policy completed no interrupted call')
  else if (!outages.some(({ hasReopenedStream }) => hasReopenedStream)) reasons.push('no kill interrupted a stream')
  if (unavailableMs.p99 > script.limitMs)
    reasons.push(`publishing stalled for ${unavailableMs.p99} ms at p99, the limit is ${script.limitMs} ms`)
  return {
    drill: script.name,
    trials,
    seed,
    kills: outages.length,
    acked: history.acked.length,
    ...violations,
    ...counts,
    reopenedStreams,
    redeliveredToGroup: receivedByGroup.length - new Set(receivedByGroup.map(placeAndContentOf)).size,
    unavailableMs,
    catchUpMs: spread(outages.map(({ catchUpMs }) => catchUpMs)),
    plannedRestarts: handovers.restarts,
    rebalances: handovers.rebalances,
    joinMs: spread(handovers.joinsMs),
    proxies: [...new Set(['nginx', distantProxy])],
    roundTripMs: ROUND_TRIP_MS,
    notCovered: distantProxy === 'haproxy' ? [] : [WITHOUT_HAPROXY],
    verdict: reasons.length === 0 ? 'green' : 'red',
    reason: reasons.join('; ')
  }
}

function findViolations({
  acked,
  handovers: { applied },
  receivedByGroup,
  receivedWithoutGroup,
  stored
}: PublishHistory): Violations {
  const ranks = new Map(acked.map((record, rank) => [contentOf(record), rank]))
  const firstCopies = new Map<string, PlacedRecord>()
  for (const record of stored) if (!firstCopies.has(contentOf(record))) firstCopies.set(contentOf(record), record)
  const expected = [...firstCopies.values()].filter((record) => ranks.has(contentOf(record)))
  return {
    ackedLost: acked.length - expected.length,
    duplicated: stored.length - firstCopies.size,
    unexpected: firstCopies.size - expected.length,
    reordered: countRegressions(expected.map((record) => [record.key, ranks.get(contentOf(record))!])),
    wrongPosition: countMissing(expected, acked),
    wrongPartition: expected.filter(({ key, partition }) => JAVA_PARTITIONS.get(key) !== partition).length,
    missedByGroup: countMissing(stored, receivedByGroup),
    missedWithoutGroup: countMissing(stored, receivedWithoutGroup),
    repeatedWithoutGroup: countRegressions(receivedWithoutGroup.map(({ offset, partition }) => [partition, offset])),
    staleAfterHandover: findStale(applied).length,
    missedInHandover: countSkipped(stored, applied)
  }
}

/** A repeat of a key's newest record is not stale, because it leaves the key's state unchanged. */
function findStale(applied: readonly AppliedRecord[]): readonly AppliedRecord[] {
  const newest = new Map<string, number>()
  return applied.filter(({ key, offset }) => {
    const isStale = offset < (newest.get(key) ?? -1)
    if (!isStale) newest.set(key, offset)
    return isStale
  })
}

/** The group leaves before the publishers stop, so only the gaps before each partition's last record count. */
function countSkipped(stored: readonly PlacedRecord[], applied: readonly PlacedRecord[]): number {
  const highest = new Map<number, number>()
  for (const { offset, partition } of applied) highest.set(partition, Math.max(offset, highest.get(partition) ?? -1))
  return countMissing(
    stored.filter(({ offset, partition }) => offset <= (highest.get(partition) ?? -1)),
    applied
  )
}

function countMissing(expected: readonly PlacedRecord[], actual: readonly PlacedRecord[]): number {
  const present = new Set(actual.map(placeAndContentOf))
  return expected.filter((record) => !present.has(placeAndContentOf(record))).length
}

/** Counts the numbers that do not exceed all earlier numbers of their series. */
function countRegressions(items: readonly (readonly [series: string | number, number: number])[]): number {
  const highest = new Map<string | number, number>()
  let regressions = 0
  for (const [series, number] of items) {
    if (number > (highest.get(series) ?? -1)) highest.set(series, number)
    else regressions++
  }
  return regressions
}

function contentOf({ key, value }: PlacedRecord): string {
  return `${key}=${value}`
}

function placeAndContentOf(record: PlacedRecord): string {
  return `${record.partition}@${record.offset} ${contentOf(record)}`
}
