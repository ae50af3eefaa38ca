// Tests the order of transaction markers when a coordinator is reloaded in the same leader epoch. In that case, the
// markers sent before the reload are not fenced.

import { expect } from 'chai'

import { ShardTimers } from '../../../../broker/coordinator/shard-timers.ts'
import {
  createMarkerWriter,
  type TransactionMarker,
  type MarkerWriterDependencies
} from '../../../../broker/transaction/markers.ts'
import { deferred } from '../../../../src/lib/base/async.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { EMPTY_IMAGE } from '../../../../src/lib/metadata/image.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const PARTITIONS = new Map([['t', new Set([0])]])

function markerOf(producerId: number): TransactionMarker {
  return { producerId, producerEpoch: 0, coordinatorEpoch: 1, isCommitted: true, raisesEpoch: false }
}

describe('the markers of a reloaded coordinator', () => {
  it('wait for markers from before the reload, which could otherwise complete the next transaction', async () => {
    const time = new FakeTime()
    const partition = { leader: 1 }
    const timedOut = deferred<void>()
    const events: string[] = []
    const markers = createMarkerWriter(
      {
        image: () => ({
          deletedTopics: new Map(),
          topicIdByName: new Map([['t', 'id']]),
          topics: new Map([['id', { partitions: [partition] }]])
        }),
        brokerCalls: {
          callLeaders: async (_method: unknown, sent: readonly TransactionMarker[]) => {
            if (partition.leader === 1) await timedOut.promise
            if (sent.some(({ producerId }) => producerId === 99)) events.push('marker')
            return sent.map(() => ({ code: 0 }))
          }
        }
      } as unknown as MarkerWriterDependencies,
      seededRandom(1)
    )
    const failed = new ShardTimers(time)
    // Broker 1 does not respond, so the marker of producer 99 stays queued until the in-flight calls finish.
    const before = Array.from({ length: 100 }, (_, id) => markers.write(markerOf(id), PARTITIONS, failed))
    await time.settle()
    failed.close()
    partition.leader = 2
    const after = markers.write(markerOf(99), PARTITIONS, time).then(() => events.push('complete'))
    await time.settle()
    timedOut.resolve()
    await time.result(Promise.all([...before, after]))
    expect(events).to.deep.equal(['marker', 'marker', 'complete'])
  })
})

describe('a marker that is rejected because the topic is mirrored', () => {
  async function countAttempts(mirror: string | undefined): Promise<number> {
    const time = new FakeTime()
    let attempts = 0
    const deps = {
      image: () => EMPTY_IMAGE,
      brokerCalls: { callLeaders: () => Promise.resolve([{ code: ++attempts < 3 ? ErrorCode.POLICY_VIOLATION : 0 }]) },
      calls: { describeTopics: () => Promise.resolve({ topics: [{ mirror, topic: { partitions: [{}] } }] }) }
    } as unknown as MarkerWriterDependencies
    await time.result(createMarkerWriter(deps, seededRandom(1)).write(markerOf(1), PARTITIONS, time))
    return attempts
  }

  it('is dropped if the controller confirms that, and retried if the topic has been promoted', async () => {
    expect([await countAttempts('east'), await countAttempts(undefined)]).to.deep.equal([1, 3])
  })
})
