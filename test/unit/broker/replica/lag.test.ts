// Tests the consumer lag lookup in a partition with a long run of transaction markers.

import { expect } from 'chai'

import { computeLag } from '../../../../broker/replica/status/lag.ts'
import { ErrorCode, valueOf } from '../../../../src/lib/base/error-code.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { batch } from '../log/samples.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const MARKERS = 1_000
const MARKER = { type: 'COMMIT', producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, timestamp: 1 } as const

describe('consumer lag behind many transaction markers', () => {
  let time: FakeTime
  let caller: AbortController
  let broker: ReplicaFixture
  const partition = () => broker.replicas.partition(TOPIC_ID, 0)!
  const lagAt = (offset: number) => time.result(computeLag(time, partition(), offset, caller.signal))

  beforeEach(async () => {
    caller = new AbortController()
    time = new FakeTime()
    broker = await start(time, fakeData(time))
    await broker.apply(...topic(TOPIC_ID, 'orders', [1]))
    const markers = () => Array.from({ length: MARKERS }, () => buildControlBatch(MARKER))
    const { leader, log } = partition()
    for (const bytes of [...markers(), batch(0, { records: 2, timestamp: 2_000 }), ...markers()])
      valueOf(leader!.append(bytes))
    await time.until('all records are committed', () => log.highWatermark === log.logEndOffset)
  })
  afterEach(() => broker.stop())

  it('counts from the first data record', async () => {
    for (const offset of [-1, 0, MARKERS - 1, MARKERS])
      expect(valueOf(await lagAt(offset))).to.include({ records: MARKERS + 2, timestamp: 2_000 })
    expect(valueOf(await lagAt(MARKERS + 1))).to.include({ records: MARKERS + 1 })
    expect(valueOf(await lagAt(MARKERS + 2))).to.include({ records: 0, timestamp: -1 })
  })

  it('yields to the event loop while it skips the markers', async () => {
    const events: string[] = []
    time.soon(() => {
      events.push('other work')
    })
    await time.result(computeLag(time, partition(), 0, caller.signal).then(() => events.push('lag')))
    expect(events).to.deep.equal(['other work', 'lag'])
  })

  it('stops when the caller cancels the request', async () => {
    const lag = computeLag(time, partition(), 0, caller.signal)
    caller.abort()
    expect(await time.result(lag)).to.nested.include({ 'fault.code': ErrorCode.REQUEST_TIMED_OUT })
  })

  it('fails if the broker stops leading the partition during the lookup', async () => {
    const lag = computeLag(time, partition(), 0, caller.signal)
    partition().retire(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    expect(await time.result(lag)).to.nested.include({ 'fault.code': ErrorCode.NOT_LEADER_OR_FOLLOWER })
  })
})
