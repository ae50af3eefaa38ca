// Tests the command line during outages of a real cluster: `weir cluster health`, and commands that must report a
// timeout instead of hanging.

import { expect } from 'chai'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { GroupShard } from '../../../broker/group/group-shard.ts'
import { allCommands } from '../../../src/cli/command-list.ts'
import { connect } from '../../../src/client/index.ts'
import { FAIL_FAST_VARIABLE } from '../../../src/lib/observe/internal-errors.ts'
import { startCluster, type Cluster, type ClusterOptions } from '../../../src/testing/cluster.ts'
import { run, type CommandResult } from '../../unit/src/cli/fake-process.ts'
import { activeController } from '../../support/cluster-fixture.ts'
import { injectBug, restoreMethods } from '../../support/injected-bugs.ts'
import { pause, until } from '../../support/ledger.ts'
import { TcpProxy } from '../../support/tcp-proxy.ts'

interface Report {
  readonly healthy: boolean
  readonly problems: readonly { readonly code: string; readonly message: string }[]
}

describe('the command line during an outage', () => {
  let cluster: Cluster
  const start = async (options: ClusterOptions = {}) => {
    cluster = await startCluster({ topics: [{ name: 't', partitions: 3 }], ...options })
  }
  afterEach(() => cluster.close())

  const weirAt = async (bootstrap: readonly string[], ...args: readonly string[]): Promise<CommandResult> =>
    run(await allCommands(), [...args, '--bootstrap', bootstrap.join()], { io: { connect, sleep: pause } })
  const weir = (...args: readonly string[]) => weirAt(cluster.bootstrap, ...args)
  const health = async () => (await weir('cluster', 'health', '--format', 'json')).json() as Report
  const untilProblem = (code: string, text: string) =>
    until(async () => {
      const report = await health()
      const isReported =
        !report.healthy && report.problems.some((one) => one.code === code && one.message.includes(text))
      return isReported ? undefined : JSON.stringify(report)
    })

  it('reports that one of three controllers is down, and exits 4 only with --check or --wait', async () => {
    await start()
    const active = await activeController(cluster, await cluster.connect())
    const standby = cluster.controllers.find((node) => node !== active)!
    await standby.kill()
    await untilProblem('controller-down', `controller ${standby.id} (${standby.address})`)
    expect((await weir('cluster', 'health')).code).to.equal(0)
    expect((await weir('cluster', 'health', '--check')).code).to.equal(4)
    expect((await weir('cluster', 'health', '--wait', '500ms')).code).to.equal(4)
    const waiting = weir('cluster', 'health', '--wait', '30s')
    await standby.start()
    expect((await waiting).code).to.equal(0)
  })

  it('reports a stopped controller without waiting for the election timeout', async () => {
    await start({ brokers: 1, topics: [], controllerConfig: { 'raft.election.timeout.ms': '60000' } })
    const active = await activeController(cluster, await cluster.connect())
    const standby = cluster.controllers.find((node) => node !== active)!
    await standby.stop()
    expect((await health()).problems.map(({ code }) => code)).to.deep.equal(['controller-down'])
    await standby.start()
    expect((await weir('cluster', 'health', '--wait', '30s')).code).to.equal(0)
  })

  it('reports a cluster in which no broker is registered', async () => {
    await start({ controllers: 1, brokers: 1, topics: [] })
    await cluster.broker(1).stop()
    await using client = await connect({ bootstrap: [cluster.controller(1).address], lazy: true })
    await until(async () =>
      (await client.admin.decommissionBroker(1)).forgotten ? undefined : 'the broker is not fenced'
    )
    expect((await client.admin.describeHealth()).problems.map(({ code }) => code)).to.deep.equal(['no-brokers'])
  })

  it('reports a coordinator that cannot load its log', async () => {
    await start({ controllers: 1, brokers: 1, brokerConfig: { 'offsets.topic.num.partitions': '1' } })
    expect((await weir('group', 'reset', 'g', '--topic', 't', '--to', 'start', '--execute')).code).to.equal(0)
    await cluster.broker(1).stop()
    const failFast = process.env[FAIL_FAST_VARIABLE]
    process.env[FAIL_FAST_VARIABLE] = '0'
    injectBug(GroupShard.prototype, 'replay', { times: Infinity })
    try {
      await cluster.broker(1).start()
      await untilProblem('coordinators-unavailable', '1 coordinator on broker 1')
    } finally {
      restoreMethods()
      process.env[FAIL_FAST_VARIABLE] = failFast
    }
    expect((await weir('cluster', 'health', '--wait', '30s')).code).to.equal(0)
  })

  it('lists the nodes that are down when there is no quorum, via a broker or the remaining controller', async () => {
    await start()
    const dead = [cluster.controller(1), cluster.controller(2), cluster.broker(3)]
    await Promise.all(dead.map((node) => node.kill()))
    await Promise.all(
      [cluster.broker(1), cluster.controller(3)].map(async ({ address }) => {
        const [text, json, checked, quorum] = await Promise.all([
          weirAt([address], 'cluster', 'health'),
          weirAt([address], 'cluster', 'health', '--format', 'json'),
          weirAt([address], 'cluster', 'health', '--check'),
          weirAt([address], 'quorum', 'status', '--timeout', '2s')
        ])
        for (const node of dead) expect(text.out).to.contain(`${node.kind} ${node.id} (${node.address})`)
        expect(text.out).not.to.contain('controller 3 (')
        expect(text.err).to.contain('1 of 3 controllers').and.not.to.contain('weir cluster health')
        expect([text.code, json.code, checked.code]).to.deep.equal([3, 3, 4])
        expect(json.json()).to.nested.include({ healthy: false, 'error.code': 'REQUEST_TIMED_OUT' })
        expect(quorum.err).not.to.contain('weir quorum status')
      })
    )
  })

  it('reports isolated nodes, including the node that the command contacts first', async () => {
    await start()
    const active = await activeController(cluster, await cluster.connect())
    active.isolate()
    cluster.broker(1).isolate()
    await untilProblem('controller-down', `controller ${active.id}`)
    await untilProblem('broker-inactive', `broker 1 (${cluster.broker(1).address}) is fenced`)
  })

  it('reports through a controller when every broker is down, and names internal topics', async () => {
    await start({ controllers: 1, brokers: 1, brokerConfig: { 'offsets.topic.num.partitions': '2' } })
    await weir('group', 'describe', 'g')
    expect((await weir('cluster', 'health')).out).to.contain('warning: __consumer_offsets has 1 of 3 replicas')
    await cluster.broker(1).kill()
    await until(async () => {
      const { out, err } = await weirAt([cluster.controller(1).address], 'cluster', 'health')
      return /5 partitions have no leader[^]*__consumer_offsets/.test(out) ? undefined : out + err
    })
  })

  it('reports a leader that the controller can reach but clients cannot', async () => {
    const proxy = await TcpProxy.start()
    proxy.isDown = true
    try {
      await start({ controllers: 1, brokers: 1, topics: [], brokerConfig: { advertised: proxy.address } })
      expect((await health()).healthy).to.equal(false)
      await untilProblem('broker-unreachable', `broker 1 (${proxy.address})`)
      proxy.target = cluster.controller(1).address
      proxy.isDown = false
      await untilProblem('broker-unreachable', 'the address belongs to controller 1')
      proxy.target = cluster.broker(1).address
      expect((await weir('cluster', 'health', '--wait', '20s')).code).to.equal(0)
    } finally {
      await proxy.close()
    }
  })

  it('reports a partition that commits nothing because a disk hangs', async () => {
    await start({ controllers: 1, brokers: 1, topics: [] })
    const { disk } = cluster.broker(1)
    const create = disk.createNow.bind(disk)
    const open = disk.open.bind(disk)
    let hang = Promise.resolve()
    const hanging = (path: string, file: ReturnType<typeof create>) => {
      const sync = file.sync.bind(file)
      if (/[.]log$|journal[.]\d$/.test(path)) file.sync = () => hang.then(sync)
      return file
    }
    disk.createNow = (path) => hanging(path, create(path))
    disk.open = async (path, options) => hanging(path, await open(path, options))
    const client = await cluster.connect()
    await client.admin.createTopic({ name: 'hung' })
    const producer = client.producer()
    await producer.send({ topic: 'hung', value: 'a' })
    let release = () => {}
    hang = new Promise((resolve) => {
      release = resolve
    })
    const sent = producer.send({ topic: 'hung', value: 'b' })
    try {
      await untilProblem('partitions-stalled', 'broker 1')
    } finally {
      release()
    }
    await sent
    expect((await health()).healthy).to.equal(true)
  })

  it('waits until a controller that restarted with an empty directory can vote', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'weir-health-'))
    try {
      await start({ brokers: 1, directory })
      const node = cluster.controller(2)
      await node.stop()
      rmSync(node.directory, { recursive: true })
      await node.start()
      expect((await weir('cluster', 'health', '--wait', '30s')).code).to.equal(0)
      // The quorum now depends on the vote of controller 2.
      await cluster.controller(1).kill()
      expect((await weir('topic', 'create', 'later', '--timeout', '20s')).code).to.equal(0)
    } finally {
      await cluster.close()
      rmSync(directory, { recursive: true })
    }
  })

  it('lists a range of replication factors for a topic whose partitions differ', async () => {
    await start({ controllers: 1, topics: [{ name: 't', partitions: 2, replicationFactor: 3 }] })
    expect((await weir('partition', 'move', 't:1', '--to', '2', '--timeout', '30s')).code).to.equal(0)
    expect((await weir('topic', 'list')).out).to.match(/^t +2 +1-3 /m)
    expect((await weir('topic', 'list', '--format', 'json')).json()).to.nested.include({
      'topics[0].replicationFactor': 1,
      'topics[0].maxReplicationFactor': 3
    })
    const { admin } = await cluster.connect()
    expect(await admin.createTopic({ name: 't', ifNotExists: true })).to.include({ replicationFactor: 1 })
  })

  describe('without a group coordinator', () => {
    /** Starts two brokers. One has the only replica of `__consumer_offsets`, and the other has topic `t`. */
    async function startWithCoordinator() {
      await start({
        controllers: 1,
        brokers: 2,
        topics: [],
        brokerConfig: {
          'offsets.topic.num.partitions': '1',
          'offsets.topic.replication.factor': '1'
        }
      })
      await weir('group', 'describe', 'g')
      const coordinator = cluster.broker(await cluster.leaderOf('__consumer_offsets', 0))
      const client = await cluster.connect()
      await client.admin.createTopic({ name: 't', assignment: [[3 - coordinator.id]] })
      return { coordinator, client }
    }

    it('`weir consume --group` exits 3 after --timeout', async () => {
      const { coordinator } = await startWithCoordinator()
      await coordinator.kill()
      const ran = await Promise.race([weir('consume', 't', '--group', 'g', '--timeout', '2s'), pause(12_000)])
      expect(ran?.code).to.equal(3)
      expect(ran?.err).to.contain('the coordinator for group g did not become available').and.to.contain('2000 ms')
    })

    it('an SDK consumer emits a warning, and joins when the coordinator is back', async () => {
      const { coordinator, client } = await startWithCoordinator()
      await client.producer().send({ topic: 't', value: 'v' })
      await coordinator.kill()
      await using impatient = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 2_000 })
      const warned = once(process, 'warning')
      const consumer = impatient.consumer({ group: 'g', topics: ['t'] })
      expect((await warned)[0]).to.include({ code: 'WEIR_COORDINATOR_TIMEOUT' })
      await coordinator.start()
      expect(await consumer.poll(30_000)).to.have.length(1)
    })

    it('`weir consume --group` warns and continues if it has already joined the group', async () => {
      const { coordinator, client } = await startWithCoordinator()
      let out = ''
      let err = ''
      const args = ['consume', 't', '--group', 'g', '--max', '2', '--timeout', '2s']
      const running = run(await allCommands(), [...args, '--bootstrap', cluster.bootstrap.join()], {
        io: {
          connect,
          note: (text) => {
            err += text
          },
          out: (text) => Promise.resolve(void (out += Buffer.from(text).toString()))
        }
      })
      await client.producer().send({ topic: 't', value: 'first' })
      await until(() => Promise.resolve(out.includes('first') ? undefined : out))
      await coordinator.kill()
      await until(() =>
        Promise.resolve(err.includes('warning: the coordinator for group g did not become available') ? undefined : err)
      )
      await coordinator.start()
      await cluster.ready()
      await client.producer().send({ topic: 't', value: 'second' })
      expect((await running).code).to.equal(0)
    })
  })
})
