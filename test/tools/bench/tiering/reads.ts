// Measures cold reads by one Java consumer from one broker, and their effect on a producer's latency.

import { join } from 'node:path'

import type { Bucket } from '../../../../src/lib/archive/bucket.ts'
import { free } from '../../../../src/lib/base/free.ts'
import { median } from '../../../support/numbers.ts'
import { TcpProxy } from '../../../support/tcp-proxy.ts'
import type { Row } from '../comparison.ts'
import type { KafkaClients } from '../peers/kafka/clients.ts'
import { shortened } from '../peers/kafka/options.ts'
import {
  createTopic,
  DIR,
  duringLoad,
  fillBacklog,
  MIB,
  openBucket,
  sampleRate,
  SEGMENT_BYTES,
  withBucket,
  withKafka,
  withWeir,
  type Side
} from './sides.ts'

const PARTITIONS = 2
const SECONDS = 8
/** A latency is the median of several windows, so that a single stall of the disk does not decide it. */
const WINDOWS = 5
const WINDOW_SECONDS = 3
const ROUND_TRIP_MS = 30
/** The default of the AWS command line. */
const PLAIN_REQUESTS = 10

async function fillColdTopic(side: Side): Promise<void> {
  await createTopic(side, 'cold', { partitions: PARTITIONS, replicas: 1, localBytes: 1 })
  await fillBacklog(side, 'cold', PARTITIONS * SEGMENT_BYTES)
}

function duringReplay<T>(side: Side, use: () => Promise<T>): Promise<T> {
  return duringLoad(side, 'cold', ['consumers=1'], use)
}

/** `producer` has its own JVM, so that the consumer's garbage collections do not count as latency. */
async function measureReplay(side: Side, producer: KafkaClients) {
  const measureWindow = async () => {
    const pace = ['1000', String(shortened(WINDOW_SECONDS)), '1024', join(DIR, 'acknowledged')]
    const { acknowledged, p99, sent } = await producer.client('pace', side.bootstrap, 'live', ...pace)
    if (acknowledged !== sent) throw new Error(`only ${acknowledged} of ${sent} records were acknowledged`)
    return p99!
  }
  const measureP99 = async () => {
    const values: number[] = []
    while (values.length < WINDOWS) values.push(await measureWindow())
    return median(values)
  }
  await createTopic(side, 'live', { partitions: 6, replicas: 1 })
  await Promise.all([fillColdTopic(side), measureP99()])
  const quietP99 = await measureP99()
  return duringReplay(side, async () => ({ quietP99, rate: await sampleRate(side, SECONDS), p99: await measureP99() }))
}

export async function coldReads(clients: KafkaClients): Promise<Row[]> {
  const producer = clients.launchedBy([])
  try {
    const kafka = await withKafka(clients, (side) => measureReplay(side, producer))
    const weir = await withBucket('directory', ({ brokerConfig }) =>
      withWeir(clients, 1, brokerConfig, (side) => measureReplay(side, producer))
    )
    return [
      { label: 'cold read from a directory, MiB/s', value: weir.rate, against: ['Kafka', kafka.rate], goal: '≥ 1' },
      {
        label: 'produce p99 during a cold replay, ms',
        value: weir.p99,
        against: ['no replay', weir.quietP99],
        goal: '≤ 2'
      },
      { label: 'the same on Kafka, ms', value: kafka.p99, against: ['no replay', kafka.quietP99] }
    ]
  } finally {
    producer.close()
  }
}

export function distantReads(clients: KafkaClients): Promise<Row[]> {
  return withBucket('minio', async (server) => {
    const proxy = await TcpProxy.start()
    proxy.target = new URL(server.endpoint).host
    const endpoint = `http://${proxy.address}`
    const bucket = openBucket(server.url, endpoint)
    try {
      const value = await withWeir(
        clients,
        1,
        { ...server.brokerConfig, 'remote.storage.endpoint': endpoint },
        async (side) => {
          await fillColdTopic(side)
          proxy.latencyMs = ROUND_TRIP_MS / 2
          return duringReplay(side, () => sampleRate(side, SECONDS))
        }
      )
      const label = `cold read from MinIO at ${ROUND_TRIP_MS} ms, MiB/s`
      return [
        { label, value, against: ['download, 1 request', await downloadRate(bucket, 1)] },
        {
          label,
          value,
          against: [`download, ${PLAIN_REQUESTS} requests`, await downloadRate(bucket, PLAIN_REQUESTS)],
          goal: '≥ 0.7'
        }
      ]
    } finally {
      bucket.close()
      await proxy.close()
    }
  })
}

/** Downloads whole parts and discards them unverified. Returns MiB/s. */
async function downloadRate(bucket: Bucket, requests: number): Promise<number> {
  const keys: string[] = []
  for await (const page of bucket.list('')) keys.push(...page.filter((key) => key.endsWith('.part')))
  const startMs = performance.now()
  let next = 0
  let total = 0
  const discard = (bytes: Uint8Array) => {
    total += bytes.length
    free(bytes)
  }
  const download = async () => {
    while (performance.now() < startMs + shortened(SECONDS) * 1_000)
      await bucket.get(keys[next++ % keys.length]!, discard)
  }
  await Promise.all(Array.from({ length: requests }, download))
  return total / MIB / ((performance.now() - startMs) / 1_000)
}
