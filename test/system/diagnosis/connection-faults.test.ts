// Stages faults of addresses, clocks and settings on a real cluster. `doctor` must name the cause of each, and no other.

import { expect } from 'chai'
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { after, afterEach, before, describe, it } from 'mocha'

import { connect, type ConnectOptions, type FindingCode } from '../../../src/client/index.ts'
import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { systemClock, systemRandom, systemTimers } from '../../../src/lib/os/system.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { diagnosed, finding } from './verdicts.ts'

describe('doctor names the cause of a fault in addresses or settings', () => {
  const options = { controllers: 1, brokers: 2, brokerConfig: {} }
  const ports = new PortReservations()
  let cluster: Cluster
  /** A reserved address on which nothing listens. */
  let unused = ''

  async function examined(causes: readonly FindingCode[], overrides: Partial<ConnectOptions> = {}) {
    const weir = await connect({ bootstrap: cluster.bootstrap, lazy: true, ...overrides })
    try {
      return await diagnosed(() => weir.admin.doctor(), causes)
    } finally {
      await weir.close()
    }
  }

  async function restartSecondBroker(settings: Record<string, string>): Promise<void> {
    options.brokerConfig = settings
    await cluster.broker(2).stop()
    await cluster.broker(2).start()
  }

  before(async () => {
    cluster = await startCluster(options)
    unused = `127.0.0.1:${await ports.reserve()}`
  })
  afterEach(async () => {
    if (Object.keys(options.brokerConfig).length > 0 || !cluster.broker(2).isActive) await restartSecondBroker({})
    await cluster.controller(1).start()
    await examined([])
  })
  after(async () => {
    await cluster.close()
    await ports.release()
  })

  it('no fault: nothing is reported', async () => {
    const { passed, skipped } = await examined([])
    const checks = ['address', 'address', 'login', 'clock', 'versions', 'health', 'settings']
    expect(passed.map(({ check }) => check)).to.deep.equal(checks)
    expect(passed[1]!.message).to.equal(`Kafka is reachable at ${cluster.kafkaBootstrap.join(' and ')}.`)
    expect(skipped).to.deep.equal([])
    await examined([], { bootstrap: [cluster.controller(1).address] })
  })

  it('nothing listens at the bootstrap address', async () => {
    const report = await examined(['bootstrap-unreachable'], { bootstrap: [unused] })
    expect(report.summary).to.equal('This client cannot connect to the cluster.')
    expect(finding(report, 'bootstrap-unreachable').message).to.contain('nothing listens on that port')
  })

  it('the bootstrap address is the Kafka port', async () => {
    const report = await examined(['wrong-protocol'], { bootstrap: [cluster.broker(1).kafkaAddress] })
    expect(finding(report, 'wrong-protocol').message).to.contain('speaks Kafka, not gRPC')
  })

  it('the client uses TLS, but the cluster does not', async () => {
    await examined(['tls-not-enabled'], { tls: {} })
  })

  it('a broker advertises a wrong gRPC address', async () => {
    await restartSecondBroker({ advertised: unused })
    const report = await examined(['advertised-unreachable'])
    const { broker, nextStep } = finding(report, 'advertised-unreachable')
    expect(broker).to.equal(2)
    expect(nextStep).to.contain(`change \`advertised: ${unused}\` to \`advertised: ${cluster.broker(2).address}\``)
  })

  it('a broker advertises a wrong Kafka address', async () => {
    await restartSecondBroker({ 'kafka.advertised': unused })
    const { broker, nextStep } = finding(await examined(['advertised-unreachable']), 'advertised-unreachable')
    expect(broker).to.equal(2)
    expect(nextStep).to.contain(
      `\`kafka.advertised: ${unused}\` to \`kafka.advertised: ${cluster.broker(2).kafkaAddress}\``
    )
  })

  for (const setting of ['max.connections', 'max.connections.per.ip']) {
    it(`a broker has reached ${setting}`, async () => {
      await restartSecondBroker({ [setting]: '1' })
      const socket = createConnection(Number(cluster.broker(2).kafkaAddress.split(':')[1]), '127.0.0.1')
      try {
        await once(socket, 'connect')
        const { broker, message } = finding(await examined(['connection-limit']), 'connection-limit')
        expect(broker).to.equal(2)
        expect(message).to.contain(`${setting}=1`)
      } finally {
        socket.destroy()
      }
    })
  }

  it('two brokers advertise the same Kafka address', async () => {
    await restartSecondBroker({ 'kafka.advertised': cluster.broker(1).kafkaAddress })
    const { findings } = await examined(['advertised-wrong-node'])
    expect(findings.filter(({ severity }) => severity === 'error').map(({ broker }) => broker)).to.deep.equal([2])
  })

  it('a broker is down, which is not the fault of its address', async () => {
    await cluster.broker(2).kill()
    expect(finding(await examined(['broker-down']), 'broker-down').broker).to.equal(2)
  })

  it('the node at the bootstrap address accepts connections, but serves no requests @slow', async () => {
    cluster.broker(2).isolate()
    try {
      await examined(['node-not-serving'], { bootstrap: [cluster.broker(2).address] })
    } finally {
      cluster.broker(2).heal()
    }
  })

  it('the quorum is lost', async () => {
    await cluster.controller(1).kill()
    const { passed } = await examined(['no-quorum', 'controller-down'], { timeoutMs: 2_000 })
    expect(passed.map(({ check }) => check)).to.deep.equal(['address', 'login', 'clock'])
  })

  it("the client's clock is ten minutes behind", async () => {
    const real = systemClock()
    const clock = { ...real, wallMs: () => real.wallMs() - 600_000 }
    const skewed = { clock, timers: systemTimers(), random: systemRandom(), network: grpcNetwork() }
    const { message } = finding(await examined(['clock-skew'], { ports: skewed }), 'clock-skew')
    expect(message).to.contain('The clock of this client is 10 min behind the clocks of all brokers')
  })

  it('the bootstrap addresses belong to two clusters', async () => {
    const other = await startCluster({ controllers: 1, brokers: 1 })
    try {
      await examined(['different-clusters'], { bootstrap: [...cluster.bootstrap, ...other.bootstrap] })
    } finally {
      await other.close()
    }
  })

  it('a risk in one topic is not remedied by weakening the default of all topics', async () => {
    const { admin } = await cluster.connect()
    const everyBroker = { scope: 'broker', name: '' } as const
    await admin.createTopics([
      { name: 'pair', replicationFactor: 2 },
      { name: 'single', replicationFactor: 1 }
    ])
    await admin.alterConfigs(everyBroker, { set: { 'min.insync.replicas': '2', 'log.flush.mode': 'replicated' } })
    const report = await examined(['single-replica', 'min-isr-equals-replicas', 'unflushed-single-copy'])
    await admin.alterConfigs(everyBroker, { unset: ['min.insync.replicas', 'log.flush.mode'] })
    for (const { name } of await admin.listTopics()) await admin.deleteTopic(name)
    expect(finding(report, 'min-isr-equals-replicas').nextStep)
      .to.contain('With 3 active brokers, you can run `weir topic alter pair --replication-factor 3`')
      .and.not.contain('--set')
    expect(finding(report, 'unflushed-single-copy').nextStep).to.equal(
      'Run `weir topic alter single --set flush.mode=sync`.'
    )
  })

  it('topics have settings that risk records or writes', async () => {
    const { admin } = await cluster.connect()
    const unclean = { 'unclean.leader.election.enable': 'true' }
    await admin.createTopics([
      { name: 'safe', replicationFactor: 2 },
      { name: 'single', replicationFactor: 1 },
      { name: 'unclean', replicationFactor: 2, configs: unclean },
      { name: 'strict', replicationFactor: 2, configs: { 'min.insync.replicas': '2' } }
    ])
    const report = await examined(['single-replica', 'unclean-election-enabled', 'min-isr-equals-replicas'])
    expect(report.findings.flatMap(({ topic }) => topic ?? [])).to.have.members(['single', 'unclean', 'strict'])
    expect(finding(report, 'unclean-election-enabled').nextStep).to.equal(
      'Run `weir topic alter unclean --set unclean.leader.election.enable=false`.'
    )
    for (const { name } of await admin.listTopics()) await admin.deleteTopic(name)
  })
})
