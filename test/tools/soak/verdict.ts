// Decides whether a soak test has passed.

import { median } from '../../support/numbers.ts'
import { LATENCY_MS, PAUSE_MS, RUN_MS, SYNC_MS } from './conditions.ts'

/** By this time, the tail cache and the buffer pools are full, and segments are deleted as fast as they are created. */
export const WARM_UP_MS = 10 * 60_000
/** A shorter run is not checked for growth. */
export const GROWTH_RUN_MS = 15 * 60_000
const WINDOW_SAMPLES_MIN = 3
/**
 * The tolerated growth of a node. The memory limits allow for compiled code and fragmentation. Segment descriptors
 * fluctuate by 180, because 60 segments of three files are created between two sweeps of idle files. The limit is half
 * of that. Leaking one descriptor per segment would exceed it within two minutes.
 */
export const GROWTH_LIMITS = { heapMib: 4, externalMib: 8, rssMib: 32, segmentFds: 90, otherFds: 8 }
export type Usage = Readonly<typeof GROWTH_LIMITS>
export const RESOURCES = Object.keys(GROWTH_LIMITS) as readonly (keyof Usage)[]

export interface Sample extends Usage {
  readonly atMs: number
}

export interface DelayedCalls {
  readonly count: number
  readonly medianMs: number
}

/** `isrChanges` excludes the changes that were part of a leader change. */
export type Failovers = Readonly<Record<'elections' | 'fencings' | 'leaderChanges' | 'isrChanges', number>>

export interface NodeReport {
  readonly name: string
  readonly kind: 'controller' | 'broker'
  readonly stalls: number
  readonly longestStallMs: number
  readonly proxiedBytes: number
  readonly roundTripMs: number
  readonly calls: Readonly<Record<'journal' | 'leveldb' | 'file' | 'dns', DelayedCalls>>
  readonly journalWrites: number
  readonly compactedBytes: number
  readonly internalErrors: number
  readonly samples: readonly Sample[]
}

export interface WorkloadReport {
  readonly name: string
  /** Every count must be positive. */
  readonly activity: Readonly<Record<string, number>>
  /** Every count must be zero. */
  readonly violations: Readonly<Record<string, number>>
}

export interface SoakReport {
  readonly durationMs: number
  readonly dnsMs: number
  readonly failovers: Failovers
  readonly nodes: readonly NodeReport[]
  readonly workloads: readonly WorkloadReport[]
}

/** Returns the reasons why the run has failed. */
export function failuresOf(report: SoakReport): string[] {
  const nonzero = (counts: Readonly<Record<string, number>>) =>
    Object.entries(counts).flatMap(([name, count]) => (count === 0 ? [] : [`${name} is ${count}, expected 0`]))
  const about = (subject: string, failures: readonly string[]) => failures.map((one) => `${subject}: ${one}`)
  return [
    ...about('false failover', nonzero(report.failovers)),
    ...report.workloads.flatMap(({ activity, name, violations }) =>
      about(name, [
        ...nonzero(violations),
        ...Object.entries(activity).flatMap(([what, count]) => atLeast(what, count, 1))
      ])
    ),
    ...report.nodes.flatMap((node) =>
      about(node.name, [
        ...nonzero({ internalErrors: node.internalErrors }),
        ...(node.kind === 'broker' ? atLeast('compactedBytes', node.compactedBytes, 1) : []),
        ...missingFaults(node, report),
        ...(report.durationMs < GROWTH_RUN_MS ? [] : excessiveGrowth(node))
      ])
    )
  ]
}

/** Compares the medians of the first and the last third of the samples after the warm-up, if there are enough. */
export function growthOf(samples: readonly Sample[], resource: keyof Usage): number | undefined {
  const values = samples.filter(({ atMs }) => atMs >= WARM_UP_MS).map((sample) => sample[resource])
  const third = Math.floor(values.length / 3)
  return third < WINDOW_SAMPLES_MIN ? undefined : median(values.slice(-third)) - median(values.slice(0, third))
}

function excessiveGrowth({ samples }: NodeReport): string[] {
  return RESOURCES.flatMap((resource) => {
    const growth = growthOf(samples, resource)
    const limit = GROWTH_LIMITS[resource]
    if (growth === undefined) return [`too few samples of ${resource} after the warm-up`]
    return growth <= limit ? [] : [`${resource} grew by ${growth.toFixed(1)}, the limit is ${limit}`]
  })
}

function missingFaults(node: NodeReport, { dnsMs, durationMs }: SoakReport): string[] {
  const delayed = (kind: keyof NodeReport['calls'], count: number, delayMs: number) => [
    ...atLeast(`the number of delayed ${kind} calls`, node.calls[kind].count, count),
    ...atLeast(`the delay of ${kind} calls`, node.calls[kind].medianMs, delayMs)
  ]
  return [
    ...atLeast('stalls', node.stalls, Math.floor(durationMs / (RUN_MS.max + PAUSE_MS))),
    ...atLeast('roundTripMs', node.roundTripMs, 2 * LATENCY_MS),
    ...atLeast('proxiedBytes', node.proxiedBytes, 1),
    ...delayed('dns', 1, dnsMs),
    ...delayed('file', 1, SYNC_MS),
    ...(node.kind === 'broker' ? delayed('journal', node.journalWrites, SYNC_MS) : delayed('leveldb', 1, SYNC_MS))
  ]
}

function atLeast(what: string, value: number, minimum: number): string[] {
  return value >= minimum ? [] : [`${what} is ${value}, expected at least ${minimum}`]
}
