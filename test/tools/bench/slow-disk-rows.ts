// Measures how long a fetch from, or a write to, many uncached partitions delays writes to another topic on a slow disk.
// It needs Linux and a C compiler. BASELINE=dir also measures that built checkout.

import { Kafka, logLevel } from 'kafkajs'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { until } from '../../support/ledger.ts'
import { builtPath, makeTempDir, repoPath } from '../../support/paths.ts'
import { setPriority } from './environment.ts'
import type { Measurement } from './measurement.ts'

const READ_MS = 8
const PARTITIONS = 250
const ROUNDS = 3
const WRITE_MS_MAX = 60_000
const TOPIC = 'cold'
/** By then, a broker has written its buffers, and no longer assumes that the end of a log is cached. */
const IDLE_MS = 2_500

type Load = (cluster: LocalCluster, weir: Weir) => Promise<void>

const LOADS: Readonly<Record<string, Load>> = {
  'fetch (SDK)': readWithSdk,
  'fetch (KafkaJS)': readWithKafkaJs,
  'write (SDK)': writeWithSdk
}

export async function slowDiskRow(): Promise<readonly Measurement[]> {
  const dir = makeTempDir('slow-disk')
  const { env } = process
  try {
    const library = join(dir.path, 'slow-reads.so')
    const source = repoPath('test/tools/bench/slow-reads.c')
    execFileSync('cc', ['-std=c23', '-shared', '-fPIC', `-DREAD_MS=${READ_MS}`, '-o', library, source])
    // With io_uring, reads would bypass the library.
    process.env = { ...env, LD_PRELOAD: library, UV_USE_IO_URING: '0' }
    const results: Measurement[] = []
    for (const [name, load] of Object.entries(LOADS)) {
      results.push({ ...(await measure(name, load, undefined)), aim: { most: 50 } })
      if (env['BASELINE'] !== undefined) results.push(await measure(`${name}, baseline`, load, env['BASELINE']))
    }
    return results
  } finally {
    process.env = env
    dir.remove()
  }
}

async function measure(name: string, load: Load, release: string | undefined): Promise<Measurement> {
  const cluster = await LocalCluster.start({
    controllers: 1,
    brokers: 1,
    port: 'free',
    brokerConfig: { 'log.tail.cache.bytes': '0', 'group.initial.rebalance.delay.ms': '0' },
    ...(release !== undefined && { release })
  })
  let writer: Worker | undefined
  try {
    setPriority([...cluster.controllers, ...cluster.brokers].map(({ pid }) => pid))
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: TOPIC, partitions: PARTITIONS })
    await weir.admin.createTopic({ name: 'other', partitions: 1 })
    const producer = weir.producer({ lingerMs: 0 })
    const value = Buffer.alloc(16 * 1024)
    for (let partition = 0; partition < PARTITIONS; partition++) await producer.send({ topic: TOPIC, partition, value })
    writer = new Worker(builtPath('test/tools/bench/timed-writer/main.ts'), {
      workerData: { bootstrap: cluster.bootstrap, topic: 'other' }
    })
    const time = () => timeWrites(writer!, () => load(cluster, weir))
    // The first run warms up both processes.
    await time()
    const cached = await time()
    const figure = `slowest write during a cold ${name}`
    const slowest: number[] = []
    while (slowest.length < ROUNDS) {
      await sleep(IDLE_MS)
      const evict = 'dd of={} count=0 oflag=nocache conv=notrunc,fdatasync status=none'.split(' ')
      execFileSync('find', [cluster.data, '-type', 'f', '-path', `*/${TOPIC}-*`, '-exec', ...evict, ';'])
      const cold = await time()
      if (cold.loadMs - cached.loadMs < (PARTITIONS * READ_MS) / 8) {
        return { figure, value: undefined, unit: 'ms', note: 'the reads were not delayed; is TMPDIR on a disk?' }
      }
      slowest.push(cold.slowestMs)
    }
    const note = `rounds: ${slowest.map(Math.round).join(', ')}; ${Math.round(cached.slowestMs)} ms if cached`
    return { figure, value: Math.max(...slowest), unit: 'ms', note }
  } finally {
    await writer?.terminate()
    cluster.killAll()
    await cluster.close()
  }
}

async function timeWrites(writer: Worker, load: () => Promise<void>) {
  const takeSlowestMs = async () => {
    writer.postMessage(null)
    const [slowestMs] = (await once(writer, 'message', { signal: AbortSignal.timeout(WRITE_MS_MAX) })) as [number]
    return slowestMs
  }
  await takeSlowestMs()
  const startMs = performance.now()
  await load()
  return { loadMs: performance.now() - startMs, slowestMs: await takeSlowestMs() }
}

async function writeWithSdk(_cluster: LocalCluster, weir: Weir): Promise<void> {
  // With acks=all, the broker could postpone the writes to the segments.
  await using producer = weir.producer({ acks: 1 })
  await Promise.all(
    Array.from({ length: PARTITIONS }, (_, partition) => producer.send({ topic: TOPIC, partition, value: 'x' }))
  )
}

async function readWithSdk(_cluster: LocalCluster, weir: Weir): Promise<void> {
  const seen = new Set<number>()
  for await (const { partition } of weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })) seen.add(partition)
  if (seen.size < PARTITIONS) throw new Error(`read only ${seen.size} of ${PARTITIONS} partitions`)
}

async function readWithKafkaJs(cluster: LocalCluster): Promise<void> {
  const kafka = new Kafka({ brokers: cluster.kafkaBootstrap, logLevel: logLevel.NOTHING })
  const consumer = kafka.consumer({ groupId: 'reader', maxWaitTimeInMs: 50 })
  const seen = new Set<number>()
  try {
    await consumer.connect()
    await consumer.subscribe({ topics: [TOPIC], fromBeginning: true })
    await consumer.run({ autoCommit: false, eachMessage: ({ partition }) => Promise.resolve(void seen.add(partition)) })
    await until(() => (seen.size === PARTITIONS ? undefined : `read only ${seen.size} partitions`), 60_000)
  } finally {
    await consumer.disconnect()
  }
}
