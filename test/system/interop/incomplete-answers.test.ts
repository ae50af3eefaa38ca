// Tests what the command line and the console report while kafkajs has an open transaction, or has never committed.

import { expect } from 'chai'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

import { addConsume } from '../../../src/cli/commands/consume.ts'
import { addProduce } from '../../../src/cli/commands/produce.ts'
import type { GroupList, GroupOverview } from '../../../src/web/console/api/groups.ts'
import { FakeWeir, run } from '../../unit/src/cli/fake-process.ts'
import { consoleCluster, type ConsoleCluster } from '../console/console-cluster.ts'
import { isSelected } from './clients.ts'

describe('interop: incomplete answers about kafkajs clients', function () {
  if (!isSelected('incomplete-answers')) return
  this.timeout(120_000)
  let fixture: ConsoleCluster
  let kafka: Kafka
  const consume = (...args: string[]) =>
    run([addConsume], ['consume', 'tx', '--print', '%v', ...args], { io: { connect: () => fixture.cluster.connect() } })

  before(async () => {
    fixture = await consoleCluster({ topics: ['tx', 'idle'].map((name) => ({ name, partitions: 1 })) })
    kafka = new Kafka({ brokers: [...fixture.cluster.kafkaBootstrap], logLevel: logLevel.NOTHING })
    const producer = fixture.weir.producer()
    for (const topic of ['tx', 'idle']) await producer.send({ topic, value: 'first' })
    await producer.close()
  })
  after(() => fixture.close())

  it('`consume` and a download say that an open transaction hides records', async () => {
    expect((await consume('--until', 'end')).err).to.equal('')
    const producer = kafka.producer({ transactionalId: 'open', createPartitioner: Partitioners.DefaultPartitioner })
    await producer.connect()
    try {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'tx', messages: [{ value: 'a' }, { value: 'b' }] })
      const note = 'an open transaction hides up to 2 records from offset 1 of tx-0'
      for (const more of [[], ['--group', 'g']]) {
        const ran = await consume('--until', 'end', ...more)
        expect(ran).to.include({ code: 0, out: 'first\n' })
        expect(ran.err).to.contain(note)
      }
      expect((await consume('--until', '1')).err).to.equal('')
      expect((await consume('--until', 'end', '--isolation', 'read_uncommitted')).err).to.equal('')
      const { bytes, headers } = await fixture.client().request('GET', 'records/export?topic=tx')
      const weir = new FakeWeir()
      const imported = await run([addProduce], ['produce', 't', '--jsonl'], { input: bytes, weir })
      expect(headers['content-disposition']).to.contain('"tx.incomplete.open-transaction.jsonl"')
      expect([imported.code, weir.sent.length]).to.deep.equal([0, 1])
    } finally {
      await producer.disconnect()
    }
  })

  it('a consumer that waits at the end is not listed as behind', async () => {
    const consumer = kafka.consumer({ groupId: 'waiting', maxWaitTimeInMs: 100 })
    try {
      await consumer.connect()
      await consumer.subscribe({ topic: 'idle' })
      await consumer.run({ eachMessage: () => Promise.resolve() })
      const client = fixture.client()
      const expected = { lag: 0, uncommittedPartitions: 1, unavailablePartitions: 0 }
      expect((await client.get<GroupList>('groups?topic=idle')).items[0]!.summary).to.include(expected)
      expect(await client.get<GroupOverview>('group?id=waiting')).to.include({ ...expected, behindMs: 0 })
    } finally {
      await consumer.disconnect()
    }
  })
})
