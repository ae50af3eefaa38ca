// Compares the startup time and idle memory of a cluster without a bucket with those of another build.

import { setTimeout as sleep } from 'node:timers/promises'

import { median } from '../../../support/numbers.ts'
import { repoPath } from '../../../support/paths.ts'
import { reduced, shortened } from '../peers/kafka/options.ts'
import { cpuSeconds, rssMib } from '../process-usage.ts'
import { withCluster, type Row } from './sides.ts'

const LABELS = [
  'startup without a bucket, ms',
  'CPU time of that startup, s',
  'RSS of an idle broker, MiB',
  'RSS of an idle controller, MiB'
]

function startOnce(release: string): Promise<number[]> {
  return withCluster({ release }, async ({ brokers, controllers, readyMs }) => {
    const nodes = [...brokers, ...controllers]
    const cpu = nodes.reduce((sum, { pid }) => sum + (cpuSeconds(pid) ?? NaN), 0)
    await sleep(shortened(2) * 1_000)
    return [readyMs, cpu, ...nodes.map(({ pid }) => rssMib(pid) ?? NaN)]
  })
}

export async function withoutBucket(baseline: string | undefined): Promise<Row[]> {
  // The first start of a build writes its code cache.
  for (const release of [repoPath('.'), baseline]) if (release !== undefined) await startOnce(release)
  const ours: number[][] = []
  const theirs: number[][] = []
  for (let round = 0; round < reduced(13); round++) {
    ours.push(await startOnce(repoPath('.')))
    theirs.push(baseline === undefined ? [] : await startOnce(baseline))
  }
  return LABELS.map((label, at) => {
    const of = (rounds: number[][]) => median(rounds.map((values) => values[at] ?? NaN))
    return { label, value: of(ours), against: ['BASELINE', of(theirs)], goal: '≤ 1.05' }
  })
}
