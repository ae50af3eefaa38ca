// Measures how long a fetch of many uncached partitions delays writes to another topic on a slow disk. It needs Linux and
// a C compiler. BASELINE=dir also measures that built checkout.

import { Kafka, logLevel } from 'kafkajs'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { until } from '../../support/ledger.ts'
import { makeTempDir, repoPath } from '../../support/paths.ts'
import type { Measurement } from './measurement.ts'

const READ_MS = 8
const PARTITIONS = 250
const TOPIC = 'cold'

type Reader = (cluster: LocalCluster, weir: Weir) => Promise<void>

export async function slowDiskRow(): Promise<readonly Measurement[]> {
  const dir = makeTempDir('slow-disk')
  const { env } = process
  try {
    const library = join(dir.path, 'slow-reads.so')
    const source = repoPath('test/tools/bench/slow-reads.c')
    execFileSync('cc', ['-shared', '-fPIC', `-DREAD_MS=${READ_MS}`, '-o', library, source])
    // With io_uring, reads would bypass the library.
    process.env = { ...env, LD_PRELOAD: library, UV_USE_IO_URING: '0' }
    const results: Measurement[] = []
    for (const [client, read] of Object.entries({ SDK: readWithSdk, KafkaJS: readWithKafkaJs })) {
      results.push({ ...(await measure(client, read, undefined)), aim: { most: 50 } })
      if (env['BASELINE'] !== undefined) results.push(await measure(`${client}, baseline`, read, env['BASELINE']))
    }
    return results
  } finally {
    process.env = env
    dir.remove()
  }
}

async function measure(name: string, read: Reader, release: string | undefined): Promise<Measurement> {
  const cluster = await LocalCluster.start({
    controllers: 1,
    brokers: 1,
    port: 'free',
    brokerConfig: { 'log.tail.cache.bytes': '0', 'group.initial.rebalance.delay.ms': '0' },
    ...(release !== undefined && { release })
  })
  try {
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: TOPIC, partitions: PARTITIONS })
    await weir.admin.createTopic({ name: 'other', partitions: 1 })
    const producer = weir.producer({ lingerMs: 0 })
    const value = Buffer.alloc(16 * 1024)
    for (let partition = 0; partition < PARTITIONS; partition++) await producer.send({ topic: TOPIC, partition, value })
    const time = () => timeWrites(() => producer.send({ topic: 'other', value: 'x' }), read(cluster, weir))
    // The first read warms up both processes.
    await time()
    const cached = await time()
    const evict = 'dd of={} count=0 oflag=nocache conv=notrunc,fdatasync status=none'.split(' ')
    execFileSync('find', [cluster.data, '-type', 'f', '-path', `*/${TOPIC}-*`, '-exec', ...evict, ';'])
    const cold = await time()
    const figure = `slowest write during a cold fetch (${name})`
    if (cold.readMs - cached.readMs < (PARTITIONS * READ_MS) / 8) {
      return { figure, value: undefined, unit: 'ms', note: 'the reads were not delayed; is TMPDIR on a disk?' }
    }
    const note = `${Math.round(cached.slowestMs)} ms if cached; the cold fetch took ${Math.round(cold.readMs)} ms`
    return { figure, value: cold.slowestMs, unit: 'ms', note }
  } finally {
    cluster.killAll()
    await cluster.close()
  }
}

/** Writes one record at a time until `reading` has settled. */
async function timeWrites(write: () => Promise<unknown>, reading: Promise<void>) {
  const startMs = performance.now()
  const times = { readMs: -1, slowestMs: 0 }
  const writeAll = async () => {
    while (times.readMs < 0) {
      const sentMs = performance.now()
      await write()
      times.slowestMs = Math.max(times.slowestMs, performance.now() - sentMs)
    }
  }
  await Promise.all([writeAll(), reading.finally(() => (times.readMs = performance.now() - startMs))])
  return times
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
