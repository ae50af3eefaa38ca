// Measures the expansion of a cluster from 3 to 5 brokers under a steady keyed load, and the planner on a large cluster.

import { sleep } from '../../../src/lib/base/async.ts'
import { Latencies } from '../../../src/cli/bench/latencies.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Admin, Weir } from '../../../src/client/types.ts'
import { removeBrokers, restart } from '../../../src/drill/scale-out.ts'
import { systemClock, systemTimers } from '../../../src/lib/os/system.ts'
import { deviation, MIB, range, shortfall, sum } from '../../unit/controller/planner/clusters.ts'
import { setPriority } from './environment.ts'
import { pidsOf } from './harness.ts'
import type { Measurement } from './measurement.ts'
import { measurePlans } from './plan-rows.ts'
import { otherLoad } from './process-usage.ts'

const TOPIC = 'balance'
const PARTITIONS = 30
const KEYS = 1_000
const PRELOAD_RECORDS = 16_000
const PRELOAD_RECORD_BYTES = 10_000
const RECORDS_PER_SECOND = 500
const RECORD_BYTES = 100
const THROTTLE = 6 * MIB
const WARM_UP_MS = 5_000
const BASELINE_MS = 15_000
const MOVE_MS_MAX = 60_000
const SAMPLE_MS = 250
const timers = systemTimers()

export async function balanceRow(): Promise<Measurement[]> {
  const cluster = await LocalCluster.start({
    controllers: 3,
    brokers: 5,
    port: 'free',
    logLevel: 'warn',
    brokerConfig: { 'move.max.bytes.per.second': String(THROTTLE) }
  })
  let expansion: Measurement[]
  try {
    await using weir = await connect({ bootstrap: cluster.bootstrap.slice(0, 3) })
    const spare = cluster.brokers.slice(3)
    await removeBrokers({ weir, clock: systemClock(), timers }, spare)
    await preload(weir)
    await restart(spare)
    setPriority(pidsOf(cluster))
    expansion = await measureExpansion(weir, [process.pid, ...pidsOf(cluster)])
  } finally {
    cluster.killAll()
    await cluster.close()
  }
  return [...expansion, ...(await measurePlans())]
}

async function preload(weir: Weir): Promise<void> {
  const configs = { 'min.insync.replicas': '2' }
  await weir.admin.createTopic({ name: TOPIC, partitions: PARTITIONS, replicationFactor: 3, configs })
  const producer = weir.producer()
  const value = new Uint8Array(PRELOAD_RECORD_BYTES)
  for (let sent = 0; sent < PRELOAD_RECORDS; sent += KEYS) {
    await Promise.all(
      Array.from({ length: KEYS }, (_, key) => producer.send({ topic: TOPIC, key: `key-${key}`, value }))
    )
  }
  await producer.close()
}

/** Sends records at a fixed rate. A latency counts from the time at which its record was due. */
function startLoad(weir: Weir) {
  const producer = weir.producer({ acks: 'all', lingerMs: 1 })
  const value = new Uint8Array(RECORD_BYTES)
  const startMs = performance.now()
  let latencies = new Latencies()
  let sent = 0
  let failure: Error | undefined
  const timer = setInterval(() => {
    for (let dueMs; (dueMs = startMs + (sent * 1000) / RECORDS_PER_SECOND) <= performance.now(); sent++) {
      const into = latencies
      const fromMs = dueMs
      producer.send({ topic: TOPIC, key: `key-${sent % KEYS}`, value }).then(
        () => into.add(performance.now() - fromMs),
        (error: Error) => (failure ??= error)
      )
    }
  }, 1)
  return {
    nextPhase: () => (latencies = new Latencies()),
    stop: async () => {
      clearInterval(timer)
      await producer.close()
      if (failure !== undefined) throw failure
    }
  }
}

