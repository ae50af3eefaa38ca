// Tests the queue of moves: admission, the order and concurrency of starts, and the ways in which a move leaves it.

import { expect } from 'chai'

import { imageHash } from '../../../../src/lib/metadata/image.ts'
import { isReassigning } from '../../../../src/lib/metadata/reassignment.ts'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/lib/metadata/snapshot.ts'
import { nameOf, StateCluster } from './cluster.ts'

/** Creates five brokers and topic t, whose partitions 0 to 2 are on broker 1 and 3 to 5 on broker 2. */
function start(): StateCluster {
  const cluster = new StateCluster().brokers(1, 2, 3, 4, 5)
  cluster.create('t', { assignment: [[1], [1], [1], [2], [2], [2]] })
  return cluster
}

function move(cluster: StateCluster, partition: number, replicas: readonly number[], queue = true): string {
  return nameOf(cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition, replicas }], queue })[0])
}

function queued({ image }: StateCluster): number[] {
  return [...image.moveQueue.values()].map(({ partition }) => partition)
}

/** Starts queued moves, and returns all partitions that are then being reassigned. */
function running(cluster: StateCluster, concurrentMax: number, full: readonly number[] = []): number[] {
  cluster.run({ kind: 'startQueuedMoves', concurrentMax, full })
  return [0, 1, 2, 3, 4, 5].filter((partition) => isReassigning(cluster.partition('t', partition)))
}

describe('the queue of moves', () => {
  it('limits the partitions that a broker sends, and starts the oldest move when one completes', () => {
    const cluster = start()
    move(cluster, 0, [3])
    move(cluster, 2, [4])
    move(cluster, 1, [5])
    move(cluster, 3, [5])
    expect(running(cluster, 0)).to.deep.equal([])
    expect(running(cluster, 1)).to.deep.equal([0, 3])
    expect(running(cluster, 1)).to.deep.equal([0, 3])
    cluster.setIsr([1, 3])
    expect(running(cluster, 1)).to.deep.equal([2, 3])
    expect(queued(cluster)).to.deep.equal([1])
  })

  it('limits the partitions that a broker receives, including moves that bypassed the queue', () => {
    const cluster = start()
    move(cluster, 0, [3], false)
    move(cluster, 3, [3])
    move(cluster, 4, [3])
    expect(running(cluster, 2)).to.deep.equal([0, 3])
  })

  it('skips moves that cannot progress, and gives the slots of stalled moves to others', () => {
    const cluster = start()
    move(cluster, 0, [3], false)
    move(cluster, 1, [4])
    move(cluster, 2, [5])
    move(cluster, 3, [1])
    cluster.fence(2)
    cluster.fence(3)
    expect(running(cluster, 1, [4])).to.deep.equal([0, 2])
    cluster.unfence(2)
    expect(running(cluster, 2)).to.deep.equal([0, 1, 2, 3])
  })

  it('accepts a repeated move, and rejects conflicts and brokers that cannot receive replicas', () => {
    const cluster = start()
    move(cluster, 0, [3])
    move(cluster, 1, [3], false)
    cluster.fence(5)
    for (const partition of [0, 1]) {
      expect(move(cluster, partition, [3])).to.equal('')
      expect(cluster.records).to.deep.equal([])
      expect(move(cluster, partition, [4])).to.equal('REASSIGNMENT_IN_PROGRESS')
    }
    for (const target of [[5], [9], [4, 4]]) expect(move(cluster, 2, target)).to.equal('INVALID_REPLICA_ASSIGNMENT')
    expect(queued(cluster)).to.deep.equal([0])
  })

  it('drops a move that is canceled or replaced, or whose target or topic is removed', () => {
    const cluster = start()
    for (const partition of [0, 1, 2, 3]) move(cluster, partition, [3])
    move(cluster, 4, [5])
    expect([move(cluster, 0, []), move(cluster, 0, [])]).to.deep.equal(['', 'NO_REASSIGNMENT_IN_PROGRESS'])
    move(cluster, 1, [4], false)
    move(cluster, 2, [1], false)
    cluster.fence(5)
    expect(queued(cluster)).to.deep.equal([3, 4])
    cluster.run({ kind: 'unregisterBroker', brokerId: 5 })
    expect(queued(cluster)).to.deep.equal([3])
    cluster.run({ kind: 'deleteTopics', names: ['t'] })
    expect(queued(cluster)).to.deep.equal([])
  })

  it('keeps the registration of a broker that is the last in-sync replica of a partition', () => {
    const cluster = start()
    cluster.fence(2)
    expect(nameOf(cluster.try({ kind: 'unregisterBroker', brokerId: 2 }))).to.equal('INVALID_REQUEST')
  })

  it('starts a move immediately if it copies nothing, or at feature level 1', () => {
    const cluster = start()
    cluster.create('u', { assignment: [[1, 2]] })
    cluster.run({ kind: 'movePartitions', moves: [{ topic: 'u', partition: 0, replicas: [2] }], queue: true })
    expect(cluster.partition('u').replicas).to.deep.equal([2])
    cluster.image = { ...cluster.image, featureLevel: 1 }
    move(cluster, 0, [3])
    expect(cluster.partition().adding).to.deep.equal([3])
    expect(queued(cluster)).to.deep.equal([])
  })

  it('keeps its order in a snapshot', () => {
    const cluster = start()
    for (const partition of [4, 0, 2]) move(cluster, partition, [3])
    move(cluster, 4, [])
    move(cluster, 4, [3])
    const { image } = cluster
    const copy = decodeSnapshot(encodeSnapshot(image), image.offset)
    expect([...copy.moveQueue.values()].map(({ partition }) => partition)).to.deep.equal([0, 2, 4])
    expect(imageHash(copy)).to.equal(imageHash(image))
  })
})
