// Measures scalability: up to 100,000 partitions on one broker, and random reads in a log of up to 40 GB.

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { seededRandom } from '../../../src/lib/base/seeded-random.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { fetch } from '../../../src/lib/kafka/messages/record-messages.ts'
import { nodeDisk } from '../../../src/lib/os/node-disk.ts'
import { IDLE_SUMMARIES_FILE } from '../../../src/lib/storage/file-names.ts'
import { decodeIdleSummaries, type IdleSummary } from '../../../src/lib/storage/idle-summaries.ts'
import { CONFIG, createDataDirFixture } from '../../unit/broker/log/log-fixture.ts'
import { batch } from '../../unit/broker/log/samples.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { median } from '../../support/numbers.ts'
import type { Measurement } from './measurement.ts'
import { dropPageCache } from './load-rows.ts'
import { reduced } from './peers/kafka/options.ts'
import { idleCpuPercent, rssMib } from './process-usage.ts'
import { pidsOf, startAll, stopAll, type Harness } from './harness.ts'

const PARTITIONS = [10_000, 30_000, 100_000]
const TOPIC_PARTITIONS = reduced(2_000)
const TIMEOUT_MS = 300_000
/** The time allowed for background writes to finish. It is longer than the checkpoint interval. */
const REST_MS = reduced(12_000)
const IDLE_MS = 15_000
const JOURNAL_START_MS = 2_000
const SUMMARY_POLL_MS = 5_000
const SETTLE_MS_MAX = 300_000
const GIGABYTES = [1, 10, 40]
/**
 * The record size. It is large enough that each record gets its own batch and index entry, and is close to the default
 * batch size of a Kafka client.
 */
const RECORD_BYTES = 16_000
const APPENDS_AT_ONCE = 2_500
const READS = 2_000

export async function onOneBroker(
  measure: (cluster: LocalCluster, weir: Weir) => Promise<Measurement[]>
): Promise<Measurement[]> {
  const cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free' })
  const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: TIMEOUT_MS })
  try {
    return await measure(cluster, weir)
  } finally {
    await weir.close()
    cluster.killAll()
    await cluster.close()
  }
}

async function seconds(act: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now()
  await act()
  return (performance.now() - beganMs) / 1000
}

/** Waits until the broker's idle summaries cover the records of `count` logs. */
async function untilSummarized({ brokers }: LocalCluster, count: number): Promise<void> {
  const path = join(brokers[0]!.dir, IDLE_SUMMARIES_FILE)
  const deadlineMs = performance.now() + SETTLE_MS_MAX
  for (;;) {
    const summaries = existsSync(path) ? decodeIdleSummaries(readFileSync(path)) : new Map<string, IdleSummary>()
    if (typeof summaries === 'string') throw new Error(`${path}: ${summaries}`)
    const covered = [...summaries.values()].filter(({ summary }) => summary.segments.at(-1)!.nextOffset > 0).length
    if (covered >= count) return
    if (performance.now() > deadlineMs) {
      throw new Error(`${path} covers ${covered} of ${count} logs after ${SETTLE_MS_MAX} ms`)
    }
    await sleep(SUMMARY_POLL_MS)
  }
}

/**
 * Measures creation time, restart time, idle CPU and memory as the number of partitions grows. Each partition holds one
 * record.
 */
