// Measures what uploads cost a producer, and how much sooner a new replica is in sync if most records are remote.

import { fileURLToPath } from 'node:url'

import { connect } from '../../../../src/client/index.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { until } from '../../../support/ledger.ts'
import type { Row } from '../comparison.ts'
import type { KafkaClients } from '../peers/kafka/clients.ts'
import { shortened } from '../peers/kafka/options.ts'
import {
  BACKLOG_BYTES,
  bytesUnder,
  createTopic,
  duringLoad,
  fillBacklog,
  MIB,
  RECORDS_OF_1_KIB,
  sampleRate,
  SEGMENT_BYTES,
  topicSettings,
  withBucket,
  withWeir,
  type Side
} from './sides.ts'

const SECONDS = 20
/** The timed period includes one backup round. */
const BACKUP = { 'remote.upload.interval.ms': String(SECONDS * 1_000) }
const LOCAL_SHARE = 0.1

export async function produceWithUploads(clients: KafkaClients): Promise<Row[]> {
  const measure = async (side: Side, bucketDir?: string) => {
    const uploadedMib = () => (bucketDir === undefined ? 0 : bytesUnder(bucketDir, '.part') / MIB)
    // Neither side deletes local segments.
    await createTopic(side, 'hot', { partitions: 6, replicas: 3, localBytes: bucketDir === undefined ? undefined : -1 })
    return duringLoad(side, 'hot', ['producers=1', ...RECORDS_OF_1_KIB], async () => {
      const before = uploadedMib()
      const rate = await sampleRate(side, SECONDS)
      return { rate, uploadRate: (uploadedMib() - before) / shortened(SECONDS) }
    })
  }
  const plain = await withWeir(clients, 3, {}, (side) => measure(side))
  const { rate, uploadRate } = await withBucket('directory', ({ brokerConfig, url }) =>
    withWeir(clients, 3, { ...brokerConfig, ...BACKUP }, (side) => measure(side, fileURLToPath(url)))
  )
  return [
    { label: 'produce with uploads, MiB/s', value: rate, against: ['no bucket', plain.rate], goal: '≥ 0.85' },
    { label: 'uploads meanwhile, MiB/s', value: uploadRate, against: ['produced', rate] }
  ]
}

export async function newReplica(clients: KafkaClients): Promise<Row[]> {
  const measure = (label: string, throttle: Readonly<Record<string, string>>) =>
    withBucket('directory', ({ brokerConfig }) =>
      withWeir(clients, 2, { ...brokerConfig, ...throttle }, async (side, { bootstrap }): Promise<Row> => {
        const weir = await connect({ bootstrap, timeoutMs: 60_000 })
        try {
          // Retention keeps up to one segment more than its limit.
          const value = await secondsToSync(side, weir, Math.round(BACKLOG_BYTES * LOCAL_SHARE - SEGMENT_BYTES / 2))
          return { label, value, against: ['all local', await secondsToSync(side, weir)], goal: '≤ 0.2' }
        } finally {
          await weir.close()
        }
      })
    )
  return [
    await measure('new replica in sync, 90% remote, s', {}),
    await measure('the same without a throttle, s', { 'move.max.bytes.per.second': String(Number.MAX_SAFE_INTEGER) })
  ]
}

async function secondsToSync(side: Side, { admin }: Weir, localBytes?: number): Promise<number> {
  const topic = localBytes === undefined ? 'local' : 'tiered'
  // A backup would upload the local topic while it is being copied.
  const configs = { ...topicSettings(localBytes), 'remote.backup.enable': 'false' }
  await admin.createTopic({ name: topic, assignment: [[1]], configs })
  await fillBacklog(side, topic, (localBytes ?? Infinity) + 2 * SEGMENT_BYTES)
  const startMs = performance.now()
  await admin.movePartitions([{ topic, partition: 0, replicas: [1, 2] }])
  await until(async () => {
    const { isr } = (await admin.describeTopic(topic)).partitions[0]!
    return isr.includes(2) ? undefined : `broker 2 is not in sync for ${topic}`
  }, 120_000)
  return (performance.now() - startMs) / 1_000
}
