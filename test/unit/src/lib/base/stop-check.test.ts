// Tests the rules that decide whether a node can stop.

import { expect } from 'chai'

import {
  brokerStopReasons,
  controllerStopReasons,
  stopVerdict,
  type StopPartition,
  type StopReason
} from '../../../../../src/lib/base/stop-check.ts'

const summary = (found: readonly StopReason[]) =>
  found.map(({ code, permanent }) => code + (permanent ? ' permanent' : '')).join()

describe('the stop check of a broker', () => {
  const full = { topic: 'orders', partition: 0, leader: 1, replicas: [1, 2, 3], isr: [1, 2, 3], minIsr: 2 }
  const check = (state: Partial<StopPartition>, healthy = [1, 2, 3, 4], isVisible = true) =>
    brokerStopReasons([1], {
      canJoinIsr: () => true,
      healthy: new Set(healthy),
      partitions: [{ ...full, adding: [], removing: [], ...state }],
      isVisible: () => isVisible
    })
  const cases: readonly [string, Partial<StopPartition>, string, number[]?][] = [
    ['a full ISR', {}, ''],
    ['a follower out of sync', { isr: [1, 2] }, 'under-min-isr'],
    ['a failed ISR member that is not fenced yet', {}, 'under-min-isr', [1, 2]],
    ['its own replica out of sync', { leader: 2, isr: [2, 3] }, ''],
    ['a replica that writes are waiting for', { leader: 2, isr: [2] }, 'under-min-isr'],
    ['a replica that writes are waiting for while it is down', { leader: 2, isr: [2] }, '', [2]],
    ['an election that needs every replica, as after a restore', { leader: -1, isr: [] }, 'recovering'],
    ['one replica', { replicas: [1], isr: [1] }, 'offline permanent'],
    ['two replicas', { replicas: [1, 2], isr: [1, 2] }, 'under-min-isr permanent'],
    ['two replicas, of which one lags', { replicas: [1, 2], isr: [1] }, 'offline'],
    ['the source of a move', { replicas: [2, 1], isr: [1], adding: [2], removing: [1] }, 'offline'],
    ['the target of a move', { replicas: [1, 2], leader: 2, isr: [2], adding: [1], removing: [2] }, 'moving'],
    ['a pending election', { leader: -1, isr: [], eligible: [1, 2] }, 'recovering'],
    ['a pending election while it is down', { leader: -1, isr: [], eligible: [1, 2] }, '', [2]]
  ]
  for (const [name, state, expected, healthy] of cases) {
    it(`handles ${name}`, () => {
      expect(summary(check(state, healthy))).to.equal(expected)
    })
  }

  it('counts hidden topics without naming them', () => {
    expect(JSON.stringify(check({ isr: [1] }, [1], false)))
      .to.contain('1 partition')
      .and.not.contain('orders')
  })

  it('allows only the downtime that waiting cannot avoid', () => {
    expect(stopVerdict(check({ replicas: [1], isr: [1] }), true).safe).to.equal(true)
    expect(stopVerdict(check({ isr: [1] }), true).safe).to.equal(false)
  })
})

describe('the stop check of a controller', () => {
  const voter = (id: number) => ({ id, role: 'follower', matchIndex: 10 })

  it('does not count a voter that is down, lags or may not vote', () => {
    for (const fault of [{ role: 'unknown' }, { matchIndex: 9 }, { nonVoting: true }]) {
      const voters = [voter(1), voter(2), { ...voter(3), ...fault }]
      expect(summary(controllerStopReasons([1], voters, 10))).to.equal('no-majority')
      expect(summary(controllerStopReasons([3], voters, 10))).to.equal('')
      expect(summary(controllerStopReasons([1], [...voters, voter(4), voter(5)], 10))).to.equal('')
    }
  })

  it('finds that two voters tolerate no stop', () => {
    expect(summary(controllerStopReasons([1], [voter(1), voter(2)], 10))).to.equal('no-majority permanent')
    expect(summary(controllerStopReasons([1, 2], [voter(1), voter(2), voter(3)], 10))).to.equal('no-majority permanent')
  })
})
