// Who is in sync, and where the high watermark may stand.

import { expect } from 'chai'

import {
  highWatermark,
  isAwaited,
  lowWatermark,
  mayJoinIsr,
  newFollower,
  outOfSync,
  recordAck,
  type FollowerState
} from '../../broker/replica/isr.ts'

function follower(id: number, fields: Partial<FollowerState> = {}): FollowerState {
  return { ...newFollower(id, 0), ...fields }
}

function followers(...list: FollowerState[]): Map<number, FollowerState> {
  return new Map(list.map((entry) => [entry.id, entry]))
}

describe('isr: high watermark', () => {
  const base = { leaderId: 1, ownEnd: 100, isr: [1, 2, 3], additions: [], minIsr: 2 }

  it('is the least acknowledged end over the ISR', () => {
    const known = followers(follower(2, { ackOffset: 90 }), follower(3, { ackOffset: 95 }))
    expect(highWatermark({ ...base, followers: known })).to.equal(90)
  })

  it('counts the leader by its own share only: what it has not flushed is not there', () => {
    const known = followers(follower(2, { ackOffset: 90 }), follower(3, { ackOffset: 95 }))
    expect(highWatermark({ ...base, ownEnd: 70, followers: known })).to.equal(70)
  })

  it('waits for a member being added: the controller may have committed it already (maximal ISR)', () => {
    const known = followers(follower(2, { ackOffset: 100 }), follower(3, { ackOffset: 40 }))
    expect(highWatermark({ ...base, isr: [1, 2], additions: [1, 2, 3], followers: known })).to.equal(40)
  })

  it('ignores replicas outside the ISR', () => {
    const known = followers(follower(2, { ackOffset: 100 }), follower(3, { ackOffset: 4 }))
    expect(highWatermark({ ...base, isr: [1, 2], followers: known })).to.equal(100)
  })

  it('stays while the ISR is smaller than min.insync.replicas (KIP-966)', () => {
    expect(highWatermark({ ...base, isr: [1], followers: followers() })).to.equal(undefined)
    expect(highWatermark({ ...base, isr: [1], minIsr: 1, followers: followers() })).to.equal(100)
  })

  it('stays until every member has subscribed in this epoch', () => {
    const known = followers(follower(2, { ackOffset: 90 }), follower(3))
    expect(highWatermark({ ...base, followers: known })).to.equal(undefined)
    expect(highWatermark({ ...base, followers: followers(follower(2, { ackOffset: 90 })) })).to.equal(undefined)
  })
})

describe('isr: caught up and late', () => {
  it('a follower that reaches the end is caught up now', () => {
    const state = follower(2)
    recordAck(state, { logStartOffset: 0, offset: 10, leaderEnd: 10, nowMs: 500 })
    expect(state.lastCaughtUpMs).to.equal(500)
  })

  it('one that reaches what was the end at its last acknowledgement was caught up then', () => {
    const state = follower(2)
    recordAck(state, { logStartOffset: 0, offset: 5, leaderEnd: 10, nowMs: 500 })
    expect(state.lastCaughtUpMs).to.equal(0)
    recordAck(state, { logStartOffset: 0, offset: 10, leaderEnd: 20, nowMs: 600 })
    expect(state.lastCaughtUpMs).to.equal(500)
  })

  it('one that is always a sync behind was caught up when the end that it reaches now was the end', () => {
    const state = follower(2)
    for (let nowMs = 100; nowMs <= 1_000; nowMs += 100) {
      recordAck(state, { logStartOffset: 0, offset: nowMs - 101, leaderEnd: nowMs, nowMs })
    }
    expect(state.lastCaughtUpMs).to.equal(800)
  })

  it('acknowledgements never go back', () => {
    const state = follower(2)
    recordAck(state, { logStartOffset: 0, offset: 10, leaderEnd: 20, nowMs: 1 })
    recordAck(state, { logStartOffset: 0, offset: 4, leaderEnd: 20, nowMs: 2 })
    expect(state.ackOffset).to.equal(10)
  })

  const base = { leaderId: 1, leaderEnd: 100, isr: [1, 2, 3], nowMs: 20_000, lagMaxMs: 10_000, minIsr: 2 }

  it('late is behind, and for longer than the lag time; neither alone', () => {
    const known = followers(
      follower(2, { ackOffset: 100, lastCaughtUpMs: 0 }),
      follower(3, { ackOffset: 99, lastCaughtUpMs: 10_000 })
    )
    expect(outOfSync({ ...base, followers: known })).to.deep.equal([])
    expect(outOfSync({ ...base, nowMs: 20_001, followers: known })).to.deep.equal([3])
  })

  it('a member nobody knows is late', () => {
    expect(outOfSync({ ...base, followers: followers(follower(2, { ackOffset: 100 })) })).to.deep.equal([3])
  })
})

