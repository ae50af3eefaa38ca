// Tests that commands validate a whole operation before they change anything, and that an operator's intent lasts.

import { expect } from 'chai'

import { addGroup } from '../../../src/cli/commands/group.ts'
import { addNode } from '../../../src/cli/commands/node.ts'
import { addQueue } from '../../../src/cli/commands/queue.ts'
import { restoreAll, useCluster } from '../../support/cluster-fixture.ts'
import { until } from '../../support/ledger.ts'
import { FakeWeir, run } from '../../unit/src/cli/fake-process.ts'

describe('guarded commands', () => {
  // With these settings, only a stop fences a broker, however busy the machine is.
  const fixture = useCluster({
    controllerConfig: { 'broker.session.timeout.ms': '20000', 'raft.snapshot.entries': '8' }
  })
  const admin = () => fixture.weir.admin
  const weir = (line: string) =>
    run([addGroup, addNode, addQueue], `${line} --timeout 60s`.split(' '), {
      weir: new FakeWeir(admin()),
      io: { sleep: () => new Promise((resolve) => setTimeout(resolve, 20)) }
    })
  const create = (...assignment: number[][]) =>
    admin().createTopic({ name: 't', assignment, configs: { 'min.insync.replicas': '2' } })
  const untilEqual = (read: () => Promise<readonly unknown[]>, expected: string) =>
    until(async () => {
      const found = (await read()).join()
      return found === expected ? undefined : `expected ${expected}, found ${found}`
    })
  const untilStates = (expected: string) =>
    untilEqual(async () => (await admin().describeCluster()).brokers.map(({ state }) => state), expected)
  const untilReasons = (id: number, controller: boolean, expected: string) =>
    untilEqual(async () => (await admin().canStop(id, { controller })).reasons.map(({ code }) => code), expected)
  async function restartBroker(id: number): Promise<void> {
    const epoch = async () => (await admin().describeCluster()).brokers[id - 1]!.brokerEpoch
    const before = await epoch()
    await fixture.cluster.broker(id).stop()
    await fixture.cluster.broker(id).start()
    await untilEqual(async () => [(await epoch()) > before], 'true')
  }

  beforeEach(async () => {
    for (const id of [1, 2, 3]) await admin().resumeBroker(id)
    if ((await admin().listTopics()).some(({ name }) => name === 't')) await admin().deleteTopic('t')
    await untilStates('active,active,active')
  })

  it('decommissions none of the brokers if one is unknown or too few would remain', async () => {
    await create([1, 2], [2, 3])
    for (const ids of ['2,3', '2,9']) {
      expect((await weir(`node decommission ${ids} --yes`)).code).to.equal(1)
      expect((await admin().describeCluster()).brokers.map(({ state }) => state)).not.to.include('draining')
      expect(await admin().listMoves()).to.deep.equal([])
    }
  })

  it('decommissions several brokers, which stay out of service after a restart', async () => {
    await create([2], [3])
    expect((await weir('node decommission 2,3 --yes')).code).to.equal(0)
    expect((await admin().listPartitions(['t'])).map(({ replicas }) => replicas)).to.deep.equal([[1], [1]])
    await restartBroker(2)
    await untilStates('active,draining,draining')
  })

  it('ends a waiting decommission when the broker is resumed', async () => {
    await create([1, 2])
    // Broker 3 is drained, so the move cannot finish.
    await admin().drainBroker(3)
    await admin().movePartitions([{ topic: 't', partition: 0, replicas: [1, 3] }])
    const waiting = weir('node decommission 2 --yes')
    await untilStates('active,draining,draining')
    expect((await weir('node resume 2')).err).to.contain('still moving off broker 2: t:0')
    expect((await waiting).err).to.contain('broker 2 was resumed')
    await untilStates('active,active,draining')
  })

  it('lets a restarted broker rejoin the ISR while it is being decommissioned', async () => {
    await admin().decommissionBroker(2)
    // Broker 3 is drained, so the move cannot finish, and the partition depends on broker 2.
    await admin().drainBroker(3)
    await create([1, 2])
    await admin().movePartitions([{ topic: 't', partition: 0, replicas: [1, 3] }])
    await restartBroker(2)
    await untilStates('active,draining,draining')
    await untilEqual(async () => (await admin().listPartitions(['t']))[0]!.isr.toSorted((a, b) => a - b), '1,2')
  })

  it('drains below min.insync.replicas only with --force', async () => {
    await create([1, 2])
    const refused = await weir('node drain 2')
    expect(refused.code).to.equal(1)
    expect(refused.err).to.contain('min.insync.replicas').and.contain('t:0').and.contain('--force')
    await untilStates('active,active,active')
    const forced = await weir('node drain 2 --force')
    expect(forced.code).to.equal(0)
    expect(forced.err).to.contain('t:0')
    expect((await weir('node can-stop 2')).code).to.equal(0)
    expect((await weir('node drain 2')).code).to.equal(0)
  })

  it('accepts only one of two simultaneous drains', async () => {
    await create([1, 2, 3])
    const results = await Promise.all([weir('node drain 2'), weir('node drain 3')])
    expect(results.map(({ code }) => code)).to.have.members([0, 1])
  })

  it('keeps a broker drained across restarts of the controllers, and a standby after its own, until it is resumed', async () => {
    expect((await weir('node drain 2')).code).to.equal(0)
    await Promise.all(fixture.cluster.controllers.map((node) => node.kill()))
    await restoreAll(fixture.cluster)
    const asksToResume = (list: 'problems' | 'notices') => async () => [
      JSON.stringify((await admin().describeHealth())[list] ?? []).includes('weir node resume 2')
    ]
    await untilStates('active,draining,active')
    await untilEqual(asksToResume('problems'), 'true')
    await restartBroker(2)
    await untilStates('active,active,active')
    await untilEqual(asksToResume('notices'), 'true')
    await admin().resumeBroker(2)
    await restartBroker(2)
    await untilStates('active,active,active')
    await untilEqual(asksToResume('notices'), 'false')
  })

  it('ends a drain at the next restart if the SDK does not ask for more, as in release 0.3', async () => {
    await admin().drainBroker(2)
    await restartBroker(2)
    await untilStates('active,active,active')
  })

  it('finds a stop unsafe while another broker or controller is down', async () => {
    await create([1, 2, 3])
    expect((await weir('node can-stop 1 --wait 60s')).code).to.equal(0)
    await fixture.cluster.broker(3).stop()
    await fixture.cluster.controller(3).kill()
    await untilReasons(1, false, 'under-min-isr')
    await untilReasons(1, true, 'no-majority')
    for (const kind of ['', ' --controller']) {
      expect((await weir(`node can-stop 1${kind} --allow-downtime`)).code).to.equal(4)
      expect((await weir(`node can-stop 3${kind} --wait 60s`)).code).to.equal(0)
    }
  })

  for (const kind of ['group', 'queue']) {
    it(`resets no offset of a ${kind} if one partition fails`, async () => {
      await create([1, 2, 3])
      const reset = `${kind} reset ${kind} --to start --topic t --format json`
      await untilEqual(async () => [(await weir(reset)).code], '0')
      expect((await weir(`${reset} --topic t:7 --execute`)).code).to.equal(1)
      expect((await weir(reset)).json()).to.have.nested.property('partitions[0].oldOffset', -1)
    })
  }
})

describe('a stop reservation', () => {
  const fixture = useCluster({ controllers: 1, brokers: 2, controllerConfig: { 'broker.session.timeout.ms': '20000' } })

  it('clears only one of two nodes that ask at once, until that node has stopped', async () => {
    const { admin } = fixture.weir
    const checks = await Promise.all([1, 2].map((id) => admin.canStop(id, { reserve: true })))
    expect(checks.flatMap(({ reasons }) => reasons.map(({ code }) => code))).to.deep.equal(['reserved'])
    const [first, second] = checks[0]!.safe ? [1, 2] : [2, 1]
    expect(await admin.canStop(first, { reserve: true })).to.include({ safe: true })
    expect(await admin.canStop(second)).to.include({ safe: false })
    await fixture.cluster.broker(first).restart()
    await until(async () => (await admin.canStop(second)).reasons[0]?.message)
  })
})
