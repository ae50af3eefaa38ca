// Tests tiered topics with real processes and real stores.

import { expect } from 'chai'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'

import { LocalCluster, type LocalNode } from '../../../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../../../src/client/index.ts'
import { abortAfter, readWithKafkajs, readWithSdk } from '../../../../support/compacted-topics.ts'
import { until } from '../../../../support/ledger.ts'
import { DUMMY_AWS_ENV } from '../../../../support/object-servers.ts'
import { keysOf, useBuckets } from '../../../../support/real-bucket.ts'
import { TcpProxy } from '../../../../support/tcp-proxy.ts'
import { describeOnStores } from './stores.ts'

const TIERED = {
  'remote.storage.enable': 'true',
  'segment.bytes': '1048576',
  'local.retention.bytes': '1',
  'file.delete.delay.ms': '0'
}
const FREQUENT = {
  'log.retention.check.interval.ms': '200',
  'remote.upload.interval.ms': '1000',
  'remote.backup.retention.ms': '0',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1'
}
const TRANSACTIONS = 20
const RECORDS = 3
const VALUE_BYTES = 100_000
/** `write` fills more than this many offsets of sealed segments. */
const SEALED_OFFSETS = 50
const FIRST_MS = Date.now() - 60_000

const valueOf = (key: string) => key.padEnd(VALUE_BYTES, key)
const eventually = (what: string, holds: () => Promise<boolean> | boolean) =>
  until(async () => ((await holds()) ? undefined : `expected that ${what}`), 90_000)

/** Returns the key of each `key=value` line, after checking its value. */
function intactKeys(lines: readonly string[]): string[] {
  return lines
    .map((line) => line.split('='))
    .map(([key, value]) => (value === valueOf(key!) ? key! : `${key} is corrupt`))
}

function localStartOf(broker: LocalNode, topic: string): number {
  const names = readdirSync(join(broker.dir, `${topic}-0`)).filter((name) => name.endsWith('.log'))
  return Number(basename(names.sort()[0] ?? '0', '.log'))
}

function eraseData({ configFile, dir }: LocalNode): void {
  for (const name of readdirSync(dir)) if (name !== basename(configFile)) rmSync(join(dir, name), { recursive: true })
}

async function killAndStart(nodes: readonly LocalNode[], whileDown?: () => void): Promise<void> {
  for (const node of nodes) {
    node.expectExit()
    node.kill('SIGKILL')
  }
  await Promise.all(nodes.map((node) => node.exited))
  whileDown?.()
  await Promise.all(nodes.map((node) => node.start().then(() => node.ready())))
}

