// Tests an SDK consumer under faults: a leaderless partition, an unresponsive client, failed commits and a fatal error.

import { expect } from 'chai'

import type { WeirError } from '../../../src/client/index.ts'
import type { JoinResponse } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { failureOf } from '../../support/failures.ts'
import { drain, produce, valuesOf } from './scenario-records.ts'
import { scenario, type Scenario } from './scenario.ts'

const MEMBER = { group: 'g', topics: ['t'] } as const

/** Creates topic `single` with a record in each of three partitions, and kills the only replica of partition 0. */
async function loseLeader({ cluster, weir, world }: Scenario): Promise<() => void> {
  await weir.admin.createTopic({ name: 'single', partitions: 3, replicationFactor: 1 })
  for (const partition of [0, 1, 2]) await produce(weir, 'single', [`p${partition}`], partition)
  // The offsets topic can be created only while all brokers are up.
  await weir.admin.resetGroup('other', 'start', { partitions: [{ topic: 't' }], execute: true })
  await world.sleep(1_000)
  const broker = cluster.node(`b${(await weir.admin.describeTopic('single')).partitions[0]!.leader}`)
  broker.kill()
  await world.sleep(3_000)
  return () => {
    broker.start()
  }
}

/** Drops all traffic of the scenario's client. To the brokers, this is the same as a blocked event loop. */
function silence({ cluster }: Scenario): () => void {
  return cluster.split(
    ['x1'],
    cluster.brokers.map(({ name }) => name)
  )
}

