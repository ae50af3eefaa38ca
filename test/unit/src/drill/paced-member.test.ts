// Tests that the slow member of the `publish` drill follows the Subscribe protocol, so that a red drill blames the broker.

import { expect } from 'chai'

import { deferred, sleep } from '../../../../src/lib/base/async.ts'
import { PacedMember } from '../../../../src/drill/publish/paced-member.ts'
import type {
  CallStatus,
  RecordsClient,
  StreamEvents,
  StreamOpen,
  StreamPosition
} from '../../../../src/drill/publish/records-client.ts'
import { FakeTime } from '../../../support/fake-time.ts'

class FakeStream {
  readonly sent: (StreamPosition | 'close' | 'cancel')[] = []
  readonly end = deferred<CallStatus>()
  readonly ended = this.end.promise
  readonly open: StreamOpen
  readonly #events: StreamEvents

  constructor(open: StreamOpen, events: StreamEvents) {
    this.open = open
    this.#events = events
  }

  send(position: StreamPosition): void {
    this.sent.push(position)
  }

  closeRequests(): void {
    this.sent.push('close')
  }

  cancel(): void {
    this.sent.push('cancel')
  }

  deliver(number: number, ...offsets: readonly number[]): void {
    const records = offsets.map((offset) => ({ key: 'k', value: '', partition: 0, offset }))
    this.#events.onResponse({ number, records })
  }

  assign(number: number, change: 'assigned' | 'revoked' | 'lost'): void {
    this.#events.onResponse({ number, records: [], assignment: { memberId: 'm', change, partitionCount: 1 } })
  }
}

/** Returns a member that is in the middle of offset 1, with offsets 2 and 3 in its buffer. */
async function busyMember(recordMs: number, proxy: RecordsClient['proxy'] = 'nginx') {
  const time = new FakeTime()
  const streams: FakeStream[] = []
  const applied: number[] = []
  const member = new PacedMember({
    client: {
      proxy,
      publish: () => expect.fail(),
      subscribe: (open, events) => streams[streams.push(new FakeStream(open, events)) - 1]!
    },
    clock: time,
    timers: time,
    open: { topics: ['t'], group: 'g', clientId: 'c' },
    handle: async ({ offset }) => {
      await sleep(time, offset === 1 ? recordMs : 10)
      applied.push(offset)
    }
  })
  const stream = streams[0]!
  stream.assign(1, 'assigned')
  stream.deliver(2, 0, 1, 2)
  stream.deliver(3, 3)
  await time.advance(11)
  expect(stream.sent.splice(0)).to.deep.equal([{ ack: 1 }])
  return { applied, member, stream, streams, time }
}

describe('a paced member of the publish drill', () => {
  it('reports its position during a long record, and acknowledges each response', async () => {
    const { stream, time } = await busyMember(1_500)
    await time.advance(1_900)
    expect(stream.sent).to.deep.equal([{ ack: 1, ackOffset: 1 }, { ack: 2 }, { ack: 3 }])
  })

  it('discards its buffer after the running record when a partition is revoked', async () => {
    const { applied, stream, time } = await busyMember(100)
    stream.assign(4, 'revoked')
    expect(stream.sent.splice(0)).to.deep.equal([{ ack: 1, ackOffset: 1 }])
    await time.advance(1_000)
    expect(stream.sent).to.deep.equal([{ ack: 1, ackOffset: 2, discard: 4 }, { ack: 4 }])
    expect(applied).to.deep.equal([0, 1])
  })

  it('starts no record after its partitions are lost', async () => {
    const { applied, stream, time } = await busyMember(100)
    stream.assign(3, 'lost')
    await time.advance(1_000)
    expect(applied).to.deep.equal([0, 1])
  })

  it('reconnects with its member id, but only after the running record', async () => {
    const { applied, stream, streams, time } = await busyMember(4_000)
    stream.end.resolve({ status: 'UNAVAILABLE', details: '' })
    await time.advance(3_900)
    expect(streams).to.have.length(1)
    await time.advance(1_000)
    expect(streams[1]!.open).to.include({ previousMemberId: 'm', paced: true, assignments: true, heartbeats: true })
    expect(applied).to.deep.equal([0, 1])
  })

  it('gives up a stream after 8 s of silence, even if a response follows', async () => {
    const { applied, stream, streams, time } = await busyMember(100)
    time.advanceWithoutTimers(8_000)
    stream.deliver(3)
    await time.advance(200)
    expect(stream.sent.at(-1)).to.equal('cancel')
    expect(streams).to.have.length(2)
    expect(applied).to.deep.equal([0, 1])
  })

  it('has left when the broker confirms its last position', async () => {
    const { member, stream, time } = await busyMember(100)
    member.leave()
    await time.advance(200)
    expect(stream.sent).to.deep.equal([{ ack: 1, ackOffset: 2 }, 'close'])
    expect(member.hasLeft).to.equal(false)
    stream.end.resolve({ status: 'OK', details: '' })
    await time.settle()
    expect(member.hasLeft).to.equal(true)
  })

  for (const [proxy, failure] of [
    ['haproxy', undefined],
    ['nginx', 'Subscribe of c ended with CANCELLED: why']
  ] as const) {
    it(`${failure === undefined ? 'reconnects' : 'gives up'} if ${proxy} cancels its stream`, async () => {
      const { member, stream, time } = await busyMember(100, proxy)
      stream.end.resolve({ status: 'CANCELLED', details: 'why' })
      await time.advance(1_000)
      expect(member.failure).to.equal(failure)
    })
  }
})