describe('isr: joining', () => {
  const at = { highWatermark: 50, epochStartOffset: 40, logStartOffset: 20, eligibleBrokerEpoch: 7 }
  const ready = { ackOffset: 50, logStartOffset: 20, brokerEpoch: 7 }

  it('takes the high watermark, the epoch start, and the current registration', () => {
    expect(mayJoinIsr(follower(2, ready), at)).to.equal(true)
    expect(mayJoinIsr(follower(2, { ...ready, ackOffset: 49 }), at)).to.equal(false)
  })

  it('refuses one below the start of the leader epoch, wherever the mark is (KAFKA-7128)', () => {
    expect(mayJoinIsr(follower(2, ready), { ...at, epochStartOffset: 51 })).to.equal(false)
  })

  it('refuses acknowledgements of a former incarnation, and fenced or draining brokers', () => {
    expect(mayJoinIsr(follower(2, { ...ready, brokerEpoch: 6 }), at)).to.equal(false)
    expect(mayJoinIsr(follower(2, ready), { ...at, eligibleBrokerEpoch: undefined })).to.equal(false)
  })

  it('refuses one that still has what the leader deleted: as a leader it would bring it back', () => {
    expect(mayJoinIsr(follower(2, { ...ready, logStartOffset: 19 }), at)).to.equal(false)
  })
})

describe('isr: the high watermark waits for a follower', () => {
  const lagMaxMs = 10_000

  it('that is close behind and does not join by itself, for a bounded time, and again later', () => {
    const state = follower(2)
    const waits: number[] = []
    for (let nowMs = 100_000; nowMs < 120_000; nowMs += 500) {
      state.lastCaughtUpMs = nowMs - 4_000
      if (isAwaited(state, { nowMs, lagMaxMs })) waits.push(nowMs - 100_000)
    }
    expect([waits.length, waits[0], waits[9], waits[10], waits[19]]).to.deep.equal([20, 500, 5_000, 10_500, 15_000])
  })

  it('but not for one that is far behind, or has stopped', () => {
    const state = follower(2, { lastCaughtUpMs: 100_000 })
    expect(isAwaited(state, { nowMs: 100_000, lagMaxMs })).to.equal(false)
    expect(isAwaited(state, { nowMs: 101_000, lagMaxMs })).to.equal(true)
    expect(isAwaited(state, { nowMs: 105_001, lagMaxMs })).to.equal(false)
  })
})

describe('isr: low watermark', () => {
  const base = { leaderId: 1, ownStart: 30, members: [1, 2] }

  it('is the least log start over the leader and the maximal ISR', () => {
    const known = followers(follower(2, { logStartOffset: 20 }), follower(3, { logStartOffset: 10 }))
    expect(lowWatermark({ ...base, followers: known })).to.equal(20)
    expect(lowWatermark({ ...base, ownStart: 15, followers: known })).to.equal(15)
    expect(lowWatermark({ ...base, members: [1, 2, 1, 2, 3], followers: known })).to.equal(10)
  })

  it('is unknown until every member has subscribed in this epoch', () => {
    expect(lowWatermark({ ...base, followers: followers(follower(2)) })).to.equal(-1)
    expect(lowWatermark({ ...base, followers: followers() })).to.equal(-1)
  })
})
