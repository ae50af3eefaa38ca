// Runs every procedure of docs/recovery.md on real processes, with the commands that the page contains.

import { expect } from 'chai'
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { connect } from '../../../src/client/index.ts'
import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { testGuide, type Step } from './guide.ts'
import type { OperatedCluster } from './operated-cluster.ts'

const QUARANTINE_ENTRY = '/var/lib/weir/broker/quarantine/flights-0.1767225600000.committed'

/** Runs steps 3 and 4 of the quorum recovery, with controller 1 as the survivor. */
async function recoverQuorum(cluster: OperatedCluster, step: Step): Promise<void> {
  expect(await step(/quorum recover .*yaml$/, { confirms: true })).to.contain('created a new quorum')
  for (const node of cluster.controllers.slice(1)) cluster.replaceDisk(node)
  await cluster.start(...cluster.controllers)
}

/** Runs a second broker 1 on `dir` until it exits. */
async function runCopy(cluster: OperatedCluster, dir: string) {
  const ports = new PortReservations()
  try {
    const config = JSON.parse(readFileSync(cluster.broker(1).configFile, 'utf8')) as Record<string, unknown>
    for (const key of ['listen', 'kafka.listen', 'http']) config[key] = `127.0.0.1:${await ports.reserve()}`
    writeFileSync(join(cluster.dir, 'copy.json'), JSON.stringify({ ...config, 'data.dir': dir }))
    return await cluster.shell('weir broker --config copy.json')
  } finally {
    await ports.release()
  }
}

const waitForLeader = (cluster: OperatedCluster, id: number) =>
  cluster.waitUntil(`leader ${id}`, async (admin) => (await admin.listPartitions(['flights']))[0]!.leader === id)
const waitForOneReport = (cluster: OperatedCluster) =>
  cluster.waitUntil(
    'a log report',
    async (admin) => (await admin.listPartitions(['flights']))[0]!.comparedLogs?.length === 1
  )
const waitForStrays = (cluster: OperatedCluster, brokers: number) =>
  cluster.waitUntil(`${brokers} brokers with strays`, async (admin) => {
    const { healthy, notices = [] } = await admin.describeHealth()
    return (brokers > 0 || healthy) && notices.filter(({ code }) => code === 'stray-replicas').length === brokers
  })

