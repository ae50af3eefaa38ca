// Reads and updates test/tools/bench/results/kafka.json, the source of every published comparison with Kafka.

import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { dirname, join } from 'node:path'

import { repoPath, repoRoot } from '../../../../support/paths.ts'
import type { BenchmarkResult, RunTrace, Spread } from './benchmark.ts'
import { IS_SMOKE } from './options.ts'

/** A smoke run has its own directory, so that it cannot change the published results. */
export const RESULTS_DIR = repoPath(IS_SMOKE ? '.cache/smoke-results' : 'test/tools/bench/results')
const PRODUCT_PATHS = ['src', 'broker', 'controller', 'proto', 'package-lock.json']

/** Adds the name of the benchmark, which `ONLY=` selects. */
export type Named<T> = T & { readonly benchmark: string }

export interface Origin {
  readonly code: string
  /** The processor and the Node.js version. */
  readonly machine: string
}

export interface ResultSet extends Origin {
  readonly results: readonly Named<BenchmarkResult>[]
  readonly traces: readonly Named<RunTrace>[]
}

/** Names the last commit that changed the product, so that committing results or docs does not start a new set. */
export function currentOrigin(): Origin {
  const git = (...args: string[]) =>
    execFileSync('git', [...args, '--', ...PRODUCT_PATHS], { cwd: repoRoot, encoding: 'utf8', maxBuffer: 2 ** 28 })
  const changes = git('diff', 'HEAD')
  const suffix =
    changes === '' ? '' : ` with uncommitted changes ${createHash('sha256').update(changes).digest('hex').slice(0, 7)}`
  return {
    code: `commit ${git('log', '-1', '--format=%H').slice(0, 7)}${suffix}`,
    machine: `${cpus().length} × ${cpus()[0]?.model ?? '?'}, Node.js ${process.version}`
  }
}

export function resultsFile(name: string): string {
  return join(RESULTS_DIR, `${name}.json`)
}

export function writeResults(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
}

export function readResults(file = resultsFile('kafka')): ResultSet {
  return JSON.parse(readFileSync(file, 'utf8')) as ResultSet
}

/**
 * Stores results in the order of `names`. The stored results of other benchmarks are kept only if they have the same
 * origin.
 */
export function saveResults(file: string, added: ResultSet, names: readonly string[]): void {
  const { code, machine } = added
  const stored = existsSync(file) ? readResults(file) : added
  const kept = stored.code === code && stored.machine === machine ? stored : added
  const replaced = new Set([...added.results, ...added.traces].map(({ benchmark }) => benchmark))
  const lines = (list: 'results' | 'traces') =>
    names
      .flatMap((name) => [...(replaced.has(name) ? added : kept)[list]].filter(({ benchmark }) => benchmark === name))
      .map(toJson)
      .join(',\n')
  const origin = `"code":${JSON.stringify(code)},"machine":${JSON.stringify(machine)}`
  writeResults(file, `{${origin},\n"results":[\n${lines('results')}\n],\n"traces":[\n${lines('traces')}\n]}\n`)
}

/** Returns one line of JSON, with numbers rounded to three significant digits. */
export function toJson(entry: object): string {
  return JSON.stringify(entry, (_key, value: unknown) =>
    typeof value === 'number' ? Number(value.toPrecision(3)) : value
  )
}

/** Formats a spread as `median (min–max)`, or as one number if all rounds agree. */
export function formatSpread({ min, median, max }: Spread): string {
  return min === max ? formatNumber(median) : `${formatNumber(median)} (${formatNumber(min)}–${formatNumber(max)})`
}

export function formatNumber(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 3 })
}
