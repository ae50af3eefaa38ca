// The entry point of `make soak`. Progress goes to stderr, and the report goes to stdout.

import { copyFileSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { parseDuration } from '../../../src/cli/parse.ts'
import { connect } from '../../../src/client/index.ts'
import { removeEphemeral } from '../../../src/lib/os/parent-pipe.ts'
import { makeTempDir, repoPath } from '../../support/paths.ts'
import { cpuSeconds } from '../bench/process-usage.ts'
import { DNS_MS } from './conditions.ts'
import { countFailovers, observeNode, sum } from './observations.ts'
import type { ProbeResult } from './probe/main.ts'
import { countsText, reportText } from './report-text.ts'
import { SlowCluster } from './slow-cluster.ts'
import { failuresOf, GROWTH_RUN_MS, RESOURCES, type Sample, type SoakReport } from './verdict.ts'
import { startWorkloads } from './workloads.ts'

/** A prime number of seconds, so that the samples cover all phases of periodic work such as closing idle files. */
const SAMPLE_MS = 23_000
const RETENTION_MS = 120_000
/** The time allowed for the startup and the final checks together. */
const OVERHEAD_MS = 5 * 60_000
const OUTPUT = repoPath('.cache/soak')

const { DNS = `${DNS_MS}ms`, DURATION = '30m', FORMAT } = process.env
// A number without a unit is in seconds, as in `make fuzz`.
const durationMs = parseDuration(/^\d+$/.test(DURATION) ? `${DURATION}s` : DURATION)
const dnsMs = parseDuration(DNS)
if (process.platform !== 'linux') throw new Error('the soak test requires Linux')

const dir = makeTempDir('soak').path
const cluster = new SlowCluster(dir, abort)
let isFinished = false

async function run(): Promise<SoakReport> {
  console.error(`starting 3 controllers and 3 brokers in ${dir}`)
  await cluster.start(dnsMs)
  const { brokers, nodes } = cluster
  const bootstrap = brokers.map(({ grpc }) => grpc)
  const weir = await connect({ bootstrap })
  const baseline = await countFailovers(cluster, weir)
  for (const node of nodes) await cluster.measure(node)
  const finishWorkloads = await startWorkloads({
    weir,
    bootstrap,
    kafkaBootstrap: brokers.map(({ kafka }) => kafka),
    retentionMs: Math.min(RETENTION_MS, Math.ceil(durationMs / 2))
  })
  const usedCpuMs = () => 1000 * sum([process.pid, ...cluster.pids].map((pid) => cpuSeconds(pid) ?? 0))
  const startMs = performance.now()
  const startCpuMs = usedCpuMs()
  const elapsedMs = () => Math.round(performance.now() - startMs)
  const samples = nodes.map((): (Sample & ProbeResult)[] => [])
  do {
    await sleep(Math.min(SAMPLE_MS - (elapsedMs() % SAMPLE_MS), durationMs - elapsedMs()))
    const atMs = elapsedMs()
    for (const [index, node] of nodes.entries()) samples[index]!.push({ atMs, ...(await cluster.measure(node)) })
    const highest = ([...RESOURCES, 'gcMs', 'longestStallMs'] as const).map(
      (name) => `${name} ${Math.max(...samples.map((all) => all.at(-1)![name])).toFixed(0)}`
    )
    const failovers = countsText(await countFailovers(cluster, weir, baseline))
    const cores = ((usedCpuMs() - startCpuMs) / elapsedMs()).toFixed(2)
    console.error(`${Math.round(atMs / 1000)} s: ${failovers}; highest ${highest.join(', ')}; ${cores} cores`)
  } while (elapsedMs() < durationMs)
  return {
    durationMs,
    dnsMs,
    workloads: await finishWorkloads(),
    failovers: await countFailovers(cluster, weir, baseline),
    nodes: await Promise.all(nodes.map((node, index) => observeNode(cluster, node, samples[index]!)))
  }
}

function finish(failures: readonly string[], report?: SoakReport): void {
  if (isFinished) return
  isFinished = true
  cluster.kill()
  const passed = failures.length === 0
  const growthChecked = report !== undefined && durationMs >= GROWTH_RUN_MS
  const json = JSON.stringify({ passed, growthChecked, failures, ...report })
  rmSync(OUTPUT, { recursive: true, force: true })
  mkdirSync(OUTPUT, { recursive: true })
  writeFileSync(join(OUTPUT, 'report.json'), json)
  for (const node of cluster.nodes) {
    if (existsSync(node.logFile)) copyFileSync(node.logFile, join(OUTPUT, `${basename(node.dir)}.log`))
  }
  const lines = [
    ...(report === undefined ? [] : [reportText(report), '']),
    ...failures.map((failure) => `FAILED ${failure}`),
    `The soak test ${passed ? 'passed' : 'failed'}. The report and the logs are in ${OUTPUT}.`
  ]
  process.stdout.write(`${FORMAT === 'json' ? json : lines.join('\n')}\n`, () => process.exit(passed ? 0 : 1))
}

function abort(error: Error): void {
  finish([error.stack ?? error.message])
}

process.on('uncaughtException', abort).on('exit', () => {
  cluster.kill()
  removeEphemeral(dir)
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => finish([`interrupted by ${signal}`]))
setTimeout(() => finish([`the run exceeded its duration by ${OVERHEAD_MS} ms`]), durationMs + OVERHEAD_MS)
await run().then((report) => finish(failuresOf(report), report), abort)
