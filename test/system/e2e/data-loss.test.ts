// Tests what an operator sees of lost records, log conflicts and eligible leader replicas on a running cluster.

import { expect } from 'chai'

import { addLoss } from '../../../src/cli/commands/loss.ts'
import { addPartition } from '../../../src/cli/commands/partition.ts'
import { addTopic } from '../../../src/cli/commands/topic.ts'
import { connect } from '../../../src/client/index.ts'
import { describeTopicPartitions } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { run } from '../../unit/src/cli/fake-process.ts'
import { diagnosed, finding, write } from '../diagnosis/verdicts.ts'
import { useCluster, type ClusterFixture } from '../../support/cluster-fixture.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { loseRecords } from '../../support/lost-records.ts'

function useLevel(level: number): ClusterFixture {
  const controllerConfig = {
    'initial.feature.level': String(level),
    'raft.snapshot.entries': '5',
    'leader.recovery.timeout.ms': '600000'
  }
  return useCluster({ controllers: 1, controllerConfig })
}

function command({ cluster }: ClusterFixture, line: string) {
  return run([addLoss, addPartition, addTopic], [...line.split(' '), '--bootstrap', cluster.bootstrap.join()], {
    io: { connect }
  })
}

function untilProblems({ weir }: ClusterFixture, ...codes: readonly string[]): Promise<void> {
  return until(async () => {
    const { problems } = await weir.admin.describeHealth()
    return problems.map(({ code }) => code).join() === codes.join() ? undefined : JSON.stringify(problems)
  })
}

for (const level of [1, 2, 3]) {
  describe(`data loss at feature level ${level}`, () => {
    const fixture = useLevel(level)

    it('is reported with its offsets, across restarts, until it is acknowledged', async () => {
      const {
        cluster,
        weir: { admin }
      } = fixture
      await loseRecords(fixture, 'tokens')
      await cluster.controller(1).kill()
      await cluster.controller(1).start()
      await untilProblems(fixture, 'data-loss')
      const text = 'records at offsets 3 to 4 of tokens:0 were lost in an unclean election'
      const { observation, problems } = await admin.describeHealth()
      expect(problems[0]!.message).to.contain(text)
      expect(observation.probes.map(({ node }) => node?.ready)).to.deep.equal([true, true, true])
      expect(finding(await admin.explain({ topic: 'tokens' }), 'data-loss').message).to.contain(text)
      expect((await command(fixture, 'loss list')).out).to.match(/tokens +0 +\d+ +offsets 3 to 4 +unclean-election/)

      for (const invalid of ['', ' tokens --all', ' tokens --epoch 1']) {
        expect((await command(fixture, `loss acknowledge${invalid}`)).code).to.equal(2)
      }
      expect((await command(fixture, 'loss acknowledge tokens:1 --format json')).json()).to.deep.equal({
        acknowledged: 0
      })
      expect((await command(fixture, 'loss acknowledge tokens:0')).out).to.equal('acknowledged 1 loss\n')
      await untilProblems(fixture)
      const { losses } = await admin.listDataLosses({ includeAcknowledged: true })
      expect(await admin.acknowledgeDataLosses(losses[0]!)).to.deep.equal({ acknowledged: 0 })
      if (level === 1) return

      const types = ['data-loss', 'data-loss-acknowledged'] as const
      const [acknowledged, lost] = (await admin.listHistory({ topic: 'tokens', partition: 0, types })).entries
      expect(acknowledged).to.deep.include({ type: types[1], topic: 'tokens', losses })
      expect(acknowledged!.message).to.contain('The loss of offsets 3 to 4 of tokens:0 was acknowledged by User:')
      expect(lost!.message).to.contain(text)
      expect(JSON.stringify(await admin.listHistory({ types: ['config-changed'] }))).to.not.contain('tokens')
    })
  })
}

