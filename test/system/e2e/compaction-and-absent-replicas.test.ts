// Tests that a replica catches up to the same state as the others after being down for longer than delete.retention.ms.

import { expect } from 'chai'

import type { Transaction } from '../../../src/client/types.ts'
import {
  abortAfter,
  compact,
  EAGER_COMPACTION,
  FAST_CLEANER,
  readWithKafkajs,
  readWithSdk
} from '../../support/compacted-topics.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { until } from '../../support/ledger.ts'
import { allInSync, expectSameReplicas } from '../../support/replicas.ts'

const ABSENT = 3

describe('compaction and an absent replica', () => {
  const fixture = useCluster({ controllers: 1, brokerConfig: { ...FAST_CLEANER, 'log.tail.cache.bytes': '0' } })

  /**
   * Stops a replica so that it misses a tombstone and two transaction markers. Before it stops, the replica receives
   * one plain record and two transactional records. While it is down, the plain record is deleted, one transaction is
   * aborted, and the other is committed. The committed record is then overwritten.
   */
  async function missDeletions(topic: string): Promise<void> {
    const { cluster, weir } = fixture
    await weir.admin.createTopic({ name: topic, assignment: [[1, 2, ABSENT]] })
    await using producer = weir.producer()
    await using aborting = weir.producer({ transactionalId: `${topic}-aborts` })
    await using committing = weir.producer({ transactionalId: `${topic}-commits` })
    const send = (to: Pick<Transaction, 'send'>, key: string, value: string | null) => to.send({ topic, key, value })
    await send(producer, 'deleted', 'old')
    await abortAfter(aborting, (first) =>
      committing.transaction(async (second) => {
        await send(first, 'aborted', 'old')
        await send(second, 'kept', 'old')
        await expectSameReplicas(cluster, weir, topic)
        await cluster.broker(ABSENT).stop()
      })
    )
    await send(producer, 'deleted', null)
    await send(producer, 'kept', 'new')
    // Run one more transaction per producer, so that the missed markers are not the producers' last markers.
    for (const one of [aborting, committing]) await one.transaction((transaction) => send(transaction, 'later', 'new'))
    await weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: EAGER_COMPACTION })
  }

  async function lead(topic: string, replicas: readonly number[]): Promise<void> {
    const { cluster, weir } = fixture
    await weir.admin.movePartitions([{ topic, partition: 0, replicas }])
    await until(async () => {
      await weir.admin.electLeaders([{ topic, partition: 0 }])
      return (await cluster.leaderOf(topic, 0)) === replicas[0] ? undefined : `broker ${replicas[0]} is not the leader`
    })
  }

  async function expectReturnedLeader(topic: string): Promise<void> {
    const { cluster, weir } = fixture
    await cluster.broker(ABSENT).start()
    await allInSync(weir, topic)
    await lead(topic, [ABSENT, 1, 2])
    await compact(cluster, weir, topic, 3)
    expect(await readWithSdk(weir, topic)).to.deep.equal(['kept=new', 'later=new'])
    expect(await readWithKafkajs(cluster.kafkaBootstrap, weir, topic)).to.deep.equal(['kept=new', 'later=new'])
  }

  it('receives the tombstones and markers that the leader retained during its absence', async () => {
    await missDeletions('kept')
    await compact(fixture.cluster, fixture.weir, 'kept', 3)
    await expectReturnedLeader('kept')
  })

  it('is rebuilt when a new leader has removed the tombstones, even after a power loss of that leader', async () => {
    const { cluster, weir } = fixture
    await missDeletions('removed')
    await compact(cluster, weir, 'removed', 3)
    await lead('removed', [2, 1, ABSENT])
    await compact(cluster, weir, 'removed')
    expect(await readWithSdk(weir, 'removed')).to.deep.equal(['kept=new', 'later=new'])
    await cluster.broker(2).powerLoss()
    await cluster.broker(2).start()
    await lead('removed', [2, 1, ABSENT])
    await expectReturnedLeader('removed')
  })
})
