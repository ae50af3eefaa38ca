// Stores the results of the benchmarks that do not run Kafka in results/weir.json, from which `make docs` generates the
// tables of docs/reference/figures.md.

import { existsSync, readFileSync } from 'node:fs'

import type { Measurement } from './measurement.ts'
import type { Spread } from './peers/kafka/benchmark.ts'
import { IS_STORED } from './peers/kafka/options.ts'
import { currentOrigin, resultsFile, toJson, writeResults, type Origin } from './peers/kafka/results.ts'

export const RUNS_FILE = resultsFile('weir')

export interface RunResult {
  /** The number of rounds or trials behind each value. */
  readonly rounds: number
  readonly values: Readonly<Record<string, number | Spread>>
  /** A sentence that is published with the values, such as the versions of the compared programs. */
  readonly remark?: string
}

export type StoredRun = Origin & RunResult

/** The latest run of each benchmark. */
export type StoredRuns = Readonly<Record<string, StoredRun>>

export function readRuns(file = RUNS_FILE): StoredRuns {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as StoredRuns) : {}
}

/** Replaces the stored run of one benchmark, and keeps the others with their own origins. */
export function saveRun(file: string, benchmark: string, run: StoredRun): void {
  const lines = Object.entries({ ...readRuns(file), [benchmark]: run }).map(([name, one]) => `"${name}":${toJson(one)}`)
  writeResults(file, `{\n${lines.join(',\n')}\n}\n`)
}

/** Stores a run if STORE=1 and it has values. */
export function storeRun(benchmark: string, result: RunResult): void {
  if (!IS_STORED || Object.keys(result.values).length === 0) return
  saveRun(RUNS_FILE, benchmark, { ...currentOrigin(), ...result })
}

/** Collects the measurements that have a `key`. One that could not be measured is left out. */
export function toRunResult(measurements: readonly Measurement[]): RunResult {
  const values = measurements.flatMap(({ key, value }) =>
    key === undefined || value === undefined || !Number.isFinite(value) ? [] : [[key, value] as const]
  )
  const remark = measurements.find((measurement) => measurement.remark !== undefined)?.remark
  return {
    rounds: Math.max(1, ...measurements.map(({ rounds = 1 }) => rounds)),
    values: Object.fromEntries(values),
    ...(remark !== undefined && { remark })
  }
}
