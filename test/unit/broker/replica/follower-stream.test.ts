// Tests the leader's side of a replication stream: position validation and flow control.

import { expect } from 'chai'

import {
  checkPosition,
  FollowerStream,
  type FollowRequest
} from '../../../../broker/replica/replication/follower-stream.ts'
import type { Partition } from '../../../../broker/replica/partition.ts'
import type { Push } from '../../../../broker/replica/push-policy.ts'
import { errorName, ok } from '../../../../src/lib/base/error-code.ts'
import { batch } from '../log/samples.ts'
import { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { failOnInternalError, fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const BATCH_BYTES = batch(0).length
const FROM_START: FollowRequest = {
  subscription: 1,
  leaderEpoch: 0,
  fetchOffset: 0,
  lastFetchedEpoch: -1,
  ackOffset: 0,
  logStartOffset: 0
}
const ACCEPTED = ok(undefined)

/** A fixture in which broker 1 leads `orders-0` and the test acts as follower 2. */
class FollowerStreamFixture {
  readonly time = new FakeTime()
  readonly sent: string[] = []
  /** The value that the stream's `emit` returns. False simulates a full buffer. */
  hasRoom = true
  broker!: ReplicaFixture
  stream!: FollowerStream

  async start(windowBytes = 1024 * 1024): Promise<this> {
    this.broker = await start(this.time, fakeData(this.time))
    await this.broker.apply(...topic(TOPIC_ID, 'orders', [1, 2]))
    this.stream = new FollowerStream({
      replicaId: 2,
      brokerEpoch: 2,
      windowBytes,
      throttle: this.broker.replicas.leaderThrottle,
      boundary: new ErrorBoundary({ timers: this.time, onInternalError: failOnInternalError }, {}),
      emit: (pushes) => {
        this.sent.push(...pushes.map((push) => this.#outline(push)))
        return this.hasRoom
      }
    })
    return this
  }

  get partition(): Partition {
    return this.broker.replicas.partition(TOPIC_ID, 0)!
  }

  elect(leader: number): Promise<void> {
    return this.broker.apply({
      kind: 'partitionChange',
      topicId: TOPIC_ID,
      partition: 0,
      leader,
      partitionEpoch: this.partition.image.partitionEpoch + 1
    })
  }

  append(count: number): void {
    for (let left = count; left > 0; left--) this.partition.leader!.append(batch(0))
  }

  check(request: Partial<FollowRequest> = {}, replicaId = 2) {
    return checkPosition(this.partition, replicaId, { ...FROM_START, ...request })
  }

  follow(fetchOffset: number): void {
    const request = {
      ...FROM_START,
      fetchOffset,
      ackOffset: fetchOffset,
      lastFetchedEpoch: fetchOffset === 0 ? -1 : 0
    }
    expect(this.check(request)).to.deep.equal(ACCEPTED)
    this.stream.subscribe(this.partition, request)
  }

  /** Returns a summary of each message that the leader has sent since the previous call. */
  async pushed(): Promise<string[]> {
    await this.time.advance(20)
    return this.sent.splice(0)
  }

  #outline({ bytes, code, from, subscription: { offset, partition } }: Push): string {
    if (code !== 0) return errorName(code)
    return bytes.length === 0 ? `high watermark ${partition.log.highWatermark}` : `${from}-${offset - 1}`
  }
}

describe('follower position', () => {
  it('is accepted when the logs match', async () => {
    const followed = await new FollowerStreamFixture().start()
    followed.append(3)
    for (const fetchOffset of [1, 3]) {
      expect(followed.check({ fetchOffset, lastFetchedEpoch: 0 })).to.deep.equal(ACCEPTED)
    }
    expect(followed.check()).to.deep.equal(ACCEPTED)
    await followed.broker.stop()
  })

  it('diverges when the leader has different or fewer records', async () => {
    const followed = await new FollowerStreamFixture().start()
    followed.append(3)
    expect(followed.check({ fetchOffset: 5, lastFetchedEpoch: 0 })).to.deep.equal(ok({ epoch: 0, endOffset: 3 }))
    expect(followed.check({ fetchOffset: 5 })).to.deep.equal(ok({ epoch: -1, endOffset: 3 }))
    await followed.broker.stop()
  })

  it('is rejected in another epoch, before the log start offset, or from a broker that is not a replica', async () => {
    const followed = await new FollowerStreamFixture().start()
    followed.append(3)
    await followed.time.advance(10)
    const codeOf = (check: ReturnType<typeof checkPosition>) => (check.ok ? '' : errorName(check.fault.code))
    expect(codeOf(followed.check({ leaderEpoch: 1 }))).to.equal('UNKNOWN_LEADER_EPOCH')
    expect(codeOf(followed.check({}, 9))).to.equal('UNKNOWN_LEADER_EPOCH')
    followed.partition.log.setHighWatermark(3)
    followed.partition.log.retention.deleteRecordsBefore(2)
    expect(codeOf(followed.check({ fetchOffset: 1, lastFetchedEpoch: 0 }))).to.equal('OFFSET_OUT_OF_RANGE')
    await followed.broker.stop()
  })
})

describe('stream to a follower', () => {
  it('sends records as they are appended, and the high watermark when it advances', async () => {
    const followed = await new FollowerStreamFixture().start()
    followed.append(2)
    followed.follow(1)
    expect(await followed.pushed()).to.deep.equal(['1-1', 'high watermark 1'])
    followed.append(1)
    expect(await followed.pushed()).to.deep.equal(['2-2'])
    followed.stream.acknowledge(1, { ackOffset: 3, logStartOffset: 0 })
    expect(await followed.pushed()).to.deep.equal(['high watermark 3'])
    await followed.broker.stop()
  })

  it('piggybacks high watermark updates on the next records of any partition', async () => {
    const followed = await new FollowerStreamFixture().start()
    await followed.broker.apply(...topic('2'.repeat(32), 'payments', [1, 2]))
    const other = followed.broker.replicas.partition('2'.repeat(32), 0)!
    followed.follow(0)
    followed.stream.subscribe(other, { ...FROM_START, subscription: 2 })
    followed.append(1)
    await followed.pushed()
    followed.stream.acknowledge(1, { ackOffset: 1, logStartOffset: 0 })
    other.leader!.append(batch(0))
    await followed.time.advance(1)
    expect(followed.sent.splice(0)).to.deep.equal(['0-0', 'high watermark 1'])
    expect(await followed.pushed()).to.deep.equal([])
    await followed.broker.stop()
  })

  for (const [reason, isUrgent] of [
    ['no consumer reads from a follower', false],
    ['a consumer was redirected to a follower', true]
  ] as const) {
    it(`${isUrgent ? 'sends' : 'postpones'} the high watermarks of a busy stream if ${reason}`, async () => {
      const followed = await new FollowerStreamFixture().start()
      const wideId = '2'.repeat(32)
      await followed.broker.apply(...topic(wideId, 'wide', ...Array.from({ length: 40 }, () => [1, 2])))
      const wide = Array.from({ length: 40 }, (_, index) => followed.broker.replicas.partition(wideId, index)!)
      for (const [subscription, partition] of wide.entries()) {
        followed.stream.subscribe(partition, { ...FROM_START, subscription })
        partition.leader!.append(batch(0))
      }
      await followed.time.until('all is flushed', () => wide.every(({ log }) => log.flushedOffset === 1))
      await followed.pushed()
      wide[39]!.hasRedirectedConsumer = isUrgent
      for (const id of wide.keys()) followed.stream.acknowledge(id, { ackOffset: 1, logStartOffset: 0 })
      wide[0]!.leader!.append(batch(0))
      const updates = Array<string>(39).fill('high watermark 1')
      expect(await followed.pushed()).to.deep.equal(['1-1', ...(isUrgent ? updates : [])])
      await followed.time.advance(250)
      expect(await followed.pushed()).to.deep.equal(isUrgent ? [] : updates)
      await followed.broker.stop()
    })
  }

  it('limits unacknowledged data to the window size', async () => {
    const followed = await new FollowerStreamFixture().start(2 * BATCH_BYTES)
    followed.follow(0)
    followed.append(5)
    expect(await followed.pushed()).to.deep.equal(['0-1'])
    // The leader ignores an acknowledgment for an offset that it has not sent yet.
    followed.stream.acknowledge(1, { ackOffset: 4, logStartOffset: 0 })
    expect(await followed.pushed()).to.deep.equal([])
    followed.stream.acknowledge(1, { ackOffset: 2, logStartOffset: 0 })
    expect(await followed.pushed()).to.deep.equal(['2-3'])
    await followed.broker.stop()
  })

  it('pauses while its buffer is full', async () => {
    const followed = await new FollowerStreamFixture().start()
    followed.hasRoom = false
    followed.follow(0)
    followed.append(1)
    expect(await followed.pushed()).to.deep.equal(['0-0'])
    followed.append(1)
    expect(await followed.pushed()).to.deep.equal([])
    followed.hasRoom = true
    followed.stream.drained()
    expect(await followed.pushed()).to.deep.equal(['1-1'])
    await followed.broker.stop()
  })

  it('closes a subscription with an error code and sends nothing afterwards', async () => {
    const followed = await new FollowerStreamFixture().start()
    followed.follow(0)
    await followed.pushed()
    const { partition } = followed
    await followed.elect(2)
    expect(await followed.pushed()).to.deep.equal(['NOT_LEADER_OR_FOLLOWER'])
    await followed.elect(1)
    partition.leader!.append(batch(0))
    expect([await followed.pushed(), followed.stream.size]).to.deep.equal([[], 0])
    await followed.broker.stop()
  })
})
