// Tests topics that are deleted and re-created with the same name. Offsets in the old topic must not carry over.

import { expect } from 'chai'

import type { ConsumerOptions } from '../../../src/client/types.ts'
import type { JoinResponse } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../support/failures.ts'
import { drain, numbered, produce, valuesOf } from './scenario-records.ts'
import { scenario, type Scenario } from './scenario.ts'

const OLD = numbered('old', 3)
const NEW = numbered('new', 5)
const MEMBER = { group: 'g', topics: ['r'] } as const
const CALL_MS = 5_000

async function create({ cluster }: Scenario, values: readonly string[], partitions = 1): Promise<void> {
  const weir = await cluster.connect()
  await weir.admin.createTopic({ name: 'r', partitions })
  await produce(weir, 'r', values)
  await weir.close()
}

async function recreate(fixture: Scenario): Promise<void> {
  await fixture.weir.admin.deleteTopic('r')
  await fixture.world.sleep(100)
  await create(fixture, NEW)
}

/** Re-creates the topic while the scenario's client cannot reach any broker. */
async function recreateUnnoticed(fixture: Scenario): Promise<void> {
  const { cluster } = fixture
  const brokers = cluster.brokers.map(({ name }) => name)
  const heal = cluster.split(['x1'], brokers)
  await recreate({ ...fixture, weir: await cluster.connect() })
  heal()
  for (const name of brokers) cluster.network.reset('x1', name)
}

