// Tests which brokers the active controller tells the voters, and when.

import { expect } from 'chai'

import { VoterAnnouncer } from '../../../controller/quorum/voter-announcer.ts'
import { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import { unary } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { FakeNetwork } from '../../support/fake-network.ts'
import { FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { StateCluster } from './state/cluster.ts'

const MEMBERS = [
  { id: 4, address: 'c4:1', voter: true },
  { id: 5, address: 'c5:1', voter: false }
]

/** Starts an announcer in a cluster whose broker 1 is active, and whose brokers 2 and 3 are fenced. Broker 3 is down. */
async function startAnnouncer() {
  const time = new FakeTime()
  const network = new FakeNetwork(time)
  const cluster = new StateCluster().brokers(1, 2, 3)
  for (const id of [2, 3]) cluster.fence(id)
  const quorum = { index: 7, recoveryEpoch: 0 }
  /** The requests that brokers have received, and any internal errors. */
  const events: string[] = []
  for (const id of [1, 2]) {
    const handler = unary(methods.replica.suggestVoters, ({ clusterId, voters }) => {
      events.push(`broker ${id}: ${clusterId} ${voters.map(({ address }) => address).join()}`)
      return Promise.resolve({})
    })
    await network.node(`h${id}:1`).listen(`h${id}:1`, [handler])
  }
  const onInternalError = (error: unknown) => {
    events.push(String(error))
  }
  const announcer = new VoterAnnouncer({
    clusterId: 'c',
    boundary: new ErrorBoundary({ timers: time, onInternalError }, {}),
    network: network.node('c4:1'),
    logger: new FakeLogger(),
    image: () => cluster.image,
    membership: () => ({ index: quorum.index, members: MEMBERS }),
    recoveryEpoch: () => quorum.recoveryEpoch
  })
  announcer.start()
  return { announcer, cluster, events, quorum, time }
}

describe('voter announcer', () => {
  it('sends the voters to each fenced broker once per second until it is stopped', async () => {
    const { announcer, events, time } = await startAnnouncer()
    await time.advance(2_500)
    announcer.stop()
    await time.advance(5_000)
    expect(events).to.deep.equal(['broker 2: c c4:1', 'broker 2: c c4:1'])
  })

  it('sends nothing if the membership has never changed', async () => {
    const { events, quorum, time } = await startAnnouncer()
    quorum.index = 0
    await time.advance(5_000)
    expect(events).to.deep.equal([])
  })

  it('sends nothing to a broker that last registered before a quorum recovery', async () => {
    const { cluster, events, quorum, time } = await startAnnouncer()
    quorum.recoveryEpoch = cluster.image.offset + 1
    await time.advance(5_000)
    expect(events).to.deep.equal([])
  })
})
