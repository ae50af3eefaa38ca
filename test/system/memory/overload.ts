// Overloads one broker process with idle connections, stalled consumers and large requests at the same time, while a
// healthy client produces and consumes.

import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

import { LocalCluster, type LocalNode } from '../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../src/client/index.ts'
import { readResponse, writeRequest } from '../../../src/lib/kafka/api.ts'
import { apiVersions } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch as fetchApi, produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { frameKind } from '../../../src/lib/rpc/direct-frames.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { batch } from '../../unit/broker/log/samples.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { framed, nextFrame, RawClients } from './raw-clients.ts'

export interface Overload {
  readonly budgetMib: number
  readonly rssMibMax: number
  /** The number of idle Kafka connections. */
  readonly connections: number
  /** Of every ten, one uses HTTP/2, one a direct connection, and the others the Kafka protocol. */
  readonly stalledConsumers: number
  readonly largeRequests: number
  readonly requestMb: number
}

/** What was measured, and whether it meets the requirement. */
export type Finding = readonly [text: string, holds: boolean]

const MIB = 1024 * 1024
const TOPIC = 'history'
const HISTORY_PARTITIONS = 16
const HOLD_MS = 5_000
const DEADLINE_MS = 120_000
const ROUND_TRIP_MS_MAX = 10_000
const PRODUCE_VERSION = 9
const FETCH_VERSION = 11
const MEGABYTE_BATCH = batch(0, { records: 100, valueBytes: 9_990 })

const range = (length: number) => Array.from({ length }, (_, index) => index)
const header = (version: number) => ({ version, correlationId: 1, clientId: 'overload' })

function produceRequest(name: string, partitions: number, records: Uint8Array) {
  const partitionData = range(partitions).map((index) => ({ index, records: [records] }))
  return { transactionalId: null, acks: -1, timeoutMs: 60_000, topicData: [{ name, partitionData }] }
}

function fetchRequest(topic: string, count: number, fetchOffset: number) {
  const partitions = range(count).map((partition) => ({ partition, fetchOffset, partitionMaxBytes: MIB }))
  return { maxWaitMs: 500, minBytes: 1, maxBytes: 50 * MIB, topics: [{ topic, partitions }] }
}

export async function overload(size: Overload): Promise<readonly Finding[]> {
  const brokerConfig = { 'memory.budget.bytes': String(size.budgetMib * MIB) }
  const cluster = await LocalCluster.start({ controllers: 1, brokers: 1, port: 'free', brokerConfig })
  const deadline = setTimeout(() => cluster.killAll(), DEADLINE_MS)
  const clients = new RawClients()
  try {
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: TOPIC, partitions: size.requestMb })
    await weir.admin.createTopic({ name: 'healthy', partitions: 1 })
    return await measure(size, cluster.brokers[0]!, weir, clients)
  } finally {
    clearTimeout(deadline)
    clients.close()
    cluster.killAll()
    await cluster.close()
  }
}

async function measure(size: Overload, broker: LocalNode, weir: Weir, clients: RawClients): Promise<Finding[]> {
  const leaderEpoch = async () => (await weir.admin.describeTopic('healthy')).partitions[0]!.leaderEpoch
  const epoch = await leaderEpoch()
  const kafka = await KafkaClient.connect(broker.kafka)
  await kafka.send(produce, PRODUCE_VERSION, produceRequest(TOPIC, HISTORY_PARTITIONS, MEGABYTE_BATCH))
  const idle = await openIdle(clients, broker, size.connections)
  const stop = new AbortController()
  const load = async () => {
    for (const index of range(size.stalledConsumers)) await stall(clients, broker, index)
    const during = await scrape(broker)
    const [stored, read] = await Promise.all([sendLarge(clients, broker, size), readHistory(weir), sleep(HOLD_MS)])
    return { during, stored, read }
  }
  const [times, { during, stored, read }] = await Promise.all([
    roundTrips(kafka, stop.signal),
    load().finally(() => stop.abort())
  ])
  const open = idle.filter(({ destroyed }) => !destroyed).length
  const rssMib = peakRssMib(broker)
  kafka.close()
  clients.close()
  let after = await scrape(broker)
  for (let tries = 0; tries < 100 && after('weir_memory_used_bytes') > 0; tries++)
    after = await sleep(100).then(() => scrape(broker))
  const held = during('weir_memory_used_bytes')
  const leaked = after('weir_memory_used_bytes')
  const changes = (await leaderEpoch()) - epoch
  return [
    [`${open} idle connections stayed open`, open === size.connections],
    [
      `${size.stalledConsumers} stalled consumers held ${Math.round(held / MIB)} MiB; ${after('weir_memory_evictions_total')} were closed`,
      held > 0
    ],
    [`${stored} requests of ${size.requestMb} MB were stored`, stored === size.largeRequests],
    [`peak RSS was ${rssMib} MiB with a budget of ${size.budgetMib} MiB`, rssMib < size.rssMibMax],
    [`fencing changed the leader ${changes} times`, changes === 0],
    [
      `a healthy Kafka client made ${times.length} round trips: median ${times[times.length >> 1]} ms, maximum ${times.at(-1)} ms`,
      times.at(-1)! < ROUND_TRIP_MS_MAX
    ],
    [`a new SDK consumer read ${HISTORY_PARTITIONS} MB in ${read} ms`, read < 3 * ROUND_TRIP_MS_MAX],
    [`${leaked} bytes were still leased after the clients had gone`, leaked === 0]
  ]
}

