// Measures the startup time of `weir up` and of an in-process cluster, and the resource use of idle nodes.

import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

import { connect } from '../../../src/client/index.ts'
import { EXIT } from '../../../src/lib/os/process.ts'
import { startCluster } from '../../../src/testing/cluster.ts'
import { median } from '../../support/numbers.ts'
import { builtPath } from '../../support/paths.ts'
import type { Measurement } from './measurement.ts'
import { idleCpuPercent, rssMib } from './process-usage.ts'
import { pidsOf, type Harness } from './harness.ts'

const START_RUNS = 3
const PORT_TRIES = 5
const IDLE_MS = 10_000
const IN_PROCESS_RUNS = 5

/** Measures `weir up --ephemeral` from exec until the first record is acknowledged. */
export async function startRow({ options }: Harness): Promise<Measurement[]> {
  const ready: number[] = []
  const first: number[] = []
  const stopped: number[] = []
  const secure: number[] = []
  for (let run = 0; run < START_RUNS; run++) {
    const took = await startOnce()
    ready.push(took.readyMs)
    first.push(took.firstMs)
    stopped.push(took.stoppedMs)
    secure.push((await startSecurely()) - took.readyMs)
    options.report(
      `start ${run + 1}: ready ${Math.round(took.readyMs)} ms, first record ${Math.round(took.firstMs)} ms, ` +
        `--secure ${Math.round(secure.at(-1)!)} ms later`
    )
  }
  return [
    { figure: 'broker: exec to all modules loaded', value: loadMs(), unit: 'ms', aim: { most: 350 } },
    { figure: 'weir up: exec to ready', value: median(ready), unit: 'ms', aim: { most: 3_000 } },
    {
      figure: 'exec to first record acknowledged',
      value: median(first),
      unit: 'ms',
      aim: { most: 3_500 }
    },
    { figure: 'weir up --secure: additional startup time', value: median(secure), unit: 'ms', aim: { most: 1_000 } },
    { figure: 'SIGTERM to all nodes drained and exited', value: median(stopped), unit: 'ms' }
  ]
}

/**
 * Measures module loading by starting a broker without arguments, which loads everything and exits with a usage error.
 */
function loadMs(): number {
  return median(
    Array.from({ length: START_RUNS }, () => {
      const beganMs = performance.now()
      const { status } = spawnSync(process.execPath, [builtPath('broker/main.ts')], { timeout: 10_000 })
      if (status !== EXIT.usage) throw new Error(`a broker without arguments exited with ${status}`)
      return performance.now() - beganMs
    })
  )
}

interface Started {
  readonly child: ChildProcess
  readonly readyMs: number
  readonly bootstrap: readonly string[]
}

async function startOnce(): Promise<{
  readonly readyMs: number
  readonly firstMs: number
  readonly stoppedMs: number
}> {
  const beganMs = performance.now()
  const { child, readyMs, bootstrap } = await up()
  const exited = once(child, 'exit')
  try {
    // Exclude the time spent on attempts whose ports were in use.
    const lostMs = performance.now() - beganMs - readyMs
    const weir = await connect({ bootstrap })
    await weir.admin.createTopic({ name: 'first', partitions: 1, replicationFactor: 3 })
    await weir.producer({ lingerMs: 0 }).send({ topic: 'first', value: 'x' })
    const firstMs = performance.now() - beganMs - lostMs
    await weir.close()
    const endMs = performance.now()
    child.kill('SIGTERM')
    await exited
    return { readyMs, firstMs, stoppedMs: performance.now() - endMs }
  } finally {
    child.kill('SIGTERM')
    await exited
  }
}

/** Returns the time in ms until `weir up --secure` is ready. */
async function startSecurely(): Promise<number> {
  const { child, readyMs } = await up('--secure')
  const exited = once(child, 'exit')
  child.kill('SIGTERM')
  await exited
  return readyMs
}

async function up(...options: readonly string[]): Promise<Started> {
  for (let attempt = 1; ; attempt++) {
    const port = 20_000 + Math.floor(Math.random() * 100) * 100
    const beganMs = performance.now()
    const child = spawn(
      process.execPath,
      [builtPath('src/cli/main.ts'), 'up', '--ephemeral', ...options, '--port', String(port), '--format', 'json'],
      { stdio: ['ignore', 'pipe', 'ignore'] }
    )
    const line = await Promise.race([once(child.stdout, 'data'), once(child, 'exit').then(() => undefined)])
    if (line !== undefined) {
      const { brokers } = JSON.parse(String(line[0])) as { readonly brokers: readonly { readonly grpc: string }[] }
      return { child, readyMs: performance.now() - beganMs, bootstrap: brokers.map(({ grpc }) => grpc) }
    }
    if (attempt === PORT_TRIES) throw new Error(`\`weir up\` exited ${PORT_TRIES} times before it was ready`)
  }
}

/** Measures the CPU and memory use of an idle cluster over ten seconds. */
export async function idleRow(harness: Harness): Promise<Measurement[]> {
  const cluster = await harness.cluster()
  await sleep(IDLE_MS / 2)
  const cpuPercent = await idleCpuPercent(pidsOf(cluster), IDLE_MS)
  const most = (nodes: readonly { readonly pid: number }[]) => Math.max(...nodes.map(({ pid }) => rssMib(pid) ?? NaN))
  return [
    {
      figure: 'RSS of an idle broker (largest)',
      key: 'broker',
      value: most(cluster.brokers),
      unit: 'MiB',
      aim: { most: 120 }
    },
    {
      figure: 'RSS of an idle controller (largest)',
      key: 'controller',
      value: most(cluster.controllers),
      unit: 'MiB',
      aim: { most: 120 }
    },
    {
      figure: 'CPU of six idle processes',
      value: cpuPercent,
      unit: '% of a core',
      aim: { most: 13.6 }
    }
  ]
}

/** Measures `startCluster`, the in-process cluster that users start in their own tests. */
export async function inProcessRow(): Promise<Measurement[]> {
  const ready: number[] = []
  const stopped: number[] = []
  for (let run = 0; run < IN_PROCESS_RUNS; run++) {
    const beganMs = performance.now()
    const cluster = await startCluster({ controllers: 3, brokers: 3 })
    ready.push(performance.now() - beganMs)
    const endMs = performance.now()
    await cluster.close()
    stopped.push(performance.now() - endMs)
  }
  return [
    {
      figure: 'startCluster: 3 + 3 nodes in one process, ready',
      value: median(ready),
      unit: 'ms',
      aim: { most: 1_000 }
    },
    { figure: 'close: all resources released', value: median(stopped), unit: 'ms', aim: { most: 300 } }
  ]
}
