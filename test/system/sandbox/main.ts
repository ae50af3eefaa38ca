// A program that uses every feature that makes an optional system call. It exits with an error if one does not work.
// Its argument is an empty directory.

import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'

import { expect } from 'chai'

import { linkFile } from '../../../broker/log/quarantine/file-copy.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Weir } from '../../../src/client/types.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { fetch as fetchApi } from '../../../src/lib/kafka/messages/record-messages.ts'
import { findLocalHost } from '../../../src/lib/os/local-host.ts'
import { nodeDisk } from '../../../src/lib/os/node-disk.ts'
import { DirectoryStore } from '../../../src/lib/os/object-store/directory-store.ts'
import { connectTcp } from '../../../src/lib/os/tcp-client.ts'
import { DiskError } from '../../../src/lib/ports.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'

const RECORDS = 40
const VALUE = Buffer.alloc(100_000, 'v')
const dir = process.argv[2]!

async function useFiles(): Promise<void> {
  const disk = nodeDisk()
  const file = join(dir, 'file')
  writeFileSync(file, 'content')
  await linkFile(disk, file, `${file}.link`)
  await disk.setModifiedMs!(file, 1_000)
  await disk.makeDir(join(dir, 'private'), { isPrivate: true })
  const lock = await disk.lock(join(dir, 'lock'))
  expect(await disk.lock(join(dir, 'lock')).catch((error: unknown) => error)).to.be.instanceOf(DiskError)
  await lock.release()
  const opened = await disk.open(file, { create: false })
  await opened.truncate(3, true)
  await opened.close()
  expect(readFileSync(file, 'utf8')).to.equal('con')
  new DirectoryStore(pathToFileURL(join(dir, 'bucket')).href).put({ key: 'a', bytes: Buffer.alloc(2 ** 21) })
}

async function produce(weir: Weir, topic: string, configs: Record<string, string>): Promise<void> {
  await weir.admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1, configs })
  const producer = weir.producer()
  for (let count = 0; count < RECORDS; count++) await producer.send({ topic, key: 'key', value: VALUE })
  await producer.close()
}

/** Reads like a Kafka consumer, repeatedly, because the broker uses sendfile only for bytes that it has verified. */
async function fetchAll(address: string, topic: string): Promise<void> {
  const kafka = await KafkaClient.connect(address)
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 2 ** 23 }]
  for (let round = 0; round < 5; round++) {
    const request = { replicaId: -1, maxWaitMs: 0, minBytes: 0, maxBytes: 2 ** 23, topics: [{ topic, partitions }] }
    const { responses } = await kafka.send(fetchApi, 4, request)
    expect(responses[0]!.partitions[0]!.records!.length).to.be.above(RECORDS * VALUE.length)
  }
  kafka.close()
}

/** Node's `fetch` cannot connect without TCP_NODELAY. */
async function send(url: string, body?: string): Promise<string> {
  const options = body === undefined ? {} : { method: 'POST', headers: { 'content-type': 'application/json' } }
  const [response] = (await once(httpRequest(url, options).end(body), 'response')) as [IncomingMessage]
  return text(response)
}

/** Connects as a mirror does to its source. */
function connectAsMirror(address: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const connection = connectTcp(address, {
      open: () => {
        resolve()
        connection.destroy()
      },
      close: (reason) => reject(new Error(reason)),
      nextBuffer: () => undefined,
      data: noop
    })
  })
}

async function useCluster(cluster: LocalCluster, weir: Weir): Promise<void> {
  const broker = cluster.brokers[0]!
  await produce(weir, 'synced', { 'flush.mode': 'sync' })
  await produce(weir, 'compacted', { 'cleanup.policy': 'compact', 'segment.bytes': '1048576' })
  await until(async () => {
    const { replicas } = await weir.admin.describeLogDir(broker.id)
    const { sizeBytes } = replicas.find(({ topic }) => topic === 'compacted')!
    return sizeBytes < (RECORDS * VALUE.length) / 2 ? undefined : `the compacted topic has ${sizeBytes} bytes`
  }, 20_000)
  await fetchAll(broker.kafka, 'synced')
  await connectAsMirror(broker.kafka)
  const schema = JSON.stringify({ schema: '"string"' })
  expect(await send(`${cluster.schemaRegistries[0]}/subjects/s/versions`, schema)).to.contain('"id":1')
  broker.expectExit()
  broker.kill('SIGKILL')
  await broker.exited
  await broker.start()
  await broker.ready()
  await until(() => fetchAll(broker.kafka, 'synced').then(noop, String) as Promise<string | undefined>)
  for (const { http, logFile } of [broker, ...cluster.controllers]) {
    expect(await send(`http://${http}/metrics`)).to.contain('weir_node_ready')
    const failures = readFileSync(logFile, 'utf8')
      .split('\n')
      .filter((line) => /"level":"error"|"msg":"failed/.test(line))
    expect(failures).to.deep.equal([])
  }
}

await useFiles()
await findLocalHost([], true)
const cluster = await LocalCluster.start({
  controllers: 1,
  brokers: 1,
  port: 'free',
  data: join(dir, 'cluster'),
  schemaRegistry: true,
  brokerConfig: { 'log.cleaner.backoff.ms': '100' }
})
let client: Weir | undefined
try {
  client = await connect({ bootstrap: cluster.bootstrap })
  await useCluster(cluster, client)
} finally {
  await client?.close()
  await cluster.close()
}