export function peakRssMib({ pid }: LocalNode): number {
  return Math.round(Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024)
}

/** Returns a function that sums the series of a metric. */
export async function scrape({ http }: LocalNode): Promise<(name: string) => number> {
  const lines = (await (await fetch(`http://${http}/metrics`)).text()).split('\n')
  return (name) => lines.reduce((sum, line) => sum + (line.startsWith(name) ? Number(line.split(' ').at(-1)) : 0), 0)
}

async function openIdle(clients: RawClients, { kafka }: LocalNode, count: number): Promise<Socket[]> {
  const request = writeRequest(apiVersions, header(0), {})
  const open = async () => {
    const socket = await clients.tcp(kafka, request)
    await nextFrame(socket)
    return socket
  }
  const sockets: Socket[] = []
  while (sockets.length < count)
    sockets.push(...(await Promise.all(range(Math.min(200, count - sockets.length)).map(open))))
  return sockets
}

/** Starts a consumer that requests the history and never reads it. */
async function stall(clients: RawClients, { grpc, kafka }: LocalNode, index: number): Promise<void> {
  const { fetch: unary, fetchStream } = methods.data
  const partitions = range(HISTORY_PARTITIONS).map((partition) => ({ topic: TOPIC, partition, offset: 0 }))
  if (index % 10 === 0) {
    clients.http2(grpc, unary.path).end(framed(0, unary.encodeRequest({ partitions, form: 1 } as never)))
  } else if (index % 10 === 1) {
    const socket = await clients.direct(grpc, fetchStream.path)
    const subscriptions = partitions.map((partition, at) => ({ subscribe: { subscription: at + 1, partition } }))
    for (const message of [{ open: { creditBytes: 64 * MIB, form: 1 } }, ...subscriptions]) {
      socket.write(framed(frameKind.message, fetchStream.encodeRequest(message as never)))
    }
  } else {
    await clients.tcp(kafka, writeRequest(fetchApi, header(FETCH_VERSION), fetchRequest(TOPIC, HISTORY_PARTITIONS, 0)))
  }
}

/** Sends all large requests at once, and returns how many succeeded. */
async function sendLarge(clients: RawClients, { kafka }: LocalNode, size: Overload): Promise<number> {
  const request = writeRequest(produce, header(PRODUCE_VERSION), produceRequest(TOPIC, size.requestMb, MEGABYTE_BATCH))
  const frames = await Promise.all(
    range(size.largeRequests).map(async () => nextFrame(await clients.tcp(kafka, request)))
  )
  const resultsOf = (frame: Buffer) =>
    readResponse(produce, PRODUCE_VERSION, frame).response.responses[0]!.partitionResponses
  return frames.filter((frame) => frame !== undefined && resultsOf(frame).every(({ errorCode }) => errorCode === 0))
    .length
}

/** Returns the duration in ms. */
async function readHistory(weir: Weir): Promise<number> {
  const startMs = performance.now()
  let left = HISTORY_PARTITIONS * 100
  await using consumer = weir.consumer({ topics: [TOPIC], from: 'start' })
  for await (const record of consumer) if (record.value !== null && --left === 0) break
  return Math.round(performance.now() - startMs)
}

/** Produces batches that exceed a connection's allowance and reads them back. Returns the sorted durations in ms. */
async function roundTrips(kafka: KafkaClient, signal: AbortSignal): Promise<number[]> {
  const request = produceRequest('healthy', 1, batch(0, { valueBytes: 200_000 }))
  const times: number[] = []
  while (!signal.aborted) {
    const startMs = performance.now()
    const { errorCode, baseOffset } = (await kafka.send(produce, PRODUCE_VERSION, request)).responses[0]!
      .partitionResponses[0]!
    if (errorCode !== 0) throw new Error(`the healthy client got error ${errorCode}`)
    for (let bytes = 0; bytes === 0;) {
      const { responses } = await kafka.send(fetchApi, FETCH_VERSION, fetchRequest('healthy', 1, baseOffset))
      bytes = responses[0]!.partitions[0]!.records?.length ?? 0
    }
    times.push(Math.round(performance.now() - startMs))
    await sleep(50)
  }
  return times.sort((a, b) => a - b)
}
