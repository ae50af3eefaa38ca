// Tests which losses of committed records the checkers report, and which ones the fault model exempts.

import { expect } from 'chai'

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { DATA_LOSS_OWNER, storeLossRecord } from '../../../../src/lib/metadata/data-loss.ts'
import { RECOVERY_TIMEOUT_MS, settled, type ReplicationFixture } from './replication-fixture.ts'
import { findFalseVerdict } from './verdicts.ts'

/** Damages b1 so that its log ends at `end`, and elects it after the partition has had no leader for `waitedMs`. */
function electDamaged(
  { brokers: [first], check, partition }: ReplicationFixture,
  end: number,
  waitedMs = 0,
  condition = 'incomplete'
): void {
  partition.commit({ leader: -1, isr: [], eligible: [1], leaderEpoch: 1 })
  check()
  first.disk.damagedPaths = new Set([first.dir])
  first.cutTo(end)
  const { epochs } = first.replica.log
  first.losePower(seededRandom(1))
  Object.assign(first.replica.log, { epochs, integrity: { condition } })
  partition.world.nowMs = waitedMs
  partition.commit({ leader: 1, isr: [1], eligible: [], leaderEpoch: 2 })
  partition.learn(first)
  check(first)
}

/** Returns a partition whose fourth batch was committed by b1 alone. */
function committedAlone(epochs?: object): ReplicationFixture {
  const fixture = settled()
  const {
    brokers: [first],
    check,
    partition
  } = fixture
  partition.commit({ isr: [1] })
  partition.learn(first)
  partition.append(first)
  first.flush()
  Object.assign(first.replica.log, { epochs })
  first.replica.minIsr = 1
  first.replica.log.highWatermark = 4
  check(first)
  return fixture
}

function checkVerdicts({ brokers, partition, replication: { losses } }: ReplicationFixture): void {
  const problem = findFalseVerdict({ image: partition.image, brokers, losses })
  if (problem !== undefined) partition.violations.push(problem)
}

function reportLoss({ partition }: ReplicationFixture, toOffset = 3): void {
  const { image } = partition
  const { key, value } = storeLossRecord({
    topic: 't',
    topicId: 'T',
    partition: 0,
    leaderEpoch: 2,
    fromOffset: 1,
    toOffset,
    brokerId: 1,
    cause: 'disk-fault',
    acknowledged: false
  })
  const brokers = new Map([[DATA_LOSS_OWNER, new Map([[key, value!]])]])
  partition.image = { ...image, configs: { ...image.configs, brokers } }
}

