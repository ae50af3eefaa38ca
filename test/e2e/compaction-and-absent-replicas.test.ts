// A replica that is down for longer than delete.retention.ms returns, and then leads with the same state as the others.

import { expect } from 'chai'

import type { Transaction } from '../../src/client/types.ts'
import {
  abortAfter,
  compact,
  EAGER_COMPACTION,
  FAST_CLEANER,
  readWithKafkajs,
  readWithSdk
} from '../support/compacted-topics.ts'
import { useCluster } from '../support/faults.ts'
import { until } from '../support/ledger.ts'
import { allInSync, expectSameReplicas } from '../support/replicas.ts'

const ABSENT = 3

describe('compaction and an absent replica', () => {
  const stage = useCluster({ controllers: 1, brokerConfig: { ...FAST_CLEANER, 'log.tail.cache.bytes': '0' } })

  /**
   * The absent replica gets a value, the record of a transaction that is then aborted, and the record of one that is
   * then committed and overwritten. It misses the tombstone and both markers.
   */
  async function missDeletions(topic: string): Promise<void> {
    const { cluster, weir } = stage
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
    // Later transactions, so that no producer's last marker is among those that were missed.
    for (const one of [aborting, committing]) await one.transaction((transaction) => send(transaction, 'later', 'new'))
    await weir.admin.alterConfigs({ scope: 'topic', name: topic }, { set: EAGER_COMPACTION })
  }

  async function lead(topic: string, replicas: readonly number[]): Promise<void> {
    const { cluster, weir } = stage
    await weir.admin.movePartitions([{ topic, partition: 0, replicas }])
    await until(async () => {
      await weir.admin.electLeaders([{ topic, partition: 0 }])
      return (await cluster.leaderOf(topic, 0)) === replicas[0] ? undefined : `broker ${replicas[0]} does not lead`
    })
  }

  async function expectReturnedLeader(topic: string): Promise<void> {
    const { cluster, weir } = stage
    await cluster.broker(ABSENT).start()
    await allInSync(weir, topic)
    await lead(topic, [ABSENT, 1, 2])
    await compact(cluster, weir, topic, 3)
    expect(await readWithSdk(weir, topic)).to.deep.equal(['kept=new', 'later=new'])
    expect(await readWithKafkajs(cluster.kafkaBootstrap, weir, topic)).to.deep.equal(['kept=new', 'later=new'])
  }

  it('gets the tombstones and markers that the leader has kept for it', async () => {
    await missDeletions('kept')
    await compact(stage.cluster, stage.weir, 'kept', 3)
    await expectReturnedLeader('kept')
  })

  it('is rebuilt when a new leader has removed them, also after a power loss of that leader', async () => {
    const { cluster, weir } = stage
    await missDeletions('removed')
    await compact(cluster, weir, 'removed', 3)
    await lead('removed', [2, 1, ABSENT])
    expect(await readWithSdk(weir, 'removed')).to.deep.equal(['kept=new', 'later=new'])
    await cluster.broker(2).powerLoss()
    await cluster.broker(2).start()
    await lead('removed', [2, 1, ABSENT])
    await expectReturnedLeader('removed')
  })
})
