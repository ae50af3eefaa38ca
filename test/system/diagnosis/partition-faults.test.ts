// Stages faults of partitions and brokers on a real cluster. `explain` must name the cause of each, and no other.

import { expect } from 'chai'
import { afterEach, describe, it } from 'mocha'

import { deferred, noop } from '../../../src/lib/base/async.ts'
import type { FindingCode } from '../../../src/client/types.ts'
import { RESERVE_FILE } from '../../../src/lib/storage/file-names.ts'
import type { MemoryDisk } from '../../../src/testing/memory-disk.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { until } from '../../support/ledger.ts'
import { diagnosed, finding, write } from './verdicts.ts'

const HOUR_MS = 3_600_000

describe('explain names the cause of a fault in a partition or broker @slow', () => {
  const fixture = useCluster({
    controllers: 1,
    brokerConfig: { 'log.min.free.bytes': '1000000', 'log.tail.cache.bytes': '0' }
  })
  let topic = ''
  let topics = 0
  const diskOf = (id: number) => fixture.cluster.broker(id).disk as MemoryDisk
  const explained = (causes: readonly FindingCode[], notes?: readonly FindingCode[]) =>
    diagnosed(() => fixture.weir.admin.explain({ topic, partition: 0 }), causes, notes)
  const explainedBroker = (broker: number, causes: readonly FindingCode[]) =>
    diagnosed(() => fixture.weir.admin.explain({ broker }), causes)

  /** Creates a topic with one partition, and checks that nothing is reported before the fault. */
  async function create(replicas: readonly number[], records: number, configs: Record<string, string> = {}) {
    topic = `t${++topics}`
    await fixture.weir.admin.createTopic({ name: topic, assignment: [replicas], configs })
    await write(fixture.weir, topic, records)
    await explained([])
  }

  /** Waits for the reserve file, which a broker creates a second after its start, and leaves no free space. */
  async function fillDisk(id: number): Promise<void> {
    const isReserve = ({ path, size }: { path: string; size: number }) => path.endsWith(RESERVE_FILE) && size > 0
    await until(() => Promise.resolve(diskOf(id).view().some(isReserve) ? undefined : 'there is no reserve file'))
    const used = diskOf(id)
      .view()
      .reduce((sum, { size }) => sum + size, 0)
    diskOf(id).setCapacity(used)
  }

  afterEach(async () => {
    const { admin } = fixture.weir
    for (const id of [1, 2, 3]) diskOf(id).setCapacity(Infinity)
    for (const { name } of await admin.listTopics()) await admin.deleteTopic(name)
    for (const id of [1, 2, 3]) await explainedBroker(id, [])
  })

  it('no fault: nothing is reported', async () => {
    await create([1, 2, 3], 5)
    const { findings, skipped, summary } = await explained([])
    expect(summary).to.contain('Broker 1 leads t1:0 in epoch 0, with 3 of 3 replicas in sync')
    expect(findings.map(({ code }) => code)).to.deep.equal(['retention-not-reached'])
    expect(skipped).to.deep.equal([])
  })

  it('the broker with the only replica is down', async () => {
    await create([3], 1)
    await fixture.cluster.broker(3).kill()
    const noLeader = finding(await explained(['no-leader']), 'no-leader')
    expect(noLeader).to.include({ broker: 3, nextStep: 'Start broker 3.' })
    const broker = await explainedBroker(3, ['broker-down', 'leaderless'])
    expect(finding(broker, 'leaderless').message).to.contain(`${topic}:0`)
    expect(finding(broker, 'last-broker-change').message).to.match(/fenced/)
  })

  it('all in-sync replicas went down at once', async () => {
    await create([1, 2], 1)
    await fixture.cluster.controller(1).kill()
    await Promise.all([1, 2].map((id) => fixture.cluster.broker(id).kill()))
    await fixture.cluster.controller(1).start()
    expect(finding(await explained(['no-leader']), 'no-leader').nextStep).to.match(/^Start brokers 1 and 2\./)
  })

  it('only an out-of-sync replica is left', async () => {
    await create([1, 2], 3)
    await fixture.cluster.broker(2).stop()
    await explained(['replica-down'])
    await write(fixture.weir, topic, 2)
    await fixture.cluster.broker(1).kill()
    await explained(['no-leader'])
    await fixture.cluster.broker(2).start()
    await fixture.cluster.ready()
    await until(async () => {
      const { nextStep = '' } = finding(await explained(['no-leader']), 'no-leader')
      return /^Start broker 1\. Only if .*--unclean.*at offset 3 on broker 2\.$/.test(nextStep) ? undefined : nextStep
    })
  })

  it('the leader crashed, and a follower took over', async () => {
    await create([1, 2, 3], 1)
    await fixture.cluster.broker(1).kill()
    const diagnosis = await explained(['replica-down'], ['last-leader-change'])
    expect(finding(diagnosis, 'replica-down').broker).to.equal(1)
    expect(finding(diagnosis, 'last-leader-change').message).to.match(/broker 1.*broker 2|broker 2.*broker 1/i)
  })

  it('a follower is down, which leaves fewer replicas than min.insync.replicas', async () => {
    await create([1, 2], 3, { 'min.insync.replicas': '2' })
    await fixture.cluster.broker(2).kill()
    const { message, nextStep } = finding(await explained(['under-min-isr', 'replica-down']), 'under-min-isr')
    expect(message).to.contain('only 1 in-sync replica (broker 1) and min.insync.replicas is 2')
    expect(nextStep).to.contain('Bring broker 2 back in sync').and.contain('they are lost if broker 1 fails')
  })

  it("the leader's disk is full", async () => {
    await create([1], 3)
    await fillDisk(1)
    expect(finding(await explained(['disk-full']), 'disk-full').broker).to.equal(1)
    const { message } = finding(await explainedBroker(1, ['disk-full']), 'disk-full')
    expect(message).to.contain('log.min.free.bytes (976.6 KiB)').and.contain(`taken by ${topic} (`)
  })

  it("a follower's disk is full", async () => {
    await create([1, 2, 3], 1)
    await fillDisk(3)
    await write(fixture.weir, topic, 40, { bytes: 100_000 })
    expect(finding(await explained(['replica-disk-full']), 'replica-disk-full').broker).to.equal(3)
  })

  it("a follower's disk returns I/O errors", async () => {
    await create([1, 2, 3], 1)
    for (let count = 0; count < 50; count++) {
      for (const operation of ['write', 'open'] as const)
        diskOf(2).failNext(operation, new RegExp(`${topic}-0/.*log$`), 'EIO')
    }
    await write(fixture.weir, topic, 3, { bytes: 100_000 })
    expect(finding(await explained(['replica-failed']), 'replica-failed').broker).to.equal(2)
  })

  it("the leader's disk hangs", async () => {
    const disk = diskOf(1)
    const createNow = disk.createNow.bind(disk)
    let hang = Promise.resolve()
    disk.createNow = (path) => {
      const file = createNow(path)
      const sync = file.sync.bind(file)
      file.sync = () => hang.then(sync)
      return file
    }
    await create([1], 1)
    disk.createNow = createNow
    const released = deferred<void>()
    hang = released.promise
    // A batch of this size is flushed in its segment, and not in the journal.
    const written = write(fixture.weir, topic, 1, { bytes: 500_000 })
    try {
      expect(finding(await explained(['disk-holds-high-watermark']), 'disk-holds-high-watermark').broker).to.equal(1)
    } finally {
      released.resolve()
      await written
    }
  })

  it('a record on disk is corrupt', async () => {
    await create([1], 0)
    await write(fixture.weir, topic, 1, { bytes: 500_000 })
    const path = `${fixture.cluster.broker(1).directory}/${topic}-0/${'0'.repeat(20)}.log`
    diskOf(1)
      .openNow(path)
      .writeNow([Buffer.from('?')], 1_000)
    await using consumer = fixture.weir.consumer({ topics: [topic], from: 'start' })
    await consumer.poll(60_000).catch(noop)
    expect(finding(await explained(['records-corrupt']), 'records-corrupt').message).to.contain('offsets 0 to 0')
  })

  it('a broker was drained and never resumed', async () => {
    await create([1, 2, 3], 1)
    await fixture.weir.admin.drainBroker(2)
    const { nextStep } = finding(await explainedBroker(2, ['broker-draining', 'under-replicated']), 'broker-draining')
    expect(nextStep).to.contain('`weir node resume 2`')
    await explained(['replica-draining'])
    await fixture.weir.admin.resumeBroker(2)
  })

  it('a throttle slows down the new replica of a move', async () => {
    await create([1], 0)
    const { admin } = fixture.weir
    await admin.alterConfigs({ scope: 'broker', name: '1' }, { set: { 'move.max.bytes.per.second': '20000' } })
    for (let batch = 0; batch < 50; batch++) await write(fixture.weir, topic, 1, { bytes: 50_000 })
    await admin.movePartitions([{ topic, partition: 0, replicas: [1, 2] }])
    const { broker, message } = finding(await explained(['replica-throttled']), 'replica-throttled')
    expect(broker).to.equal(2)
    expect(message).to.match(/\d+ records behind the leader/)
    await admin.alterConfigs({ scope: 'broker', name: '1' }, { unset: ['move.max.bytes.per.second'] })
  })

  it('the leader is down, and there is no quorum to elect another', async () => {
    await create([1, 2, 3], 4)
    await fixture.cluster.controller(1).kill()
    await fixture.cluster.broker(1).kill()
    const diagnosis = await explained(['leader-unreachable', 'no-quorum'])
    expect(finding(diagnosis, 'leader-unreachable').message)
      .to.contain('broker 1')
      .and.contain('without an active controller')
    expect(diagnosis.skipped).to.deep.include({
      check: 'the last leader change',
      reason: 'there is no active controller'
    })
  })

  it('a dead follower holds back the high watermark, and there is no quorum to remove it', async () => {
    await create([1, 2, 3], 4)
    await fixture.cluster.controller(1).kill()
    await fixture.cluster.broker(3).kill()
    await write(fixture.weir, topic, 2, { acks: 1 })
    const held = finding(
      await explained(['follower-holds-high-watermark', 'no-quorum']),
      'follower-holds-high-watermark'
    )
    expect(held.broker).to.equal(3)
    expect(held.message).to.contain('has been at 4').and.contain('2 records cannot be acknowledged')
  })

  it('old records stay because their segment also has new ones', async () => {
    await create([1], 0, { 'retention.ms': String(HOUR_MS) })
    await write(fixture.weir, topic, 1, { ageMs: 5 * HOUR_MS })
    await write(fixture.weir, topic, 1)
    const { message } = finding(await explained([], ['retention-whole-segments']), 'retention-whole-segments')
    expect(message).to.contain('is 5 h old although retention.ms is 60 min').and.contain('the active segment')
  })

  it('no fault: the old records of a segment were trimmed', async () => {
    await create([1], 0, { 'retention.ms': String(HOUR_MS) })
    await write(fixture.weir, topic, 1, { ageMs: 5 * HOUR_MS })
    await write(fixture.weir, topic, 1)
    await fixture.weir.admin.trimPartition({ topic, partition: 0 }, 1)
    const { findings } = await explained([])
    expect(findings.map(({ code }) => code)).to.deep.equal(['retention-not-reached'])
    expect(findings[0]!.message).to.contain('offsets 1 to 1')
  })

  it('old records stay because one has a timestamp in the future', async () => {
    await create([1], 0, { 'retention.ms': String(HOUR_MS), 'message.timestamp.after.max.ms': String(1000 * HOUR_MS) })
    await write(fixture.weir, topic, 1, { ageMs: -240 * HOUR_MS })
    const { message } = finding(await explained(['retention-future-timestamp']), 'retention-future-timestamp')
    expect(message).to.contain('10 d in the future')
  })

  it('old records stay because cleanup is paused', async () => {
    await create([1], 1)
    await fixture.weir.admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'log.cleanup.paused': 'true' } })
    await explained(['cleanup-paused'])
    await fixture.weir.admin.alterConfigs({ scope: 'broker', name: '' }, { unset: ['log.cleanup.paused'] })
  })

  it('outdated values stay because the active segment is never compacted', async () => {
    await create([1], 3, { 'cleanup.policy': 'compact' })
    const { findings } = await explained([])
    expect(findings.map(({ code }) => code)).to.deep.equal(['retention-unlimited', 'compaction-active-segment'])
    expect(findings[0]).to.not.have.property('nextStep')
  })

  it('the topic was deleted', async () => {
    await create([1], 1)
    await fixture.weir.admin.deleteTopic(topic)
    expect(finding(await explained(['not-found']), 'not-found').message).to.match(/was deleted by User:ANONYMOUS/)
  })

  it('one broker that is down affects many partitions, and is reported once', async () => {
    topic = 'wide'
    await fixture.weir.admin.createTopic({ name: topic, partitions: 9, replicationFactor: 3 })
    await fixture.cluster.broker(2).kill()
    const diagnosis = await diagnosed(() => fixture.weir.admin.explain({ topic }), ['replica-down'])
    const down = diagnosis.findings.filter(({ code }) => code === 'replica-down')
    expect(down.map(({ broker, partitions }) => [broker, partitions?.length])).to.deep.equal([[2, 9]])
  })
})