describe('the manual: the recovery guide', () => {
  const procedure = testGuide('docs/recovery.md', ['Replacing a disk, and disaster recovery', 'Failure scenarios'])

  procedure(['Lost broker disk'], { controllers: 1, brokers: 2 }, async (cluster, step) => {
    await cluster.createTopic('flights', [1, 2])
    await cluster.stop(cluster.broker(1))
    await waitForLeader(cluster, 2)
    expect(await step(/partition list/)).to.contain('flights')
    cluster.replaceDisk(cluster.broker(1))
    await cluster.start(cluster.broker(1))
    await step(/health --wait/)
    await cluster.stop(cluster.broker(2))
    await cluster.expectValues('flights', ['first'])
  })

  procedure(
    ['Moving a broker', 'Missing volume or older copy'],
    { controllers: 1, brokers: 1 },
    async (cluster, step) => {
      const broker = cluster.broker(1)
      const restartOn = async (volume: string | undefined) => {
        await cluster.stop(broker)
        const removed = cluster.replaceDisk(broker)
        if (volume !== undefined) cpSync(volume, broker.dir, { recursive: true })
        await cluster.start(broker)
        return removed
      }
      for (const topic of ['flights', 'gates']) await cluster.createTopic(topic, [1])
      const old = await restartOn(undefined)
      await restartOn(old)
      await cluster.expectValues('flights', ['first'])

      const { code, err, out } = await runCopy(cluster, old)
      expect(`${out}${err}`).to.contain(`already active at ${broker.grpc}, and this process has an older copy`)
      expect(code).to.equal(70)
      await cluster.waitUntilHealthy()

      await restartOn(old)
      await waitForOneReport(cluster)
      expect(await step(/--restored/, { confirms: true })).to.contain(
        'flights:0: the election loses any acknowledged records from offset 1'
      )
      for (const topic of ['flights', 'gates']) await cluster.expectValues(topic, ['first'])
      const { losses } = await cluster.use(({ admin }) => admin.listDataLosses())
      expect(losses.map(({ topic }) => topic)).to.have.members(['flights', 'gates'])
    }
  )

  procedure(['Lost controller disk', 'Power loss on all machines'], { controllers: 3, brokers: 2 }, async (cluster) => {
    await cluster.createTopic('flights', [1, 2])
    await cluster.waitUntilHealthy()
    await cluster.kill(cluster.controller(1))
    cluster.replaceDisk(cluster.controller(1))
    await cluster.start(cluster.controller(1))
    // The active controller may still report the state of the old process until it replicates a change.
    await cluster.createTopic('later', [1])
    await cluster.waitUntilHealthy()
    await cluster.stop(cluster.controller(2))
    await cluster.createTopic('needs-its-vote', [2])

    await cluster.kill(...cluster.controllers, ...cluster.brokers)
    await cluster.start(...cluster.controllers, ...cluster.brokers)
    for (const topic of ['flights', 'later', 'needs-its-vote']) await cluster.expectValues(topic, ['first'])
  })

  procedure(['Giving up corrupt records'], { controllers: 1, brokers: 1 }, async (cluster, step) => {
    const broker = cluster.broker(1)
    await cluster.createTopic('flights', [1])
    await cluster.send('flights', 'second')
    await cluster.stop(broker)
    const segment = join(broker.dir, 'flights-0', `${'0'.repeat(20)}.log`)
    const bytes = readFileSync(segment)
    bytes[bytes.indexOf('first')]! ^= 1
    writeFileSync(segment, bytes)
    await cluster.start(broker)
    await waitForLeader(cluster, 1)
    expect(await step(/loss accept flights/, { confirms: true, replace: { 1200: '0' } })).to.contain('gave up offset 0')
    await step(/loss acknowledge flights/)
    await cluster.waitUntilHealthy()
    await cluster.expectValues('flights', ['second'])
  })

  procedure(['Permanently lost broker'], { controllers: 1, brokers: 3 }, async (cluster, step) => {
    await cluster.createTopic('flights', [3, 1])
    await cluster.kill(cluster.broker(3))
    await waitForLeader(cluster, 1)
    // After a clean restart, the election needs no comparison, so the decommission reports no loss.
    await cluster.stop(cluster.broker(1))
    await cluster.start(cluster.broker(1))
    await waitForLeader(cluster, 1)
    expect(await step(/node decommission/, { confirms: true })).to.contain('unregistered broker 3')
    await cluster.waitUntilHealthy()
    await cluster.stop(cluster.broker(1))
    await cluster.expectValues('flights', ['first'])
  })

  procedure(['Rolled-back controller disk'], { controllers: 3, brokers: 1 }, async (cluster, step) => {
    const intact = cluster.controller(1)
    const faulty = cluster.controller(2)
    const lagging = cluster.controller(3)
    await cluster.createTopic('old', [1])
    await cluster.waitUntilHealthy()
    const snapshot = join(cluster.dir, 'snapshot')
    await cluster.stop(faulty)
    cpSync(faulty.dir, snapshot, { recursive: true })
    await cluster.start(faulty)
    await cluster.createTopic('on-all', [1])
    await cluster.waitUntilHealthy()
    await cluster.stop(lagging)
    await cluster.createTopic('flights', [1])
    await cluster.stopAll()
    cluster.replaceDisk(faulty)
    cpSync(snapshot, faulty.dir, { recursive: true })
    await cluster.start(faulty, lagging, cluster.broker(1))
    await waitForStrays(cluster, 1)
    await cluster.expectExit(intact, 'the quorum has lost')

    await cluster.stopAll()
    await recoverQuorum(cluster, step)
    await step(/^mv /)
    await cluster.start(cluster.broker(1))
    for (const topic of ['old', 'flights']) await cluster.expectValues(topic, ['first'])
    await waitForStrays(cluster, 0)
  })

  procedure(['Loss of all controllers'], { controllers: 1, brokers: 1 }, async (cluster, step) => {
    await cluster.createTopic('flights', [1])
    await cluster.kill(cluster.controller(1), cluster.broker(1))
    cluster.replaceDisk(cluster.controller(1))
    await cluster.start(cluster.controller(1))
    await cluster.expectExit(cluster.broker(1), 'the controllers have no record of its data directory')
    const old = cluster.replaceDisk(cluster.broker(1))
    // A connection that has reached only a controller waits for the broker.
    await using weir = await connect({ bootstrap: [cluster.controller(1).grpc], timeoutMs: 60_000 })
    await Promise.all([weir.admin.createTopic({ name: 'flights', partitions: 1 }), cluster.start(cluster.broker(1))])
    await step(/log export/, { replace: { [QUARANTINE_ENTRY]: join(old, 'flights-0') } })
    await step(/produce/)
    await cluster.expectValues('flights', ['first'])
  })

  const unclean = ['Unclean leader election', 'Quarantine', 'Exporting records']
  procedure(unclean, { controllers: 1, brokers: 2 }, async (cluster, step) => {
    await cluster.createTopic('flights', [1, 2])
    await cluster.stop(cluster.broker(2))
    await cluster.send('flights', 'lost')
    await cluster.stop(cluster.broker(1))
    await cluster.start(cluster.broker(2))
    await waitForOneReport(cluster)
    await step(/elect .* --dry-run/)
    await waitForLeader(cluster, -1)
    await step(/elect .*:0$/, { confirms: true })
    await cluster.expectValues('flights', ['first'])

    await cluster.start(cluster.broker(1))
    await cluster.waitUntil('a full ISR', async (admin) => (await admin.listPartitions([], true)).length === 0)
    const quarantine = join(cluster.broker(1).dir, 'quarantine')
    const entry = readdirSync(quarantine).find((name) => name.endsWith('.committed'))!
    expect(await step(/log quarantine/)).to.contain(entry)
    await step(/log export/, { replace: { [QUARANTINE_ENTRY]: join(quarantine, entry) } })
    await step(/produce/)
    await cluster.expectValues('flights', ['first', 'check', 'lost'])
  })

  const recovery = ['Recovering the quorum', 'Effects of lost metadata']
  procedure(recovery, { controllers: 3, brokers: 2 }, async (cluster, step) => {
    await cluster.createTopic('flights', [1, 2])
    await cluster.waitUntilHealthy()
    await cluster.stop(cluster.controller(1))
    await cluster.createTopic('unknown', [2])
    await cluster.stop(cluster.broker(1))
    await cluster.send('flights', 'only on broker 2')
    await cluster.kill(...cluster.controllers)

    const status = await (await fetch(`http://${cluster.broker(2).http}/status`)).text()
    await cluster.stopAll()
    const lastIndex = /last index +(\d+)/.exec(await step(/quorum recover .* --dry-run/))![1]
    expect(Number(/"metadataOffset": ?(\d+)/.exec(status)![1])).to.be.above(Number(lastIndex))
    await recoverQuorum(cluster, step)
    expect(await step(/quorum status/)).to.match(/leader +\d/)
    await step(/topic alter/)

    await cluster.start(cluster.broker(1))
    await waitForOneReport(cluster)
    const explanation = (await step(/explain/)).replaceAll(/\s+/g, ' ')
    expect(explanation).to.contain('waits for broker 2').and.contain('Start broker 2').and.not.contain('unclean')
    await cluster.start(cluster.broker(2))
    await cluster.expectValues('flights', ['first', 'only on broker 2'])
    expect((await cluster.use(({ admin }) => admin.describeTopic('flights'))).configs).to.include({
      'retention.ms': '-1'
    })

    await waitForStrays(cluster, 1)
    expect(await step(/health$/)).to.contain('warning: broker 2 has 1 stray replica,')
    await cluster.succeed('rm -r cluster/broker-2/unknown-0.*-stray')
    await waitForStrays(cluster, 0)

    expect(await step(/health$/)).to.contain('--unset log.cleanup.paused')
    await step(/log.cleanup.paused/)
    expect(await step(/health$/)).not.to.contain('log.cleanup.paused')
  })
})
