// Tests transaction markers that are delayed, or whose topic is missing from the coordinator's metadata.

import { expect } from 'chai'

import { coordinatorPartition } from '../../../broker/coordinator/coordinator-location.ts'
import type { Weir } from '../../../src/client/types.ts'
import { TRANSACTIONS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { scenario } from './scenario.ts'

const ID = 'billing'

async function committedIn(weir: Weir, topic: string): Promise<number> {
  return (await weir.consumer({ topics: [topic], from: 'start', isolation: 'read_committed' }).poll(5_000)).length
}

describe('transaction marker scenarios', () => {
  it('a coordinator with stale metadata does not treat a new topic as deleted', () =>
    scenario(
      31,
      2,
      async ({ cluster, weir, world }) => {
        const producer = weir.producer({ transactionalId: ID })
        await producer.transaction((transaction) => transaction.send({ topic: 't', value: 'x' }))
        const coordinator = coordinatorPartition(cluster.image!, TRANSACTIONS_TOPIC, ID)!.leader
        // Make the coordinator create 400 logs on a slow disk. Until it has finished, it cannot apply later metadata
        // updates.
        const { disk } = cluster.node(`b${coordinator}`)
        disk.syncMs = 300
        await weir.admin.createTopic({ name: 'large', assignment: Array.from({ length: 400 }, () => [coordinator]) })
        await weir.admin.createTopic({ name: 'new', assignment: [[1, 2, 3].filter((id) => id !== coordinator)] })
        await producer.transaction((transaction) => transaction.send({ topic: 'new', value: 'x' }))
        await world.sleep(8_000)
        const { state } = await weir.admin.describeTransaction(ID)
        disk.syncMs = 1
        expect([state, await committedIn(weir, 'new')]).to.deep.equal(['PrepareCommit', 1])
      },
      10_000
    ))

  it('FetchOffsets waits briefly for the marker that completes a pending offset', () =>
    scenario(33, 2, async ({ cluster, world }) => {
      const peer = cluster.clientPorts('raw').network.dial(cluster.brokers[0]!.address)
      const transaction = {
        transactionalId: ID,
        ...(await peer.call(methods.transactions.initProducerId, { transactionalId: ID, timeoutMs: 30_000 }, 5_000))
      }
      const partitions = [{ topic: 't', partition: 0, offset: 7, metadata: '' }]
      await peer.call(methods.groups.commitOffsets, { group: 'g', memberId: '', partitions, transaction }, 5_000)
      const fetchOffset = () =>
        peer.call(methods.groups.fetchOffsets, { group: 'g', partitions }, 5_000).then(
          (response) => response.partitions[0]!.offset,
          (error: Error) => error.message
        )
      expect(await fetchOffset()).to.include('an open transaction has a pending offset')
      const fetched = fetchOffset()
      await world.sleep(200)
      await peer.call(methods.transactions.endTransaction, { transaction, commit: true }, 5_000)
      expect(await fetched).to.equal(7)
    }))

  it('a transaction completes promptly when one of its topics is deleted', () =>
    scenario(32, 2, async ({ weir, world }) => {
      await weir.admin.createTopic({ name: 'gone' })
      await weir.producer({ transactionalId: ID }).transaction(async (transaction) => {
        await Promise.all(['t', 'gone'].map((topic) => transaction.send({ topic, value: 'x' })))
        await weir.admin.deleteTopic('gone')
      })
      await world.sleep(500)
      expect(await weir.admin.describeTransaction(ID)).to.include({ state: 'CompleteCommit' })
      expect(await committedIn(weir, 't')).to.equal(1)
    }))
})