describe('data loss checker', () => {
  it('reports the election of a damaged log although a healthy replica has more', () => {
    for (const fixture of [settled(), committedAlone()]) {
      electDamaged(fixture, 2)
      expect(fixture.partition.violations[0]).to.match(/D1: .* b1 was elected for t-0 with log end offset 2/)
    }
  })

  it('exempts the records that only the faulty disk held, but expects a report', () => {
    const fixture = committedAlone()
    const {
      partition,
      replication: { losses }
    } = fixture
    electDamaged(fixture, 3)
    expect([partition.violations, [...losses.lossy]]).to.deep.equal([[], ['t-0']])
    checkVerdicts(fixture)
    expect(partition.violations.pop()).to.match(/V1: t-0 has lost committed records, but no loss is reported/)
    reportLoss(fixture)
    checkVerdicts(fixture)
    expect(partition.violations).to.deep.equal([])
  })

  it("sees the loss in a long enough log from an earlier epoch, although the leader's own epoch has begun", () => {
    const epochs = { latestEpoch: 1, epochAt: () => 1 }
    const fixture = committedAlone(epochs)
    Object.assign(epochs, { latestEpoch: 2, epochAt: () => 0 })
    electDamaged(fixture, 4)
    expect([fixture.partition.violations, [...fixture.replication.losses.lossy]]).to.deep.equal([[], ['t-0']])
  })

  for (const isUnclean of [false, true]) {
    it(`exempts an election after the timeout, and ${isUnclean ? 'accepts an unclean' : 'reports a clean'} truncation`, () => {
      const fixture = settled()
      const {
        brokers: [, second],
        check,
        partition
      } = fixture
      electDamaged(fixture, 1, RECOVERY_TIMEOUT_MS)
      expect(partition.violations).to.deep.equal([])
      partition.commit({ leaderRecovering: isUnclean })
      reportLoss(fixture)
      partition.learn(second)
      check(second)
      expect(partition.violations.join()).to.match(isUnclean ? /^$/ : /truncated to 1, .* without an unclean election/)
    })
  }

  it('expects a quarantine entry and a report for a replica that is removed during a conflict', () => {
    const fixture = settled()
    const { brokers, partition, replication } = fixture
    const remove = () => replication.losses.forbidsRemoval(brokers[1], brokers[1].replica)
    expect(remove()).to.equal('although no record was lost')
    electDamaged(fixture, 1, RECOVERY_TIMEOUT_MS)
    expect(remove()).to.equal('without a quarantine entry')
    checkVerdicts(fixture)
    expect(partition.violations.pop()).to.match(/no loss is reported/)
    reportLoss(fixture)
    checkVerdicts(fixture)
    expect(partition.violations).to.deep.equal([])
  })

  it('expects a report if the better replicas are removed before they return', () => {
    const fixture = settled()
    electDamaged(fixture, 1, RECOVERY_TIMEOUT_MS)
    fixture.partition.commit({ replicas: [1] })
    fixture.check()
    checkVerdicts(fixture)
    expect(fixture.partition.violations.pop()).to.match(/no loss is reported/)
  })

  it('reports a loss that did not occur', () => {
    const fixture = settled()
    reportLoss(fixture)
    checkVerdicts(fixture)
    expect(fixture.partition.violations[0]).to.match(/V2: a loss is reported, but none was possible/)
  })

  for (const isOutdated of [false, true]) {
    it(`expects ${isOutdated ? 'a' : 'no'} report for a copy from ${isOutdated ? 'an earlier' : 'the last'} process`, () => {
      const fixture = committedAlone()
      Object.assign(fixture.brokers[0].disk, { isOutdated })
      electDamaged(fixture, 3, 0, 'intact')
      checkVerdicts(fixture)
      expect(fixture.partition.violations.join()).to.match(isOutdated ? /^V1/ : /^$/)
    })
  }

  for (const past of ['kept running', 'restarted cleanly', 'crashed']) {
    it(`${past === 'crashed' ? 'accepts' : 'rejects'} a possible loss if the winner has ${past}`, () => {
      const fixture = settled()
      const { brokers, check, partition } = fixture
      partition.commit({ leader: -1, isr: [], eligible: [1, 2], leaderEpoch: 1 })
      check()
      if (past === 'restarted cleanly') Object.assign(brokers[0], { lastCleanStop: brokers[0].startCount })
      if (past !== 'kept running') Object.assign(brokers[0], { startCount: brokers[0].startCount + 1 })
      const unverified = { leaderEpoch: 2, endOffset: 3, uncompared: [2], witnesses: [2] }
      partition.commit({ leader: 1, isr: [1], eligible: [2], leaderEpoch: 2, unverified })
      check()
      reportLoss(fixture, -1)
      checkVerdicts(fixture)
      expect(partition.violations.join()).to.match(past === 'crashed' ? /^$/ : /^V2/)
    })
  }

  it('does not excuse a replica because another partition is damaged', () => {
    const {
      brokers: [, second],
      check,
      partition
    } = settled()
    second.disk.damagedPaths = new Set([`${second.dir}/t-1/partition.metadata`])
    second.cutTo(2)
    partition.restart(second, seededRandom(1))
    check(second)
    expect(partition.violations[0]).to.match(/restarted with log end offset 2, but had flushed up to 3/)
  })
})