describe('a re-created topic', () => {
  for (const [how, replace] of [
    ['', recreate],
    [' after a lost connection', recreateUnnoticed]
  ] as const) {
    it(`is read from its start by a member that was processing a record of the old one${how}`, () =>
      scenario(41, 2, async (fixture) => {
        await create(fixture, OLD)
        const member = fixture.weir.consumer(MEMBER)
        expect(valuesOf(await member.poll(10_000))).to.deep.equal(OLD)
        await replace(fixture)
        await fixture.world.sleep(7_000)
        await member.commit()
        const { partitions } = await fixture.weir.admin.describeGroup('g')
        expect(partitions.filter(({ offset }) => offset > 0)).to.deep.equal([])
        expect(await drain(member)).to.deep.equal(NEW)
      }))
  }

  it('does not inherit an offset from a transaction that read the old topic', () =>
    scenario(42, 2, async (fixture) => {
      const { weir } = fixture
      await create(fixture, OLD)
      const member = weir.consumer({ ...MEMBER, autoCommit: false })
      expect(valuesOf(await member.poll(10_000))).to.deep.equal(OLD)
      await weir.producer({ transactionalId: 'copier' }).transaction(async (transaction) => {
        transaction.commitOffsets(member)
        await recreate(fixture)
      })
      await member.close()
      expect(await drain(weir.consumer(MEMBER))).to.deep.equal(NEW)
    }))

  it('does not inherit an offset from a gRPC member that commits by topic name on revocation', () =>
    scenario(43, 2, async (fixture) => {
      const { cluster, weir, world } = fixture
      await create(fixture, OLD)
      await weir.admin.resetGroup('g', 'start', { partitions: [{ topic: 'r' }], execute: true })
      const { coordinator } = await weir.admin.describeGroup('g')
      const peer = cluster.clientPorts('raw').network.dial(cluster.node(`b${coordinator}`).address)
      const stream = peer.open(methods.groups.join)
      const responses: JoinResponse[] = []
      stream.handle({
        message: (response) => {
          responses.push(response)
        },
        end: () => {},
        close: () => {}
      })
      stream.send({
        join: {
          ...MEMBER,
          topicRegex: '',
          memberId: 'm',
          partitions: [],
          instanceId: '',
          rack: '',
          rebalanceTimeoutMs: 0,
          clientId: ''
        }
      })
      expect(await world.until(() => responses.some(({ assigned }) => assigned.length > 0), 5_000)).to.equal(true)
      await recreate(fixture)
      await world.sleep(1_000)
      const { partitions } = await peer.call(
        methods.groups.commitOffsets,
        {
          group: 'g',
          memberId: 'm',
          partitions: [{ topic: 'r', partition: 0, offset: 3, metadata: '' }]
        },
        CALL_MS
      )
      expect(partitions[0]!.status).to.include({ name: 'STALE_MEMBER_EPOCH' })
    }))

  it('rejects gRPC requests that carry the old topic id', () =>
    scenario(44, 2, async (fixture) => {
      const { cluster, weir } = fixture
      await create(fixture, OLD)
      const oldId = cluster.image!.topicIdByName.get('r')!
      await recreate(fixture)
      const {
        partitions: [found]
      } = await weir.admin.describeTopic('r')
      const peer = cluster.clientPorts('raw').network.dial(cluster.node(`b${found!.leader}`).address)
      const statusNames = async (topicId: string) => {
        const partition = { topic: 'r', topicId, partition: 0 }
        return [
          ...(
            await peer.call(
              methods.data.fetch,
              {
                maxWaitMs: 0,
                minBytes: 0,
                maxBytes: 0,
                form: 0,
                partitions: [{ ...partition, offset: 3, maxBytes: 0 }]
              },
              CALL_MS
            )
          ).partitions,
          ...(await peer.call(methods.data.listOffsets, { partitions: [{ ...partition, timestamp: -1 }] }, CALL_MS))
            .partitions,
          await peer.call(methods.data.trimPartition, { ...partition, beforeOffset: 1 }, CALL_MS),
          ...(
            await peer.call(
              methods.groups.commitOffsets,
              {
                group: 'g',
                memberId: '',
                partitions: [{ ...partition, offset: 3, metadata: '' }]
              },
              CALL_MS
            )
          ).partitions
        ].map(({ status }) => (status?.code === 0 ? 'accepted' : status?.name))
      }
      expect(await statusNames(oldId)).to.deep.equal(Array(4).fill('UNKNOWN_TOPIC_ID'))
      expect(await statusNames(cluster.image!.topicIdByName.get('r')!)).to.deep.equal(Array(4).fill('accepted'))
      expect(await statusNames('')).to.deep.equal(Array(4).fill('accepted'))
    }))

  const standalone: Record<string, ConsumerOptions> = {
    'a whole topic': { topics: ['r'], from: 'start' },
    'one partition': { partitions: [{ topic: 'r', partition: 0 }], from: { fromEnd: 3 } }
  }
  for (const [what, options] of Object.entries(standalone)) {
    it(`is read from its start by a consumer of ${what} without a group`, () =>
      scenario(45, 2, async (fixture) => {
        await create(fixture, OLD, 2)
        const consumer = fixture.weir.consumer(options)
        expect(await drain(consumer)).to.deep.equal(OLD)
        await recreateUnnoticed(fixture)
        expect(await drain(consumer)).to.deep.equal(NEW)
      }))
  }

  it('is read by new consumers of a connection that has cached the old one', () =>
    scenario(49, 2, async (fixture) => {
      const { weir } = fixture
      await create(fixture, OLD, 3)
      const read: readonly [ConsumerOptions, readonly string[]][] = [
        [{ topics: ['r'], from: 2 }, NEW.slice(2)],
        [{ topics: ['r'], from: 'end' }, []],
        [{ topics: ['r'], from: 'start', until: 'end' }, NEW],
        [MEMBER, NEW]
      ]
      for (const [options, expected] of read) {
        await weir.admin.offsets('r', 'end', [0])
        await recreate(fixture)
        await using consumer = weir.consumer(options)
        expect(await drain(consumer), JSON.stringify(options)).to.deep.equal(expected)
      }
    }))

  it('fails a consumer that started at an explicit offset, until it seeks', () =>
    scenario(46, 2, async (fixture) => {
      await create(fixture, OLD)
      const consumer = fixture.weir.consumer({ partitions: [{ topic: 'r', partition: 0, from: 1 }] })
      expect(await drain(consumer)).to.deep.equal(OLD.slice(1))
      await recreateUnnoticed(fixture)
      expect(await failureOf(drain(consumer))).to.include({ name: 'OFFSET_OUT_OF_RANGE' })
      await consumer.seek('r', 0, 'start')
      expect(await drain(consumer)).to.deep.equal(NEW)
    }))

  it('fails a consumer that has not reached `until` in the old one', () =>
    scenario(47, 2, async (fixture) => {
      await create(fixture, OLD)
      const consumer = fixture.weir.consumer({ topics: ['r'], from: 'start', until: 4 })
      expect(await drain(consumer)).to.deep.equal(OLD)
      await recreateUnnoticed(fixture)
      expect(await failureOf(drain(consumer))).to.include({ name: 'UNKNOWN_TOPIC_ID' })
    }))

  it('accepts the records of a producer that wrote to the old one', () =>
    scenario(48, 2, async (fixture) => {
      await create(fixture, [])
      const producer = fixture.weir.producer()
      for (const value of OLD) await producer.send({ topic: 'r', value })
      await recreateUnnoticed(fixture)
      await producer.send({ topic: 'r', value: 'last' })
      expect(await drain(fixture.weir.consumer({ topics: ['r'], from: 'start' }))).to.deep.equal([...NEW, 'last'])
    }))
})
