// Tests that whatever a leader or a coordinator cannot read about a queue is held.

import { expect } from 'chai'

import type { BrokerCalls } from '../../../../../broker/cluster/broker-calls.ts'
import { recordCodec } from '../../../../../broker/group/group-record-codec.ts'
import { encodeDeliveryState, stateStartingAt } from '../../../../../broker/group/share/delivery-state.ts'
import type { ShareGroupSettings } from '../../../../../broker/group/share/share-settings.ts'
import { describeQueues } from '../../../../../broker/features/queue/hold/queue-listing.ts'
import { QueueTable } from '../../../../../broker/features/queue/hold/queue-table.ts'
import { createStateClient } from '../../../../../broker/features/queue/state-client.ts'
import { valueOf } from '../../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import { storeLossRecord } from '../../../../../src/lib/metadata/data-loss.ts'
import { OFFSETS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { fakeData } from '../../../../support/fake-ports.ts'
import { ShareTestMember, startShareCoordinator, WITHOUT_PAGES } from '../../group/share-test-member.ts'
import { brokers, start, topic } from '../../replica/replica-fixture.ts'

const settingsOf = (_group: string, isHoldEnabled: boolean) => ({ isHoldEnabled }) as ShareGroupSettings

describe('the listing of queues', () => {
  it('holds from the start for a state that cannot be decoded', async () => {
    const time = new FakeTime()
    const record = { leaderEpoch: 0, owner: 0, formerOwners: [], sequence: 0, state: Uint8Array.of(99) }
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

  it('is unknown, and no state opens, until the leader knows of the loss that a coordinator reports', async () => {
    const time = new FakeTime()
    const broker = await start(time, fakeData(time))
    const topicId = '1'.repeat(32)
    const compact = { kind: 'config', scope: 'topic', name: topicId, key: 'cleanup.policy', value: 'compact' } as const
    await broker.apply(...brokers(1), ...topic(topicId, OFFSETS_TOPIC, [1]), compact)
    const response = { queues: [], hasPositions: true, partitions: [{ status: null }], hasOpenLoss: true }
    const brokerCalls = { call: () => Promise.resolve(response) } as unknown as BrokerCalls
    const deps = { brokerCalls, clock: time, timers: time, image: broker.image }
    const send = createStateClient({ ...deps, brokerId: 2, syncLocally: () => expect.fail() })
    const id = { topicId, partition: 0, leaderEpoch: 0 }
    const ask = async () => [
      await time.result(new QueueTable(deps).queuesOf('a')),
      (await send('q', { ...WITHOUT_PAGES, ...id, owner: 1, sequence: 0, state: new Uint8Array() })).ok
    ]
    expect(await ask()).to.deep.equal([undefined, false])
    const loss = { ...id, topic: OFFSETS_TOPIC, fromOffset: 0, toOffset: 1, brokerId: 1, acknowledged: false }
    await broker.apply(storeLossRecord({ ...loss, cause: 'disk-fault' }))
    expect(await ask()).to.deep.equal([[], true])
    await broker.stop()
  })
})

describe('a delivery state of an earlier release that names no worker', () => {
  async function load(format: 0 | 1) {
    const fixture = await startShareCoordinator()
    const id = { topicId: fixture.topicId('t'), partition: 0 }
    const value = {
      leaderEpoch: 0,
      owner: 0,
      formerOwners: [],
      sequence: 0,
      state: encodeDeliveryState(stateStartingAt(1), format)
    }
    const record = recordCodec.encode({ kind: 'shareState', group: 'g', ...id, value })
    fixture.batches.push(buildBatch([{ ...record, headers: [], timestamp: 0 }], {}))
    await fixture.failOver()
    return {
      fixture,
      isHeld: async () => {
        await fixture.failOver()
        const stored = valueOf(fixture.groups.listShareTopics(() => true))
        return (await describeQueues({ timers: new FakeTime(), settingsOf }, stored)).length > 0
      },
      rewrite: async (owner: number) => {
        for (const [sequence, state] of [new Uint8Array(0), encodeDeliveryState(stateStartingAt(1), 1)].entries()) {
          const update = { ...WITHOUT_PAGES, ...id, leaderEpoch: 0, owner, sequence, state }
          valueOf(valueOf(await fixture.groups.syncShareStates('g', [update]))[0]!)
        }
      }
    }
  }

  it('holds its records until a Kafka consumer uses it, if release 0.3 wrote it', async () => {
    const { fixture, isHeld, rewrite } = await load(0)
    expect(await isHeld()).to.equal(true)
    await rewrite(1)
    valueOf(await fixture.groups.resetShareStates('g', [{ topic: 't', partition: 1, offset: 0 }], NODE))
    expect(await isHeld()).to.equal(true)
    const consumer = new ShareTestMember(fixture, 'a')
    await consumer.join()
    await rewrite(2)
    await consumer.leave()
    await rewrite(3)
    expect(await isHeld()).to.equal(false)
  })

  it('holds nothing if release 0.4 wrote it', async () => {
    const { isHeld, rewrite } = await load(1)
    await rewrite(1)
    expect(await isHeld()).to.equal(false)
  })
})
