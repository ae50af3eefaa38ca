// Tests `weir loss accept` on a broker process whose only copy of some records is corrupt.

import { readFileSync, writeFileSync } from 'node:fs'

import { expect } from 'chai'
import { Kafka, logLevel } from 'kafkajs'

import { addLoss } from '../../../src/cli/commands/loss.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Weir } from '../../../src/client/types.ts'
import { BATCH_HEADER_BYTES } from '../../../src/lib/records/batch.ts'
import { batchesIn } from '../../../src/lib/records/record.ts'
import { until } from '../../support/ledger.ts'
import { run } from '../../unit/src/cli/fake-process.ts'

describe('weir loss accept @slow', () => {
  let cluster: LocalCluster
  let weir: Weir
  before(async () => {
    cluster = await LocalCluster.start({
      controllers: 1,
      brokers: 1,
      port: 'free',
      brokerConfig: { 'offsets.topic.num.partitions': '1', 'group.initial.rebalance.delay.ms': '0' }
    })
    weir = await connect({ bootstrap: cluster.bootstrap })
  })
  after(async () => {
    await weir.close()
    await cluster.close()
  })
  const command = (line: string) =>
    run([addLoss], [...line.split(' '), '--bootstrap', cluster.bootstrap.join()], { io: { connect } })
  const untilProblems = (codes: string) =>
    until(async () => {
      const { problems } = await weir.admin.describeHealth()
      return problems.map(({ code }) => code).join() === codes ? undefined : JSON.stringify(problems)
    })

  function flipBit(partitionDir: string, batch: number): void {
    const path = `${cluster.brokers[0]!.dir}/${partitionDir}/${'0'.repeat(20)}.log`
    const bytes = readFileSync(path)
    bytes[[...batchesIn(bytes)][batch]! + BATCH_HEADER_BYTES + 2]! ^= 1
    writeFileSync(path, bytes)
  }

  it('lets a Kafka group resume after a bit flips in an outdated commit, and read past a lost abort marker', async () => {
    const broker = cluster.brokers[0]!
    await weir.admin.createTopic({ name: 't', partitions: 1 })
    const kafka = new Kafka({ brokers: [...cluster.kafkaBootstrap], logLevel: logLevel.NOTHING })
    const producer = weir.producer({ transactionalId: 'x' })
    for (const value of ['consumed', 'first', 'aborted', 'lost', 'last']) {
      const sent = producer.transaction(async (transaction) => {
        await transaction.send({ topic: 't', value })
        if (value === 'aborted') throw new Error(value)
      })
      await sent.catch((error: unknown) => expect(error).to.have.property('message', 'aborted'))
    }
    for (const to of [0, 1, 2]) await weir.admin.resetGroup('g', to, { partitions: [{ topic: 't' }], execute: true })
    broker.kill('SIGTERM')
    await broker.exited
    flipBit('__consumer_offsets-0', 1)
    for (const batch of [5, 6]) flipBit('t-0', batch)
    await broker.start()
    await broker.ready()

    const accept = 'loss accept __consumer_offsets:0 --offset 1'
    const unconfirmed = await command(accept)
    expect(unconfirmed.err).to.contain('permanently gives up offset 1 of __consumer_offsets:0')
    expect(unconfirmed.code).to.equal(2)
    expect((await command(`${accept} --dry-run`)).out).to.match(/^would give up offset 1 .*\nearlier values/)
    expect((await command('loss list')).out).to.equal('no unacknowledged losses\n')
    expect((await command(`${accept} --yes --format json`)).json()).to.deep.include({
      accepted: true,
      ranges: [{ fromOffset: 1, toOffset: 2 }]
    })
    expect((await command(accept)).out).to.contain('nothing to give up')
    expect((await command('loss accept t:0 --offset 6 --yes')).out).to.equal('gave up offsets 5 to 6 of t:0\n')

    const consumer = kafka.consumer({ groupId: 'g', maxWaitTimeInMs: 100 })
    const values: string[] = []
    try {
      await consumer.subscribe({ topic: 't', fromBeginning: true })
      await consumer.run({ eachMessage: ({ message }) => Promise.resolve(void values.push(String(message.value))) })
      await until(() => (values.includes('last') ? undefined : `consumed only ${values.join()}`))
    } finally {
      await consumer.disconnect()
    }
    expect(values).to.deep.equal(['first', 'last'])
    await untilProblems('data-loss,data-loss')
    expect((await command('loss acknowledge --all')).out).to.equal('acknowledged 2 losses\n')
    await untilProblems('')
  })
})
