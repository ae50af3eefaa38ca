// Tests which metadata changes are lost when the quorum is recovered from a stale controller. Also shows why a majority
// of the controllers must not be restarted on their old disks.

import { expect } from 'chai'
import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { addQuorum } from '../../../src/cli/commands/quorum.ts'
import type { Weir } from '../../../src/client/types.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { storedClusterId } from '../../../src/testing/stored-cluster-id.ts'
import { run } from '../../unit/src/cli/fake-process.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'

describe('a quorum recovered from a controller that missed changes', () => {
  const newDir = scratch('stale-survivor')
  let cluster: Cluster
  let weir: Weir
  let movedFrom: number
  let movedTo: number

  const replicasOf = async (topic: string) => (await weir.admin.describeTopic(topic)).partitions[0]!.replicas
  const topics = async () => (await weir.admin.listTopics()).map(({ name }) => name)
  const stop = (nodes: Cluster['brokers']) => Promise.all(nodes.map((node) => node.kill()))
  const start = (nodes: Cluster['brokers']) => Promise.all(nodes.map((node) => node.start()))

  async function countRecords(topic: string): Promise<number> {
    const offsets = []
    for await (const { offset } of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) offsets.push(offset)
    return offsets.length
  }

  before(async () => {
    const directory = newDir()
    cluster = await startCluster({
      directory,
      brokers: 2,
      topics: ['moved', 'deleted'].map((name) => ({ name, partitions: 1, replicationFactor: 1 }))
    })
    weir = await cluster.connect()
    const { admin } = weir
    for (const topic of ['moved', 'deleted']) await weir.producer().send({ topic, value: 'record' })
    await admin.setQuota({ user: 'alice' }, { producer_byte_rate: 1 })
    await until(async () => {
      const { commitIndex, voters } = await admin.describeQuorum()
      return voters.every(({ matchIndex }) => matchIndex >= commitIndex) ? undefined : JSON.stringify(voters)
    })
    const survivor = cluster.controller(3)
    await survivor.stop()

    movedFrom = (await replicasOf('moved'))[0]!
    movedTo = 3 - movedFrom
    await admin.movePartitions([{ topic: 'moved', partition: 0, replicas: [movedTo] }])
    await admin.deleteTopic('deleted', { purge: true })
    await admin.setQuota({ user: 'alice' }, { producer_byte_rate: null })
    await until(
      async () =>
        cluster.brokers.flatMap(({ directory: data, id }) =>
          readdirSync(data).filter((name) => name === 'deleted-0' || (name === 'moved-0' && id === movedFrom))
        )[0]
    )
    await Promise.all(cluster.brokers.map((node) => node.stop()))
    await stop(cluster.controllers.slice(0, 2))
    for (const node of cluster.controllers.slice(0, 2)) renameSync(node.directory, `${node.directory}-old`)

    const file = join(newDir(), 'controller.json')
    writeFileSync(
      file,
      JSON.stringify({
        'node.id': 3,
        'cluster.id': storedClusterId(directory),
        'data.dir': survivor.directory,
        listen: survivor.address,
        controllers: cluster.controllers.map(({ id, address }) => `${id}@${address}`).join()
      })
    )
    expect(await run([addQuorum], ['quorum', 'recover', '--config', file, '--yes'])).to.include({ code: 0 })
    await start([...cluster.controllers, ...cluster.brokers])
    await cluster.ready()
  })
  after(() => cluster.close())

  it('reverts a moved partition to its old, empty replica, and marks the new replica as stray', async () => {
    expect([await replicasOf('moved'), await countRecords('moved')]).to.deep.equal([[movedFrom], 0])
    expect(readdirSync(cluster.broker(movedTo).directory).join()).to.match(/moved-0\.\w+-stray/)
  })

  it('restores a deleted topic, without its records', async () => {
    expect(await countRecords('deleted')).to.equal(0)
  })

  it('restores a removed quota', async () => {
    expect(await weir.admin.listQuotas()).to.have.length(1)
  })

  it('is bypassed by a broker that starts while a majority of controllers run on their old disks', async () => {
    await weir.admin.createTopic({ name: 'later', partitions: 1, replicationFactor: 2 })
    await stop([...cluster.brokers, ...cluster.controllers])
    for (const node of cluster.controllers.slice(0, 2)) {
      rmSync(node.directory, { recursive: true })
      renameSync(`${node.directory}-old`, node.directory)
    }
    await start([...cluster.controllers.slice(0, 2), cluster.broker(1)])
    await until(async () =>
      /later-0\.\w+-stray/.test(readdirSync(cluster.broker(1).directory).join()) ? undefined : 'not marked as stray'
    )
    weir = await cluster.connect()
    expect(await topics()).to.deep.equal(['moved'])
  })
})
