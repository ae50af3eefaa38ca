// Compares what the `publish` drill has published with the log and with what its subscribers have received.

import type { DrillScript } from '../scripts.ts'
import { spread, type Spread } from '../statistics.ts'
import { JAVA_PARTITIONS } from './java-partitions.ts'
import type { CallCounts } from './publishers.ts'
import type { PlacedRecord } from './records-client.ts'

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
  ['repeatedWithoutGroup', 'repeated or reordered without a group']
] as const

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
  /** Why the drill stopped early. */
  readonly failure: string | undefined
}

/** The effect of one kill. */
export interface Outage {
  /** The longest time for which a publisher got no response. */
  readonly unavailableMs: number
  /** The time from the kill until all subscriptions had records that were published after it. */
  readonly catchUpMs: number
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
  readonly verdict: 'green' | 'red'
  /** Why the verdict is red. */
  readonly reason: string
}

export function publishReport(
  { script, seed, trials }: { readonly script: DrillScript; readonly seed: number; readonly trials: number },
  history: PublishHistory
): PublishDrillReport {
  const { counts, failure, outages, receivedByGroup, reopenedStreams } = history
  const violations = findViolations(history)
  const unavailableMs = spread(outages.map((outage) => outage.unavailableMs))
  const reasons = PUBLISH_VIOLATIONS.flatMap(([key, text]) =>
    violations[key] > 0 ? [`${violations[key]} ${text}`] : []
  )
  if (failure !== undefined) reasons.unshift(failure)
  else if (counts.retriedCalls === 0) reasons.push('the retry policy completed no interrupted call')
  else if (reopenedStreams === 0) reasons.push('no kill interrupted a stream')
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
    verdict: reasons.length === 0 ? 'green' : 'red',
    reason: reasons.join('; ')
  }
}

function findViolations({ acked, receivedByGroup, receivedWithoutGroup, stored }: PublishHistory): Violations {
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
    repeatedWithoutGroup: countRegressions(receivedWithoutGroup.map(({ offset, partition }) => [partition, offset]))
  }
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