export function growthRow({ options }: Harness): Promise<Measurement[]> {
  return onOneBroker(async (cluster, weir) => {
    const lines: Measurement[] = []
    const topics: string[] = []
    const producer = weir.producer({ deliveryTimeoutMs: TIMEOUT_MS })
    const restart = async (signal: 'SIGTERM' | 'SIGKILL') => {
      await stopAll(cluster, signal)
      return seconds(async () => {
        await startAll(cluster)
        for (const topic of topics) await weir.admin.offsets(topic, 'end', [TOPIC_PARTITIONS - 1])
      })
    }
    let created = 0
    for (const count of PARTITIONS) {
      const added = Array.from({ length: reduced(count) / TOPIC_PARTITIONS }, (_, at) => `many-${at}`).slice(
        topics.length
      )
      // Create all topics before producing any records. Otherwise, the measured creation time would include the time
      // that the broker spends writing checkpoints for those records.
      created += await seconds(async () => {
        for (const topic of added) {
          await weir.admin.createTopic({ name: topic, partitions: TOPIC_PARTITIONS, replicationFactor: 1 })
          await weir.admin.offsets(topic, 'end', [TOPIC_PARTITIONS - 1])
          topics.push(topic)
          options.report(`${topics.length * TOPIC_PARTITIONS} partitions`)
        }
      })
      // The first write starts the journal. Until then, writes preallocate space, and such a log gets no summary.
      await producer.send({ topic: added[0]!, partition: 0, value: 'x' })
      await sleep(JOURNAL_START_MS)
      for (const topic of added) {
        await Promise.all(
          Array.from({ length: TOPIC_PARTITIONS }, (_, partition) => producer.send({ topic, partition, value: 'x' }))
        )
      }
      await untilSummarized(cluster, topics.length * TOPIC_PARTITIONS - 1)
      const rested = await restart('SIGKILL')
      await sleep(REST_MS)
      lines.push(
        {
          figure: `${count.toLocaleString('en-US')} partitions on one broker: created`,
          key: `create ${count}`,
          value: created,
          unit: 's'
        },
        { figure: '  restart after a clean stop', key: `restart ${count}`, value: await restart('SIGTERM'), unit: 's' },
        { figure: '  restart after SIGKILL', key: `recover ${count}`, value: await restart('SIGKILL'), unit: 's' },
        { figure: '  restart after writes, a rest and SIGKILL', key: `rested ${count}`, value: rested, unit: 's' }
      )
      await sleep(REST_MS)
      lines.push(
        {
          figure: '  idle CPU, including the scrub',
          key: `cpu ${count}`,
          value: await idleCpuPercent(pidsOf(cluster), reduced(IDLE_MS)),
          unit: '% of a core'
        },
        { figure: '  RSS of the broker', key: `rss ${count}`, value: rssMib(cluster.brokers[0]!.pid), unit: 'MiB' }
      )
    }
    return lines
  })
}

export function largeLogRow({ options }: Harness): Promise<Measurement[]> {
  return onOneBroker(async (cluster, weir) => {
    const topic = 'large'
    await weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1 })
    const lines: Measurement[] = []
    for (const gigabytes of GIGABYTES) {
      const records = (gigabytes * 1e9) / RECORD_BYTES
      await fillStopped(cluster, weir, { topic, records }, options.report)
      const read = () => randomReadMs(cluster.kafkaBootstrap[0]!, topic, records)
      await read()
      lines.push(
        { figure: `random reads in ${gigabytes} GB, from the page cache, p50`, value: await read(), unit: 'ms' },
        {
          figure: '  from the disk, p50',
          value: dropPageCache(cluster, topic) ? await read() : undefined,
          unit: 'ms'
        },
        { figure: '  RSS of the broker', value: rssMib(cluster.brokers[0]!.pid), unit: 'MiB' }
      )
    }
    return lines
  })
}

/** Stops the broker and appends to its log directly with the broker's log code, which is much faster than producing. */
async function fillStopped(
  cluster: LocalCluster,
  { admin }: Weir,
  { records, topic }: { readonly topic: string; readonly records: number },
  report: (text: string) => void
): Promise<void> {
  const { clusterId } = await admin.describeCluster()
  const { partitions, topicId } = await admin.describeTopic(topic)
  await stopAll(cluster, 'SIGTERM')
  const logs = await createDataDirFixture().open({
    disk: nodeDisk(),
    dir: cluster.brokers[0]!.dir,
    clusterId,
    tailCacheBytes: 0
  })
  const log = await logs.open({ topic, topicId, partition: 0, config: { ...CONFIG, segmentBytes: 2 ** 30 } })
  const bytes = batch(0, { valueBytes: RECORD_BYTES, timestamp: Date.now() })
  while (log.logEndOffset < records) {
    const appended = log.append(bytes, partitions[0]!.leaderEpoch)
    if (!appended.ok) throw new Error(appended.fault.message)
    if (log.logEndOffset % APPENDS_AT_ONCE === 0) await log.flusher.flushNow()
    if ((log.logEndOffset * RECORD_BYTES) % 1e9 === 0) report(`${(log.logEndOffset * RECORD_BYTES) / 1e9} GB`)
  }
  await logs.close(logs.previousBrokerEpoch)
  await startAll(cluster)
  await admin.offsets(topic, 'end')
}

/** Returns the median latency of fetching one batch at a random offset. Every call uses the same offsets. */
async function randomReadMs(address: string, topic: string, records: number): Promise<number> {
  const client = await KafkaClient.connect(address)
  const random = seededRandom(records)
  const took: number[] = []
  while (took.length < READS) {
    const fetchOffset = random.below(records)
    took.push(
      1000 *
        (await seconds(async () => {
          const { responses } = await client.send(fetch, 11, {
            maxWaitMs: 0,
            minBytes: 0,
            maxBytes: 1,
            topics: [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }] }]
          })
          if ((responses[0]?.partitions[0]?.records?.length ?? 0) < RECORD_BYTES)
            throw new Error(`no record at offset ${fetchOffset}`)
        }))
    )
  }
  client.close()
  return median(took)
}
