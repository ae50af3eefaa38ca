// Tests that whatever a leader or a coordinator cannot read about a queue is held.

import { expect } from 'chai'

import type { BrokerCalls } from '../../../../broker/cluster/broker-calls.ts'
import type { ShareGroupSettings } from '../../../../broker/group/share/share-settings.ts'
import { describeQueues } from '../../../../broker/share/hold/queue-listing.ts'
import { QueueTable } from '../../../../broker/share/hold/queue-table.ts'
import { OFFSETS_TOPIC } from '../../../../src/metadata/topic-name.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { brokers, start, topic } from '../replica/replica-fixture.ts'

describe('the listing of queues', () => {
  it('holds from the start for a state that cannot be decoded', async () => {
    const time = new FakeTime()
    const record = { leaderEpoch: 0, owner: 0, formerOwners: [], sequence: 0, state: Uint8Array.of(99) }
    const settingsOf = (_group: string, isHoldEnabled: boolean) => ({ isHoldEnabled }) as ShareGroupSettings
    const [queue] = await describeQueues({ timers: time, settingsOf }, [
      { group: 'q', topicId: 't', records: [record] }
    ])
    expect(queue!.isHoldEnabled).to.equal(true)
    expect(queue!.positions[0]!.firstOffset).to.equal(0)
  })

  it('serves concurrent logs with one request, and is unknown if release 0.4 responds', async () => {
    const time = new FakeTime()
    const broker = await start(time, fakeData(time))
    const id = '1'.repeat(32)
    await broker.apply(...brokers(1), ...topic(id, OFFSETS_TOPIC, [1]), {
      kind: 'config',
      scope: 'topic',
      name: id,
      key: 'cleanup.policy',
      value: 'compact'
    })
    let calls = 0
    const brokerCalls = {
      call: () => Promise.resolve({ queues: [], hasPositions: ++calls === 1 })
    } as unknown as BrokerCalls
    const table = new QueueTable({ brokerCalls, clock: time, timers: time, image: broker.image })
    expect(await time.result(Promise.all([table.queuesOf('a'), table.queuesOf('b')]))).to.deep.equal([[], []])
    expect(await time.result(table.queuesOf('a'))).to.equal(undefined)
    await broker.stop()
  })
})
