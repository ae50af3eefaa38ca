// Compares the startup time and idle memory of a cluster with those of the built checkout in BASELINE.

import { setTimeout as sleep } from 'node:timers/promises'

import type { LocalClusterOptions } from '../../../src/cli/local/local-cluster.ts'
import { median } from '../../support/numbers.ts'
import { repoPath } from '../../support/paths.ts'
import { withCluster, type Row } from './comparison.ts'
import { reduced, shortened } from './peers/kafka/options.ts'
import { childrenOf, cpuSeconds, rssMib } from './process-usage.ts'

type Options = Partial<LocalClusterOptions>

const LABELS = [
  'startup, ms',
  'CPU time of the startup, s',
  'RSS of an idle broker, MiB',
  'RSS of an idle controller, MiB'
]

function startOnce(dir: string, options: Options): Promise<number[]> {
  return withCluster(dir, options, async ({ brokers, controllers, readyMs }) => {
    const nodes = [...brokers, ...controllers]
    const cpu = nodes.reduce((sum, { pid }) => sum + (cpuSeconds(pid) ?? NaN), 0)
    await sleep(shortened(2) * 1_000)
    return [readyMs, cpu, ...nodes.map(({ pid }) => rssWithChildren(pid))]
  })
}

function rssWithChildren(pid: number): number {
  return [pid, ...childrenOf(pid)].reduce((sum, one) => sum + (rssMib(one) ?? NaN), 0)
}

/** Starts the named variants of this build and the baseline in turns. */
export async function compareIdle(
  dir: string,
  variants: Readonly<Record<string, Options>>,
  goal: string
): Promise<Row[]> {
  const baseline = process.env['BASELINE']
  const sideOf = (name: string, options: Options) => ({ name, options, rounds: [] as number[][] })
  const ours = Object.entries(variants).map(([name, options]) => sideOf(name, { ...options, release: repoPath('.') }))
  const theirs = baseline === undefined ? undefined : sideOf('BASELINE', { release: baseline })
  const sides = theirs === undefined ? ours : [...ours, theirs]
  // The first start of a build writes its code cache.
  for (const { options } of sides) await startOnce(dir, options)
  for (let round = 0; round < reduced(13); round++) {
    for (const { options, rounds } of sides) rounds.push(await startOnce(dir, options))
  }
  return ours.flatMap(({ name, rounds }) =>
    LABELS.map((label, at): Row => {
      const of = (all: number[][] = []) => median(all.map((values) => values[at]!))
      return { label: `${name}: ${label}`, value: of(rounds), against: ['BASELINE', of(theirs?.rounds)], goal }
    })
  )
}
