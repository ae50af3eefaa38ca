// Tests how the active controller derives the progress of moves, and the reasons for stalls, from heartbeats.

import { expect } from 'chai'

import { MoveTracker } from '../../../controller/balancing/move-progress.ts'
import { listAllMoves } from '../../../src/lib/base/move-pages.ts'
import { topicByName } from '../../../src/lib/metadata/image.ts'
import type { ListMovesRequest, ReplicaCopy } from '../../../src/lib/rpc/messages.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { StateCluster } from './state/cluster.ts'

/** Starts to move t-0 from broker 1 to brokers 2 and 3. */
function start(queue = false) {
  const time = new FakeTime()
  const tracker = new MoveTracker(time)
  const cluster = new StateCluster().brokers(1, 2, 3).topic([1])
  cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas: [2, 3] }], queue })
  const copy = { topicId: cluster.topicId(), partition: 0, totalBytes: 1000, remainingBytes: 600, measuredMs: 5000 }
  const report = (more: Partial<ReplicaCopy> = {}) => {
    const rates = { bytesPerSecond: 300, inflowBytesPerSecond: 100 }
    const copies = [
      { ...copy, ...rates, replicaId: 2 },
      { ...copy, ...rates, replicaId: 3, ...more }
    ]
    tracker.heartbeat(1, { full: false, moves: { copies } })
  }
  const move = () => tracker.describe(cluster.image, topicByName(cluster.image, 't')!, 0)!
  return { cluster, move, report, time, tracker }
}

describe('move progress', () => {
  it('sums the new replicas, takes the ETA of the slowest, and expires', () => {
    const { cluster, move, report, time } = start()
    expect(move().progress).to.equal(undefined)
    report({ bytesPerSecond: 200 })
    expect(move().progress).to.deep.equal({
      totalBytes: 2000,
      remainingBytes: 1200,
      bytesPerSecond: 500,
      inflowBytesPerSecond: 200,
      etaMs: 6000
    })
    cluster.setIsr([1, 3])
    expect(move().progress).to.include({ totalBytes: 2000, remainingBytes: 600, etaMs: 3000 })
    time.advanceWithoutTimers(3001)
    expect(move().progress).to.equal(undefined)
  })

  it('reports a rate below the inflow once it has been measured for long enough', () => {
    const { move, report } = start()
    report({ bytesPerSecond: 50, measuredMs: 500 })
    expect([move().stall, move().progress!.etaMs]).to.deep.equal([undefined, undefined])
    report({ bytesPerSecond: 50 })
    expect(move().stall!.reason).to.equal('rate-below-inflow')
    expect(move().stall!.message).to.contain('broker 3 copies 50 bytes/s, but producers write 100 bytes/s')
  })

  it('ignores a new replica that a later move has abandoned', () => {
    const { cluster, move, report } = start()
    cluster.fence(3)
    cluster.run({ kind: 'movePartitions', moves: [{ topic: 't', partition: 0, replicas: [2] }] })
    report({ bytesPerSecond: 0 })
    expect(move().stall).to.equal(undefined)
    expect(move().progress).to.include({ totalBytes: 1000, remainingBytes: 600, etaMs: 3000 })
  })

  for (const queue of [false, true]) {
    it(`reports why a ${queue ? 'queued' : 'running'} move cannot reach a broker`, () => {
      const { cluster, move, tracker } = start(queue)
      const reasons = () => tracker.stalled(cluster.image).map(({ reason, moves }) => `${moves} ${reason}`)
      expect(move()).to.deep.include({ replicas: [2, 3, 1], adding: [2, 3], removing: [1] })
      expect(move().queued).to.equal(queue || undefined)
      tracker.heartbeat(3, { full: false, lacksSpaceForMoves: true })
      expect(reasons()).to.deep.equal(['1 target-disk-full'])
      tracker.heartbeat(3, { full: false })
      expect(reasons()).to.deep.equal([])
      cluster.fence(2)
      expect(reasons()).to.deep.equal(['1 target-unavailable'])
      cluster.fence(1)
      expect(reasons()).to.deep.equal(['1 no-leader'])
    })
  }
})

describe('listing a long queue of moves', () => {
  const tracker = new MoveTracker(new FakeTime())
  const cluster = new StateCluster().brokers(1, 2)
  const partitions = Array.from({ length: 1_500 }, (_, partition) => partition)
  const expected = ['a', 'b', 'c'].flatMap((topic) => partitions.map((partition) => `${topic}:${partition}`))
  const list = (request: ListMovesRequest) => tracker.list(cluster.image, [...cluster.image.topics.values()], request)

  before(() => {
    for (const topic of ['c', 'a', 'b']) {
      cluster.create(topic, { assignment: partitions.map(() => [1]) })
      const moves = partitions.map((partition) => ({ topic, partition, replicas: [2] }))
      cluster.run({ kind: 'movePartitions', moves, queue: true })
    }
  })

  it('returns every move once, in pages of at most 2,000', async () => {
    const sizes: number[] = []
    const moves = await listAllMoves((request) => {
      const page = list(request)
      sizes.push(page.moves.length)
      return Promise.resolve(page)
    }, [])
    expect(sizes).to.deep.equal([2_000, 2_000, 500])
    expect(moves.map(({ topic, partition }) => `${topic}:${partition}`)).to.deep.equal(expected)
  })

  it('returns every move once if a node of release 0.2 drops the position from a later request', async () => {
    const moves = await listAllMoves(
      (request) => Promise.resolve(list(request.afterTopic === undefined ? request : { topics: [] })),
      []
    )
    expect(moves.map(({ topic, partition }) => `${topic}:${partition}`).sort()).to.deep.equal(expected.toSorted())
  })
})
