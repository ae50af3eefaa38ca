// Tests `weir quorum add` and `weir quorum remove` on real clusters, and how brokers and clients follow the voters.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect } from 'chai'

import { addQuorum } from '../../../src/cli/commands/quorum.ts'
import { secureNodes } from '../../../src/cli/secure/secure-files.ts'
import { connect } from '../../../src/client/index.ts'
import { describeQuorum } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { readEnv } from '../../../src/lib/os/process.ts'
import { systemClock } from '../../../src/lib/os/system.ts'
import { adoptError } from '../../../src/testing/adopt-error.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { TestNode } from '../../../src/testing/test-node.ts'
import { run } from '../../unit/src/cli/fake-process.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { secureCluster } from '../../support/secure-cluster.ts'
import { until } from '../../support/ledger.ts'

describe('changing the controllers', () => {
  let cluster: Cluster
  afterEach(() => cluster.close())

  const weirQuorum = (args: readonly string[], answer?: string) =>
    run([addQuorum], ['quorum', ...args], { io: { connect: () => cluster.connect() }, ...(answer && { answer }) })

  it('keeps brokers and clients connected after every seed has been replaced', async () => {
    cluster = await startCluster({ controllers: 1, brokers: 2 })
    const present = cluster.broker(1)
    const absent = cluster.broker(2)
    await absent.stop()
    const weir = await connect({ bootstrap: [cluster.controller(1).address] })
    try {
      const second = await cluster.addController()
      await weir.admin.removeController(1)
      await cluster.controller(1).kill()
      await present.kill()
      expect((await weir.admin.describeQuorum()).voters).to.have.length(1)
      // The first broker has stored the voters, and the second one has to be told.
      await Promise.all([present.start(), absent.start()])
      await cluster.ready()
      const kafka = await KafkaClient.connect(absent.kafkaAddress)
      const { topics, nodes } = await kafka.send(describeQuorum, 2, {
        topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
      })
      kafka.close()
      expect(topics[0]!.partitions[0]!.currentVoters.map(({ replicaId }) => replicaId)).to.deep.equal([2])
      expect(nodes.map(({ listeners }) => `${listeners[0]!.host}:${listeners[0]!.port}`)).to.deep.equal([
        second.address
      ])
    } finally {
      await weir.close()
    }
  })

  it('asks before a removal, and reports the new quorum', async () => {
    cluster = await startCluster({ controllers: 2, brokers: 1 })
    const [first, second] = cluster.controllers.map(({ id, address }) => `${id}@${address}`) as [string, string]
    expect(await weirQuorum(['add', 'nonsense'])).to.include({ code: 2 })
    expect((await weirQuorum(['remove', '2'])).err).to.contain('--yes')
    expect((await weirQuorum(['remove', '2'], 'n')).err).to.contain('leaving 1 voter, which tolerates no failure')
    expect((await weirQuorum(['remove', '7', '--yes'])).err).to.contain('controller 7 is not a member')
    expect((await weirQuorum(['add', second])).out).to.contain(`controllers: ${first},${second}\n`)
    expect((await weirQuorum(['remove', '2', '--format', 'json'], 'y')).json()).to.include({
      id: 2,
      controllers: first
    })
    expect((await weirQuorum(['add', `2@${cluster.broker(1).address}`])).err).to.contain(
      'is broker 1, not controller 2'
    )
    const { id } = await cluster.addController()
    await cluster.removeController(1)
    expect(cluster.controllers.map((node) => node.id)).to.not.include(1)
    expect((await weirQuorum(['status', '--format', 'json'])).json()).to.include({ leaderId: id })
  })

  it('works with TLS and authorization', () => replaceSecureController(false))

  it('tells a broker the voters over TLS if it was down during the change', () => replaceSecureController(true))

  async function replaceSecureController(stopsBroker: boolean): Promise<void> {
    const dir = mkdtempSync(join(tmpdir(), 'weir-membership-'))
    const ports = new PortReservations()
    const secure = await secureCluster(dir)
    cluster = secure.cluster
    await secure.restart()
    const settings = await secureNodes(dir, 'secure', [{ kind: 'controller', id: 2, hosts: ['127.0.0.1'] }], 30)
    const options = { controllerConfig: settings.get('controller-2')! }
    const added = new TestNode(
      'controller',
      2,
      {
        clusterId: 'secure',
        options,
        nodes: [],
        used: true,
        closed: false,
        caller: { clock: systemClock(), adoptError, readEnv }
      },
      cluster.controllers
    )
    added.address = `127.0.0.1:${await ports.reserve()}`
    const tls = { ca: secure.ca, cert: secure.adminCert }
    const bootstrap = stopsBroker ? [cluster.controller(1).address, added.address] : cluster.bootstrap
    const weir = await connect({ bootstrap, tls })
    try {
      await added.start()
      await until(async () => {
        const { warnings } = await weir.admin.describeHealth()
        return warnings.some(({ code }) => code === 'controller-learner') ? undefined : 'there is no learner'
      })
      const broker = cluster.broker(1)
      if (stopsBroker) await broker.stop()
      await weir.admin.addController({ id: 2, address: added.address })
      expect(await weir.admin.removeController(1)).to.include({ leaderId: 2 })
      await cluster.controller(1).kill()
      if (stopsBroker) await broker.start()
      await until(() => Promise.resolve(broker.isActive ? undefined : 'the broker is not active'))
      await weir.admin.createTopic({ name: 'after', partitions: 1, replicationFactor: 1 })
    } finally {
      await Promise.all([weir.close(), added.kill(), ports.release()])
      rmSync(dir, { recursive: true })
    }
  }
})