describe('an SDK consumer under faults', () => {
  for (const [kind, group] of [
    ['member', { group: 'g' }],
    ['consumer without a group', {}]
  ] as const) {
    it(`reads the other partitions while one has no leader, and reads that partition after recovery: ${kind}`, () =>
      scenario(61, 2, async (fixture) => {
        const restart = await loseLeader(fixture)
        const consumer = fixture.weir.consumer({ ...group, topics: ['single'], from: 'start' })
        expect((await drain(consumer)).sort()).to.deep.equal(['p1', 'p2'])
        expect(await consumer.poll(12_000)).to.deep.equal([])
        restart()
        expect(await drain(consumer)).to.deep.equal(['p0'])
      }))
  }

  it('hands over a leaderless partition, and does not finish before that partition is read', () =>
    scenario(62, 2, async (fixture) => {
      const restart = await loseLeader(fixture)
      const join = () => fixture.weir.consumer({ group: 'g', topics: ['single'], until: 'end' })
      const first = join()
      expect((await drain(first)).sort()).to.deep.equal(['p1', 'p2'])
      expect(first.finished).to.equal(false)
      const members = [first, join(), join()]
      await fixture.world.sleep(3_000)
      restart()
      await fixture.world.sleep(8_000)
      expect((await Promise.all(members.map(drain))).flat()).to.deep.equal(['p0'])
      expect(members.map(({ assignment }) => assignment.length)).to.deep.equal([1, 1, 1])
    }))

  it('leaves its group after a fatal error', () =>
    scenario(63, 2, async ({ weir }) => {
      await produce(weir, 't', ['a'])
      const failed = weir.consumer({
        ...MEMBER,
        onAssigned: () => {
          throw new Error('no database')
        }
      })
      const failure = await failureOf(failed.poll(10_000))
      expect(await drain(weir.consumer(MEMBER))).to.deep.equal(['a'])
      expect(await failureOf(failed.poll(0))).to.equal(failure)
      await failed.close()
    }))

  for (const [kind, instance] of [
    ['dynamic', {}],
    ['static', { instanceId: 'i' }]
  ] as const) {
    it(`keeps its partitions while it is unresponsive for 50 s: ${kind} member`, () =>
      scenario(64, 2, async (fixture) => {
        await produce(fixture.weir, 't', ['a'])
        const member = fixture.weir.consumer({ ...MEMBER, ...instance, onCommitError: () => {} })
        expect(valuesOf(await member.poll(10_000))).to.deep.equal(['a'])
        const heal = silence(fixture)
        await fixture.world.sleep(50_000)
        heal()
        await fixture.world.sleep(8_000)
        expect(await drain(member)).to.deep.equal([])
      }))
  }

  it('loses its partitions when it is unresponsive for sessionTimeoutMs', () =>
    scenario(65, 2, async (fixture) => {
      await produce(fixture.weir, 't', ['a'])
      const member = fixture.weir.consumer({ ...MEMBER, sessionTimeoutMs: 6_000, autoCommit: false })
      expect(valuesOf(await member.poll(10_000))).to.deep.equal(['a'])
      const weir = await fixture.cluster.connect()
      const other = weir.consumer(MEMBER)
      expect(await other.poll(8_000)).to.deep.equal([])
      silence(fixture)
      expect(await other.poll(4_500)).to.deep.equal([])
      expect(valuesOf(await other.poll(3_000))).to.deep.equal(['a'])
      expect((await weir.admin.describeGroup('g')).rebalances.at(-1)).to.include({ cause: 'timed out' })
    }))

  it('cannot join with a session timeout that is out of range', () =>
    scenario(68, 2, async ({ cluster, weir, world }) => {
      expect(() => weir.consumer({ ...MEMBER, sessionTimeoutMs: 5_999 })).to.throw('sessionTimeoutMs')
      const responses: JoinResponse[] = []
      for (const sessionTimeoutMs of [5_999, 1_800_001]) {
        const stream = cluster.clientPorts('raw').network.dial(cluster.brokers[0]!.address).open(methods.groups.join)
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
            memberId: '',
            partitions: [],
            instanceId: '',
            rack: '',
            rebalanceTimeoutMs: 0,
            clientId: '',
            sessionTimeoutMs
          }
        })
      }
      await world.sleep(1_000)
      expect(responses.map(({ status }) => status?.name)).to.deep.equal(Array(2).fill('INVALID_SESSION_TIMEOUT'))
    }))

  it('is replaced by a new process with its instanceId once its connection is closed', () =>
    scenario(66, 2, async (fixture) => {
      await produce(fixture.weir, 't', ['a'])
      const options = { ...MEMBER, instanceId: 'i', autoCommit: false }
      expect(valuesOf(await fixture.weir.consumer(options).poll(10_000))).to.deep.equal(['a'])
      silence(fixture)
      await fixture.world.sleep(25_000)
      expect(await drain((await fixture.cluster.connect()).consumer(options))).to.deep.equal(['a'])
    }))

  it('emits one warning while automatic commits fail, if there is no onCommitError', async () => {
    const warnings: string[] = []
    const listener = ({ code, message }: Error & { code?: string }) => {
      if (code === 'WEIR_COMMIT_FAILED') warnings.push(message)
    }
    process.on('warning', listener)
    await scenario(69, 2, async (fixture) => {
      await produce(fixture.weir, 't', ['a'])
      const member = fixture.weir.consumer(MEMBER)
      await member.poll(10_000)
      const heal = silence(fixture)
      await member.poll(20_000)
      heal()
    }).finally(() => process.off('warning', listener))
    expect(warnings).to.have.length(1)
    expect(warnings[0]).to.match(/^failed to commit the offsets of group g: /)
  })

  it('reports an automatic commit that fails, and commits later', () =>
    scenario(67, 2, async (fixture) => {
      await produce(fixture.weir, 't', ['a'])
      const errors: WeirError[] = []
      const member = fixture.weir.consumer({
        ...MEMBER,
        onCommitError: (error) => {
          errors.push(error)
        }
      })
      expect(valuesOf(await member.poll(10_000))).to.deep.equal(['a'])
      const heal = silence(fixture)
      await member.poll(8_000)
      expect(errors.map(({ retriable }) => retriable)).to.deep.equal([true])
      heal()
      await member.poll(15_000)
      expect((await fixture.weir.admin.describeGroup('g')).partitions[0]).to.include({ offset: 1 })
    }))
})