async function measureExpansion(weir: Weir, pids: readonly number[]): Promise<Measurement[]> {
  const { admin } = weir
  const logDirs = () => Promise.all([1, 2, 3, 4, 5].map(async (id) => (await admin.describeLogDir(id)).replicas))
  const bytesOf = (replicas: readonly { readonly sizeBytes: number }[]) => sum(replicas.map((one) => one.sizeBytes))
  const load = startLoad(weir)
  const others = otherLoad(pids)
  let measured
  try {
    await sleep(timers, WARM_UP_MS)
    const baseline = load.nextPhase()
    await sleep(timers, BASELINE_MS)
    const before = await logDirs()
    const moving = load.nextPhase()
    const startMs = performance.now()
    const plan = await admin.executeBalance()
    const rate = await watchMoves(admin, 4)
    measured = { baseline, before, moving, plan, rate, seconds: (performance.now() - startMs) / 1000 }
  } finally {
    await load.stop()
  }
  const { baseline, before, moving, plan, rate, seconds } = measured
  await sleep(timers, SAMPLE_MS)
  const after = await logDirs()
  // Every partition is on broker 1 at first. Its size at that time is comparable with the minimum.
  const sizes = new Map(before[0]!.map(({ partition, sizeBytes }) => [partition, sizeBytes]))
  const added = after.flatMap((replicas, at) =>
    replicas.filter(({ partition }) => !before[at]!.some((one) => one.partition === partition))
  )
  const movedBytes = sum(added.map(({ partition }) => sizes.get(partition)!))
  const p99Before = baseline.percentiles().p99
  const p99During = moving.percentiles().p99
  return [
    {
      figure: '3 -> 5 brokers: replicas, most minus fewest',
      value: range(after.map(({ length }) => length)),
      unit: 'replicas',
      aim: { most: 1 }
    },
    {
      figure: '  bytes, largest difference from even',
      value: 100 * deviation(after.map(bytesOf)),
      unit: '%',
      aim: { most: 10 }
    },
    {
      figure: '  bytes moved / minimum',
      value: movedBytes / shortfall(before.map(bytesOf)),
      unit: '×',
      aim: { most: 1.2 },
      note: `${Math.round(movedBytes / MIB)} MiB moved`
    },
    {
      figure: '  measured rate, difference from the throttle',
      value: 100 * Math.abs(rate / THROTTLE - 1),
      unit: '%',
      aim: { most: 15 },
      note: `rate / throttle = ${(rate / THROTTLE).toFixed(2)} at ${THROTTLE / MIB} MiB/s`
    },
    {
      figure: '  producer p99, during / before',
      value: p99During / p99Before,
      unit: '×',
      aim: { most: 2 },
      otherLoad: others(),
      note: `${p99During} ms during, ${p99Before} ms before`
    },
    { figure: '  duration', value: seconds, unit: 's', note: `estimated ${(plan.durationMs / 1000).toFixed(1)} s` }
  ]
}

/** Waits for all moves, and returns the rate at which a new broker's logs grew from 10% to 90% of their final size. */
async function watchMoves(admin: Admin, brokerId: number): Promise<number> {
  const samples: { readonly atMs: number; readonly bytes: number }[] = []
  const deadlineMs = performance.now() + MOVE_MS_MAX
  while ((await admin.listMoves()).length > 0) {
    if (performance.now() > deadlineMs) throw new Error(`the moves did not finish within ${MOVE_MS_MAX} ms`)
    await sleep(timers, SAMPLE_MS)
    const { replicas } = await admin.describeLogDir(brokerId)
    samples.push({ atMs: performance.now(), bytes: sum(replicas.map(({ sizeBytes }) => sizeBytes)) })
  }
  const at = (share: number) => samples.find(({ bytes }) => bytes >= share * samples.at(-1)!.bytes)!
  return (1000 * (at(0.9).bytes - at(0.1).bytes)) / (at(0.9).atMs - at(0.1).atMs)
}
