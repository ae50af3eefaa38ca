// The measurements of `make bench-mirror`.

import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

import { percentile } from '../../../../src/lib/base/percentile.ts'
import { listOffsets, produce } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { BulkAdmin, numbered } from '../../../support/admin-requests.ts'
import { KafkaClient } from '../../../support/kafka-client.ts'
import { within } from '../../../system/interop/within.ts'
import { pidsOf } from '../harness.ts'
import { reduced, shortened } from '../peers/kafka/options.ts'
import { cpuSeconds } from '../process-usage.ts'
import { startMirror, type Copier, type MirrorBench } from './copiers.ts'

export const PARTITIONS = 12
const TIMEOUT_MS = 180_000
const LIVE_RATE = 5_000

/** The first quarter is left out, because it includes the startup and warm-up of the copier. */
export async function measureBacklog(
  { cluster, weir: { admin } }: MirrorBench,
  copier: Copier,
  topic: string,
  records: number
) {
  const pids = [...pidsOf(cluster), ...copier.pids]
  const reach = async (wanted: number) => {
    let copied = 0
    await within(TIMEOUT_MS, async () => {
      await sleep(30)
      const ends = await admin.offsets(topic, 'end').catch(() => [])
      copied = ends.reduce((sum, { offset }) => sum + offset, 0)
      return copied >= wanted ? undefined : `${copied} of ${records} records of ${topic} are copied`
    })
    return { copied, seconds: performance.now() / 1000, cpu: pids.reduce((sum, pid) => sum + cpuSeconds(pid)!, 0) }
  }
  const from = await reach(records / 4)
  const to = await reach(records)
  const count = to.copied - from.copied
  return { rate: count / (to.seconds - from.seconds), cpuPerMillion: ((to.cpu - from.cpu) / count) * 1e6 }
}

/** Returns the p99 of the time from a send to the source until a consumer of the copy has the record. */
export async function measureLag({ clients, source, weir }: MirrorBench, topic: string): Promise<number> {
  const consumer = weir.consumer({ topics: [topic], from: 'start' })
  const lags: number[] = []
  let expected = Infinity
  const write = async () => {
    await clients.client('keyed', source, topic, '1', String(LIVE_RATE), String(shortened(12)))
    expected = await countRecords(source, topic)
  }
  const read = async () => {
    for (const deadlineMs = performance.now() + TIMEOUT_MS; lags.length < expected;) {
      if (performance.now() > deadlineMs) throw new Error(`only ${lags.length} of ${expected} live records arrived`)
      for (const { timestamp } of await consumer.poll(100)) lags.push(Date.now() - timestamp)
    }
  }
  await Promise.all([write(), read()])
  await consumer.close()
  // The clients connect during the first second.
  return percentile(Float64Array.from(lags.slice(LIVE_RATE)).sort(), 0.99)
}

async function countRecords(source: string, name: string): Promise<number> {
  const client = await KafkaClient.connect(source)
  const partitions = Array.from({ length: PARTITIONS }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1 }))
  const { topics } = await client.send(listOffsets, 5, { replicaId: -1, topics: [{ name, partitions }] })
  client.close()
  return topics[0]!.partitions.reduce((sum, { offset }) => sum + offset, 0)
}

/** Copies 3,000 topics of 256 KiB each, and then promotes a third of them. */
export async function measureManyTopics(bench: MirrorBench) {
  const { admin } = bench.weir
  const names = numbered('many', reduced(3_000))
  await fillTopics(bench.source, names)
  const startMs = performance.now()
  await startMirror(bench, ['many-*'])
  const { caughtUp, topics } = await admin.waitForMirror('bench', { timeoutMs: TIMEOUT_MS })
  if (!caughtUp || topics.length !== names.length) throw new Error(`the mirror has not copied ${names.length} topics`)
  const copiedMs = performance.now()
  const promotion = await admin.promoteMirror('bench', { topics: names.slice(0, names.length / 3), waitMs: TIMEOUT_MS })
  const promotedMs = performance.now()
  const peakKib = ({ pid }: { pid: number }) =>
    Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1])
  return {
    topics: names.length,
    promoted: promotion.topics.length,
    copySeconds: (copiedMs - startMs) / 1000,
    promoteSeconds: (promotedMs - copiedMs) / 1000,
    peakMib: Math.max(...bench.cluster.brokers.map(peakKib)) / 1024
  }
}

async function fillTopics(source: string, names: readonly string[]): Promise<void> {
  const client = await KafkaClient.connect(source)
  await new BulkAdmin(client).create(names)
  const record = { key: null, value: randomBytes(1024), headers: [], timestamp: Date.now() }
  const partitionData = [{ index: 0, records: buildBatch(Array.from({ length: 256 }, () => record)) }]
  const left = new Set(names)
  await within(TIMEOUT_MS, async () => {
    const topicData = [...left].slice(0, 50).map((name) => ({ name, partitionData }))
    const { responses } = await client.send(produce, 9, { acks: -1, timeoutMs: TIMEOUT_MS, topicData })
    const written = responses.filter(({ partitionResponses }) => partitionResponses[0]!.errorCode === 0)
    for (const { name } of written) left.delete(name)
    if (written.length === 0) await sleep(1_000)
    return left.size === 0 ? undefined : `${left.size} source topics reject writes`
  })
  client.close()
}
