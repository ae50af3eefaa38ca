// Runs the manual's backup and restore procedure on real files, on a cluster that has changed since the backup.

import { expect } from 'chai'
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

import type { Weir } from '../../../src/client/types.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { storedClusterId } from '../../../src/testing/stored-cluster-id.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'
import { commandsUnder, runExample, runWeir } from './procedure.ts'

const PAGE = 'docs/backup.md'
const DAY_MS = 86_400_000

describe('the manual: backup and restore', () => {
  const newDir = scratch('backup')
  const [takeBackup] = commandsUnder(PAGE, 'Taking a backup')
  const [takeInventory, review, restore, ...later] = commandsUnder(PAGE, 'Restoring a backup')
  const resume = later.at(-1)
  let cluster: Cluster
  let weir: Weir
  let files: string
  let clusterId: string
  const backupFile = () => join(files, 'metadata.backup')
  const configFile = () => join(files, 'controller.json')
  const inventoryOf = (id: number) => join(files, `broker-${id}.inventory`)

  before(async () => {
    files = newDir()
    const directory = newDir()
    cluster = await startCluster({
      directory,
      controllers: 1,
      brokers: 2,
      brokerConfig: { 'log.retention.check.interval.ms': '100', 'offsets.topic.num.partitions': '1' },
      topics: [
        { name: 'kept', assignment: [[1, 2]] },
        { name: 'moved', assignment: [[1]] },
        { name: 'deleted', assignment: [[1]] },
        { name: 'again', assignment: [[1]] },
        { name: 'extended', assignment: [[1]], configs: { 'retention.ms': String(DAY_MS) } }
      ]
    })
    weir = await cluster.connect()
    clusterId = storedClusterId(directory)!
    writeConfig(clusterId)
  })
  after(() => cluster.close())

  function writeConfig(id: string, more = {}): void {
    const { address, directory } = cluster.controller(1)
    const settings = { 'node.id': 1, 'cluster.id': id, 'data.dir': directory, controllers: `1@${address}` }
    writeFileSync(configFile(), JSON.stringify({ ...settings, listen: address, ...more }))
  }

  const example = (command: string | undefined, more: Readonly<Record<string, string>> = {}) =>
    runExample(command!, cluster.bootstrap, {
      '/var/backups/weir/metadata.backup': backupFile(),
      '/etc/weir/controller.yaml': configFile(),
      'broker-*.inventory': cluster.brokers.map(({ id }) => inventoryOf(id)),
      ...more
    })
  const recover = (from: string, ...args: readonly string[]) =>
    runWeir(['quorum', 'recover', '--config', configFile(), '--from', from, '--yes', ...args], [])

  /** Uses a new producer. If the cluster reused a producer id, the record would be dropped as a duplicate. */
  const send = (topic: string, value: string, more = {}) =>
    weir.producer().send({ topic, partition: 0, value, ...more })

  async function valuesOf(topic: string): Promise<string[]> {
    const values: string[] = []
    for await (const { value } of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
      values.push(Buffer.from(value!).toString())
    }
    return values.sort()
  }

  async function loseControllers(): Promise<void> {
    await cluster.controller(1).kill()
    for (const node of cluster.brokers) await node.kill()
    rmSync(cluster.controller(1).directory, { recursive: true })
  }

  async function takeInventories(): Promise<void> {
    for (const { directory, id } of cluster.brokers) {
      await example(takeInventory, { '/var/lib/weir/broker': directory, 'broker-1.inventory': inventoryOf(id) })
    }
  }

  async function startAll(): Promise<void> {
    for (const node of [...cluster.controllers, ...cluster.brokers]) await node.start()
    await cluster.ready()
    weir = await cluster.connect()
  }

  it('writes a backup that only its owner can read, replacing an older file', async () => {
    await weir.admin.setUser('alice', 'a long enough password')
    await send('kept', 'before')
    await send('again', 'old topic')
    writeFileSync(backupFile(), 'an older backup', { mode: 0o644 })
    expect(await example(takeBackup)).to.contain('brokers: 2, topics: 5, users: 1')
    expect(statSync(backupFile()).mode & 0o777).to.equal(0o600)
    expect(readdirSync(files).sort()).to.deep.equal(['controller.json', 'metadata.backup'])
    const failed = await runWeir(['quorum', 'backup', join(files, 'none', 'file')], cluster.bootstrap)
    expect(failed).to.include({ code: 1 }).and.have.property('err').contain('cannot write')
  })

  it('does not restore over the metadata of a controller', async () => {
    expect((await recover(backupFile())).err).to.contain('is in use')
    await cluster.controller(1).stop()
    expect((await recover(backupFile())).err).to.contain('already contains metadata')
    await cluster.controller(1).start()
    await cluster.ready()
  })

  it('changes nothing if the backup is truncated, corrupt or foreign', async () => {
    const { admin } = weir
    await admin.createTopic({ name: 'created', assignment: [[2]] })
    for (const name of ['deleted', 'again']) await admin.deleteTopic(name)
    await admin.createTopic({ name: 'again', assignment: [[1]] })
    await admin.addPartitions('kept', 2)
    await admin.alterConfigs({ scope: 'topic', name: 'extended' }, { set: { 'retention.ms': '-1' } })
    await admin.movePartitions([{ topic: 'moved', partition: 0, replicas: [2] }])
    const gone = ['moved-0', 'deleted-0'].map((name) => join(cluster.broker(1).directory, name))
    await until(async () => gone.find((dir) => existsSync(dir)))
    weir = await cluster.connect()
    for (const topic of ['kept', 'moved', 'created', 'again']) await send(topic, 'after')
    await send('kept', 'new partition', { partition: 1 })
    await send('extended', 'old', { timestamp: Date.now() - 2 * DAY_MS })
    await admin.resetGroup('readers', 'end', { partitions: [{ topic: 'kept', partition: 0 }], execute: true })
    await loseControllers()

    const bytes = readFileSync(backupFile())
    const bad = join(files, 'bad.backup')
    for (const [content, message] of [
      [bytes.subarray(0, -1), 'is truncated'],
      [Buffer.concat([bytes.subarray(0, -1), Buffer.of(bytes.at(-1)! ^ 1)]), 'is corrupt'],
      [gzipSync(bytes), 'gunzip'],
      [readFileSync(configFile()), 'is not a quorum backup']
    ] as const) {
      writeFileSync(bad, content)
      expect(await recover(bad))
        .to.include({ code: 1 })
        .and.have.property('err')
        .contain(message)
    }
    expect((await recover(backupFile(), '--inventory', bad)).err).to.contain('is not a valid inventory')
    for (const encoding of ['utf8', 'utf16le'] as const) {
      writeFileSync(bad, '\uFEFF{"version":0}', encoding)
      expect((await recover(backupFile(), '--inventory', bad)).err).to.contain('expected version 1')
    }
    writeConfig('another')
    expect((await recover(backupFile())).err).to.contain('but this controller has cluster.id another')
    writeConfig(clusterId)
    expect(existsSync(cluster.controller(1).directory)).to.equal(false)
  })

  it('brings back the topics, partitions, moves and offsets that are newer than the backup', async () => {
    await takeInventories()
    const plan = (await example(review)).replaceAll(/ +/g, ' ')
    for (const row of ['again re-created', 'deleted deleted', 'kept partitions added 1', 'moved replicas moved 0']) {
      expect(plan).to.contain(row)
    }
    expect(existsSync(cluster.controller(1).directory)).to.equal(false)
    await example(restore)
    await startAll()
    await send('kept', 'restored')
    expect(await valuesOf('kept')).to.deep.equal(['after', 'before', 'new partition', 'restored'])
    for (const topic of ['moved', 'created', 'again']) expect(await valuesOf(topic), topic).to.deep.equal(['after'])
    expect((await weir.admin.listTopics()).map(({ name }) => name)).to.not.include('deleted')
    expect((await weir.admin.listDeletedTopics()).map(({ name }) => name)).to.include('deleted')
    expect((await weir.admin.listUsers()).map(({ name }) => name)).to.deep.equal(['alice'])
    expect(await weir.admin.describeGroup('readers')).to.have.nested.property('partitions[0].offset', 2)
  })

  it('keeps records that the old retention would delete, until the operator resumes the cleanup', async () => {
    const warnings = async () => (await weir.admin.describeHealth()).warnings.map(({ code }) => code)
    expect(await warnings()).to.include('cleanup-paused')
    expect(await valuesOf('extended')).to.deep.equal(['old'])
    await example(resume)
    await until(async () => ((await weir.admin.offsets('extended', 'start'))[0]!.offset === 1 ? undefined : 'kept'))
    expect(await warnings()).to.not.include('cleanup-paused')
  })

  const straysOf = (id: number) => readdirSync(cluster.broker(id).directory).filter((name) => name.endsWith('-stray'))

  it('restores the same backup again without inventories, and sets the newer replicas aside', async () => {
    await loseControllers()
    expect((await recover(backupFile())).out).to.contain('pass --inventory')
    await startAll()
    await send('kept', 'twice')
    expect(await valuesOf('kept')).to.deep.equal(['after', 'before', 'restored', 'twice'])
    expect(straysOf(2).map((name) => name.split('.')[0])).to.include.members(['created-0', 'moved-0'])
  })

  it('brings back a stray directory that the operator has renamed, on a controller with quorum.join', async () => {
    await loseControllers()
    const { directory } = cluster.broker(2)
    renameSync(join(directory, straysOf(2).find((name) => name.startsWith('moved-0.'))!), join(directory, 'moved-0'))
    await takeInventories()
    writeConfig(clusterId, { 'quorum.join': true, controllers: '7@127.0.0.1:1' })
    expect(await example(restore)).to.contain('is now the only voter')
    await startAll()
    expect(await valuesOf('moved')).to.deep.equal(['after'])
  })
})