describeOnStores('a tiered topic', (server, kind) => {
  const open = useBuckets()
  let proxy: TcpProxy
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    const { brokerConfig, endpoint, env } = server()
    Object.assign(process.env, env)
    proxy = await TcpProxy.start()
    proxy.target = endpoint.replace('http://', '')
    const settings = { ...FREQUENT, ...brokerConfig, 'remote.storage.endpoint': endpoint && `http://${proxy.address}` }
    cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free', brokerConfig: settings })
    weir = await connect({ bootstrap: cluster.bootstrap })
  })
  afterEach(() => {
    proxy.isDown = false
  })
  after(async () => {
    await weir.close()
    await cluster.close()
    await proxy.close()
  })

  /** Aborts every second transaction, and resolves with the committed keys. */
  async function write(topic: string): Promise<string[]> {
    await weir.admin.createTopic({ name: topic, assignment: [[1, 2, 3]], configs: TIERED })
    await using producer = weir.producer({ transactionalId: topic })
    const committed: string[] = []
    for (let index = 0; index < TRANSACTIONS; index++) {
      const keys = Array.from({ length: RECORDS }, (_, record) => `k${index}-${record}`)
      const send: Parameters<typeof abortAfter>[1] = async (transaction) => {
        for (const [record, key] of keys.entries())
          await transaction.send({ topic, key, value: valueOf(key), timestamp: FIRST_MS + record })
      }
      await (index % 2 === 0 ? producer.transaction(send) : abortAfter(producer, send))
      if (index % 2 === 0) committed.push(...keys)
    }
    return committed
  }

  const offloaded = (topic: string) =>
    eventually('the disks are freed', () =>
      cluster.brokers.every((broker) => localStartOf(broker, topic) > SEALED_OFFSETS)
    )
  const read = async (topic: string) => intactKeys(await readWithSdk(weir, topic))
  const health = async () => JSON.stringify((await weir.admin.describeHealth()).notices ?? [])

  it('looks like one log to consumers of both protocols, time lookups, search and queues', async () => {
    const topic = 'readers'
    const keys = await write(topic)
    await offloaded(topic)
    expect(await read(topic)).to.deep.equal(keys)
    expect((await weir.admin.offsets(topic, 'start'))[0]).to.include({ offset: 0 })
    expect((await weir.admin.offsets(topic, { timestamp: FIRST_MS + 2 }))[0]).to.include({ offset: 2 })
    expect((await weir.search({ topic, order: 'oldest' })).records[0]).to.include({ offset: 0 })
    const jobs = new Set<string>()
    const worker = weir.worker({ group: 'workers', topics: [topic] }, ({ key }) => {
      jobs.add(Buffer.from(key!).toString())
    })
    await eventually('all jobs ran', () => keys.every((key) => jobs.has(key)))
    await worker.close()
    expect(intactKeys(await readWithKafkajs(cluster.kafkaBootstrap, weir, topic))).to.deep.equal(keys)
  })

  it('survives a kill of every node, and is led by a broker that copied only the local part', async () => {
    const topic = 'replaced'
    const keys = await write(topic)
    await offloaded(topic)
    await killAndStart([...cluster.controllers, ...cluster.brokers])
    expect(await read(topic)).to.deep.equal(keys)
    await weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: { 'local.retention.bytes': '-1' } })
    const emptied = cluster.brokers[2]!
    await killAndStart([emptied], () => eraseData(emptied))
    await weir.admin.movePartitions([{ topic, partition: 0, replicas: [emptied.id] }])
    await eventually(
      'it leads',
      async () => (await weir.admin.describeTopic(topic)).partitions[0]!.leader === emptied.id
    )
    expect(localStartOf(emptied, topic)).to.be.above(SEALED_OFFSETS)
    expect(await read(topic)).to.deep.equal(keys)
  })

  it('returns whole after an undelete, and leaves the bucket after a purge', async () => {
    const topic = 'deleted'
    const keys = await write(topic)
    await offloaded(topic)
    const { topicId } = await weir.admin.describeTopic(topic)
    await weir.admin.deleteTopic(topic)
    await weir.admin.undeleteTopic(topic)
    expect(await read(topic)).to.deep.equal(keys)
    const bucket = open(server())
    const hasObjects = async () => (await keysOf(bucket)).some((key) => key.includes(topicId))
    expect(await hasObjects()).to.equal(true)
    await weir.admin.deleteTopic(topic, { purge: true })
    await eventually('its objects are swept', async () => !(await hasObjects()))
  })

  if (kind === 'directory') return

  it('accepts writes, serves local reads and restarts while the bucket is down', async () => {
    const topic = 'outage'
    proxy.isDown = true
    proxy.resetConnections()
    const keys = await write(topic)
    await killAndStart(cluster.brokers)
    expect(await read(topic)).to.deep.equal(keys)
    await eventually('health names the cause', async () => (await health()).includes('the connection failed'))
    expect(cluster.brokers.map((broker) => localStartOf(broker, topic))).to.deep.equal([0, 0, 0])
    proxy.isDown = false
    await offloaded(topic)
    expect(await read(topic)).to.deep.equal(keys)
    await eventually('health recovers', async () => !(await health()).includes('the connection failed'))
    for (const { logFile } of cluster.brokers)
      expect(readFileSync(logFile, 'utf8').includes(DUMMY_AWS_ENV.AWS_SECRET_ACCESS_KEY)).to.equal(false)
  })
})
