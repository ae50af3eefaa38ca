// Tests when a replica whose log was lost reports a loss on becoming the sole replica.

import { expect } from 'chai'

import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { batch } from '../log/samples.ts'
import { start, topic } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const CHANGE = { kind: 'partitionChange', topicId: TOPIC_ID, partition: 0 } as const

/** Broker 1 loses a log of one record, and replaces broker 2 as the leader. Resolves with the number of its reports. */
async function reportsAfter({ copies = true, leaderRecovering = false, leader = 2 }): Promise<number> {
  const time = new FakeTime()
  const data = fakeData(time)
  const before = await start(time, data)
  await before.apply(...topic(TOPIC_ID, 'orders', [1]))
  before.replicas.partition(TOPIC_ID, 0)!.leader!.append(batch(0))
  await before.stop()
  await data.disk.remove('/data/orders-0')

  const broker = await start(time, data)
  await broker.apply(...topic(TOPIC_ID, 'orders', [2, 1]), { ...CHANGE, partitionEpoch: 1, isr: [2], leader })
  const { log } = broker.replicas.partition(TOPIC_ID, 0)!
  expect(log.integrity.condition).to.equal('incomplete')
  if (copies) log.append(batch(0), 0)
  await broker.apply({ ...CHANGE, partitionEpoch: 2, replicas: [1], isr: [1], leader: 1, leaderRecovering })
  await broker.stop()
  return broker.lossReports.length
}

describe('a replica with a lost log that becomes the sole replica', () => {
  it('reports no loss if it has caught up in a move', async () => {
    expect(await reportsAfter({})).to.equal(0)
  })

  it('reports a loss if it lacks records, or is elected uncleanly or after an outage', async () => {
    for (const situation of [{ copies: false }, { leaderRecovering: true }, { leader: -1 }]) {
      expect(await reportsAfter(situation), JSON.stringify(situation)).to.equal(1)
    }
  })
})