describe('a log conflict', () => {
  // At this level, the last leader is elected without a comparison.
  const fixture = useLevel(2)

  it('fails health, and is explained with both remedies', async () => {
    const { cluster, weir } = fixture
    await weir.admin.createTopic({ name: 't', assignment: [[2, 3]] })
    await write(weir, 't', 5)
    await until(async () =>
      (await weir.admin.describeReplicas('t'))[0]!.replicas[1]!.highWatermark === 5 ? undefined : 'not replicated'
    )
    for (const id of [3, 2]) await cluster.broker(id).stop()
    const { directory, disk } = cluster.broker(2)
    // Like an old snapshot, the disk keeps no trace of the records.
    for (const name of await disk.list(directory))
      if (name !== 'meta.properties') await disk.remove(`${directory}/${name}`)
    for (const id of [2, 3]) await cluster.broker(id).start()

    await until(async () =>
      (await weir.admin.describeCluster()).health.logConflicts?.total === 1 ? undefined : 'no conflict'
    )
    const { message, nextStep } = finding(await weir.admin.explain({ topic: 't' }), 'log-conflict')
    expect(message).to.contain(
      'Broker 3 has committed records at offsets 0 to 4 of t:0 that the leader, broker 2, lacks'
    )
    expect(nextStep).to.contain('--unclean --broker 3` restores').and.contain('--unclean --broker 2` keeps')
    expect((await weir.admin.describeHealth()).problems.map(({ code }) => code)).to.include('log-conflict')
    await command(fixture, 'partition elect t:0 --unclean --broker 2 --yes')
    await until(async () => ((await weir.admin.listPartitions([], true)).length === 0 ? undefined : 'not in sync'))
    expect((await weir.admin.acknowledgeDataLosses({ all: true })).acknowledged).to.be.at.least(1)
    await untilProblems(fixture)
  })
})

describe('an unclean election that the controller refuses', () => {
  const fixture = useLevel(3)

  it('reports the reason instead of a timeout', async () => {
    const { cluster, weir } = fixture
    await weir.admin.createTopic({ name: 't', assignment: [[2, 3]] })
    await cluster.broker(3).stop()
    await until(async () => {
      const { problems } = await weir.admin.describeHealth()
      return problems.some(({ message }) => /broker 3 .* is fenced/.test(message)) ? undefined : 'not fenced'
    })
    const refusal = (partition: number, broker?: number) =>
      weir.admin.electUncleanLeader({ topic: 't', partition }, { broker }).catch((error: unknown) => error)
    expect(await refusal(0)).to.have.property('name', 'ELECTION_NOT_NEEDED')
    expect(await refusal(0, 3)).to.have.property('name', 'ELIGIBLE_LEADERS_NOT_AVAILABLE')
    expect(await refusal(7)).to.have.property('name', 'UNKNOWN_TOPIC_OR_PARTITION')
    expect(await command(fixture, 'partition elect t:0 --unclean --yes')).to.include({
      code: 0,
      out: 'broker 2 leads t:0\n'
    })
  })
})

describe('eligible leader replicas', () => {
  const fixture = useLevel(3)

  it('are shown to every client, and explain says which brokers an election waits for', async () => {
    const { cluster, weir } = fixture
    const noLeader = async () =>
      finding(await diagnosed(() => weir.admin.explain({ topic: 't' }), ['no-leader']), 'no-leader')
    await weir.admin.createTopic({ name: 't', assignment: [[2, 3]], configs: { 'min.insync.replicas': '2' } })
    await write(weir, 't', 1)
    for (const id of [2, 3]) await cluster.broker(id).stop()
    expect((await noLeader()).nextStep).to.equal('Start brokers 2 and 3.')
    expect((await command(fixture, 'topic describe t')).out).to.match(/ELIGIBLE\n +0 +none +\d+ +2,3 +- +2,3\n/)
    const [change] = (await weir.admin.listHistory({ types: ['isr-changed'] })).entries
    expect(change!.message).to.match(/\(now empty\).* Brokers 2 and 3 remain eligible to lead\.$/)
    const kafka = await KafkaClient.connect(cluster.broker(1).kafkaAddress)
    const { topics } = await kafka.send(describeTopicPartitions, 0, {
      topics: [{ name: 't' }],
      responsePartitionLimit: 1,
      cursor: null
    })
    kafka.close()
    expect(topics[0]!.partitions[0]).to.deep.include({ isrNodes: [], eligibleLeaderReplicas: [2, 3], lastKnownElr: [] })

    await cluster.broker(2).start()
    await until(async () => {
      const { message } = await noLeader()
      return message.endsWith('waits up to leader.recovery.timeout.ms for broker 3.') ? undefined : message
    })
    expect((await noLeader()).nextStep).to.equal('Start broker 3. Otherwise, wait for the election.')
    expect((await command(fixture, 'partition elect t:0 --unclean --dry-run')).out).to.contain(
      'an absent replica may have more'
    )
  })
})
