// Tests that the replication and metadata checkers report each violation and accept 1,000 valid histories.

import { expect } from 'chai'

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import type { BrokerImage } from '../../../../src/lib/metadata/image.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { ModelBroker } from './model-partition.ts'
import { begin, settled, type ReplicationFixture } from './replication-fixture.ts'

type BreakRule = (fixture: ReplicationFixture) => void

const REPLICATION: Readonly<Record<string, readonly [BreakRule, RegExp]>> = {
  'a high watermark beyond the log end': [
    ({ brokers: [leader] }) => {
      leader.replica.log.highWatermark = 4
    },
    /b1 t-0: high watermark 4 is beyond the log end offset 3/
  ],
  'a compaction beyond the high watermark': [
    ({ brokers: [leader] }) => {
      leader.replica.log.compaction = { cleanedOffset: 4 }
    },
    /b1 t-0: the log is compacted up to 4, past the high watermark 3/
  ],
  'a high watermark that decreases': [
    ({ brokers: [leader] }) => {
      leader.replica.log.highWatermark = 2
    },
    /the high watermark decreased from 3 to 2/
  ],
  'a high watermark that not every member of the ISR has on disk': [
    ({ partition, brokers: [leader, , last] }) => {
      partition.append(leader)
      partition.fetch(last)
      leader.flush()
      last.flush()
      leader.replica.log.highWatermark = 4
    },
    /b2 is in the maximal ISR .* up to 4, but its log is durable only up to 3/
  ],
  'a high watermark that a proposed member does not have on disk': [
    ({ partition, brokers, check }) => {
      const [leader, second, last] = brokers
      partition.commit({ isr: [1, 2] })
      partition.learn(leader)
      partition.append(leader)
      for (const broker of [second, last]) partition.fetch(broker)
      for (const broker of [leader, second]) broker.flush()
      check(...brokers)
      leader.replica.leader.proposedIsr = [1, 2, 3]
      leader.replica.log.highWatermark = 4
    },
    /b3 is in the maximal ISR .* up to 4, but its log is durable only up to 3/
  ],
  'a high watermark that advances without enough in-sync replicas': [
    ({ partition, brokers: [leader], check }) => {
      partition.commit({ isr: [1] })
      partition.learn(leader)
      partition.append(leader)
      leader.flush()
      check(leader)
      leader.replica.log.highWatermark = 4
    },
    /the high watermark advanced to 4 with ISR 1 and min.insync.replicas 2/
  ],
  'a high watermark that advances across several changes that all leave the ISR too small': [
    ({ partition, brokers: [leader], check }) => {
      partition.commit({ isr: [1] })
      partition.learn(leader)
      partition.append(leader)
      leader.flush()
      check(leader)
      partition.commit({ isr: [1] })
      check(leader)
      partition.commit({ isr: [1] })
      partition.learn(leader)
      leader.replica.log.highWatermark = 4
    },
    /the high watermark advanced to 4 with ISR 1 and min.insync.replicas 2/
  ],
  'a flushed offset whose records are not durable': [
    ({ partition, brokers: [leader] }) => {
      partition.append(leader)
      leader.replica.log.flushedOffset = 4
    },
    /b1 reports having flushed t-0 up to 4, but its log is durable only up to 3/
  ],
  'two leaders in an epoch': [
    ({ brokers: [, second] }) => {
      second.replica.role = 'leader'
    },
    /b1 and b2 are both leader of t-0 in epoch 0/
  ],
  'an ISR member that lacks committed records': [
    ({ brokers: [, second] }) => {
      second.replica.leaderEpoch++
      second.cutTo(2)
    },
    /b2 is in ISR 1,2,3 of t-0 with log end offset 2, below the committed high watermark 3/
  ],
  'different batches below the high watermark': [
    ({ partition, brokers: [, second], check }) => {
      partition.elect(2)
      partition.learn(second)
      second.cutTo(2)
      partition.append(second)
      second.flush()
      second.replica.log.highWatermark = 3
      check(second)
    },
    /b2 t-0: the batch at offset 2 \(next offset 3\) differs from the committed batch on b\d t-0/
  ],
  'a log start offset beyond the high watermark': [
    ({ partition, brokers: [leader] }) => {
      partition.append(leader)
      leader.replica.log.logStartOffset = 4
    },
    /b1 t-0: log start offset 4 is beyond the high watermark 3/
  ],
  'a truncation below the high watermark': [
    ({ brokers: [, second] }) => {
      second.cutTo(2)
    },
    /b2 t-0: the log was truncated to 2, below the high watermark 3/
  ],
  'a leader that truncates its own log': [
    ({ partition, brokers: [leader], check }) => {
      partition.append(leader)
      check(leader)
      leader.cutTo(3)
    },
    /b1 t-0: a leader truncated its log from 4 to 3/
  ],
  'a leader that acts on uncommitted metadata': [
    ({ partition, brokers: [leader] }) => {
      leader.replica.image = { ...partition.state, partitionEpoch: 1 }
    },
    /b1 leads t-0 with partition epoch 1, but the committed epoch is 0/
  ],
  'a leader that has the committed partition epoch but outdated replicas': [
    ({ partition, brokers: [leader] }) => {
      partition.commit({ replicas: [1, 2, 3, 4], adding: [4] })
      leader.replica.image = { ...leader.replica.image, partitionEpoch: 1 }
    },
    /b1 leads t-0 with {"replicas":\[1,2,3\],.* but the committed state of that partition epoch is/
  ],
  'a leader that was not elected': [
    ({ partition, brokers: [, second] }) => {
      partition.elect(3)
      partition.learn(second)
      second.replica.role = 'leader'
    },
    /b2 leads t-0 in epoch 1, but the elected leader is broker 3/
  ],
  'an acknowledgment from an older epoch': [
    ({ partition, brokers: [leader] }) => {
      partition.elect(1)
      partition.learn(leader)
      leader.acked.set(2, { id: 2, ackOffset: 3 })
    },
    /b1 t-0: counted an acknowledgment from broker 2 in epoch 1, before that broker became a follower in this epoch/
  ],
  'a new ISR member that lacks older records': [
    ({ partition, brokers: [leader, second], check }) => {
      partition.commit({ isr: [1, 2] })
      partition.append(leader)
      leader.flush()
      partition.elect(1)
      for (const broker of [leader, second]) partition.learn(broker)
      check(leader, second)
      partition.commit({ isr: [1, 2, 3] })
    },
    /b3 joined the ISR of leader 1 \(epoch 1, start offset 4\) and must have t-0 up to 4, .* durable only up to 3/
  ],
  'a restart that lost flushed records': [
    ({ partition, brokers: [, second] }) => {
      second.cutTo(2)
      partition.restart(second, seededRandom(1))
    },
    /b2 t-0: restarted with log end offset 2, but had flushed up to 3/
  ],
  'a restart that lost flushed records on a replica that was removed and added back earlier': [
    ({ partition, brokers: [, second], check }) => {
      partition.commit({ replicas: [1, 3], isr: [1, 3], leaderEpoch: partition.state.leaderEpoch + 1 })
      check()
      partition.commit({ replicas: [1, 2, 3] })
      partition.learn(second)
      check(second)
      second.cutTo(2)
      partition.restart(second, seededRandom(1))
    },
    /b2 t-0: restarted with log end offset 2, but had flushed up to 3/
  ],
  'lost writes that are not logged': [
    ({ partition, brokers: [, second] }) => {
      second.disk.hasLostWrites = true
      second.disk.damagedPaths = new Set([second.dir])
      second.cutTo(2)
      partition.restart(second, seededRandom(1))
    },
    /b2 t-0: restarted with log end offset 2, but had flushed up to 3, and did not log the data loss/
  ],
  'a truncation after an unclean election that is not reported': [
    ({ partition, brokers: [, second], check }) => {
      partition.elect(3, [3])
      partition.commit({ leaderRecovering: true })
      check()
      second.cutTo(2)
    },
    /b2 t-0: the log was truncated to 2, below the high watermark 3, without reporting the loss/
  ],
  'a high watermark that an eligible replica does not have on disk': [
    ({ partition, brokers: [leader, second] }) => {
      partition.commit({ isr: [1, 2], eligible: [3] })
      partition.learn(leader)
      partition.append(leader)
      partition.fetch(second)
      for (const broker of [leader, second]) broker.flush()
      leader.replica.log.highWatermark = 4
    },
    /b3 is eligible and must have t-0 up to 4/
  ],
  'a restart that keeps a corrupt batch': [
    ({ partition, brokers: [, second] }) => {
      partition.restart(second, seededRandom(1))
      second.file.write(Uint8Array.of(255), second.file.size - 1)
    },
    /b2 t-0: restarted with a corrupt batch at offset 2: CRC-32C/
  ],
  'a restart that keeps a partial batch': [
    ({ partition, brokers: [, second] }) => {
      partition.restart(second, seededRandom(1))
      second.file.write(second.bytesOf(0).subarray(0, 30), second.file.size)
    },
    /b2 t-0: restarted with log end offset 3, but its files end at 3 with 30 trailing bytes/
  ],
  'two batches for one offset and epoch': [
    ({ partition, brokers: [leader, second] }) => {
      partition.append(leader)
      partition.append(second)
    },
    /b2 t-0: the batch at offset 3 in epoch 0 differs from the batch on b1 t-0/
  ],
  'epochs that decrease within a log': [
    ({ partition, brokers: [leader], check }) => {
      partition.elect(1)
      partition.learn(leader)
      partition.append(leader)
      check(leader)
      leader.replica.leaderEpoch = 0
      partition.append(leader)
    },
    /b1 t-0: the leader epoch decreased from 1 to 0 at offset 4/
  ]
}

const brokerOf = (epoch: number, more: Partial<BrokerImage> = {}): BrokerImage => ({
  id: 1,
  epoch,
  incarnationId: '',
  address: '',
  httpAddress: '',
  kafkaAddress: '',
  rack: '',
  fenced: false,
  draining: false,
  directoryId: '',
  ...more
})

/** Commits an image in which `broker` is the only registered broker. */
function register({ partition, check }: ReplicationFixture, broker: BrokerImage): void {
  const { image } = partition
  partition.image = { ...image, offset: image.offset + 1, brokers: new Map([[1, broker]]) }
  check()
}

const METADATA: Readonly<Record<string, readonly [BreakRule, RegExp]>> = {
  'a leader epoch that decreases': [
    ({ partition }) => {
      partition.commit({ leaderEpoch: -1 })
    },
    /the leader epoch decreased/
  ],
  'a broker epoch that decreases': [
    (fixture) => {
      for (const epoch of [5, 4]) register(fixture, brokerOf(epoch))
    },
    /the epoch of broker 1 decreased/
  ],
  'two incarnations with one broker epoch': [
    (fixture) => {
      for (const incarnationId of ['x', 'y']) register(fixture, brokerOf(5, { incarnationId }))
    },
    /two incarnations of broker 1 have epoch 5/
  ],
  'a restarted broker that stays in an ISR': [
    (fixture) => {
      for (const epoch of [4, 5]) register(fixture, brokerOf(epoch))
    },
    /broker 1 restarted but is still in an ISR of t/
  ],
  'a fenced broker that leads': [
    (fixture) => {
      register(fixture, brokerOf(1, { fenced: true }))
    },
    /broker 1 is fenced, but t-0 has leader 1 and ISR 1,2,3/
  ],
  'a fenced broker that joins an ISR': [
    (fixture) => {
      fixture.partition.elect(2, [2, 3])
      fixture.check()
      fixture.partition.commit({ isr: [1, 2, 3] })
      fixture.partition.image = { ...fixture.partition.image, brokers: new Map([[1, brokerOf(1, { fenced: true })]]) }
    },
    /broker 1 is fenced, but t-0 has leader 2 and ISR 1,2,3/
  ],
  'producer ids that are assigned twice': [
    ({ partition, check }) => {
      for (const nextProducerId of [1000, 0]) {
        partition.image = { ...partition.image, offset: partition.image.offset + 1, nextProducerId }
        check()
      }
    },
    /producer ids are reused/
  ],
  'a reused topic id': [
    ({ partition, check }) => {
      const { image } = partition
      partition.image = { ...image, offset: image.offset + 1, topics: new Map() }
      check()
      partition.image = { ...image, offset: image.offset + 2 }
    },
    /topic id T is reused for topic t/
  ],
  'a change without a new partition epoch': [
    ({ partition }) => {
      partition.commit({ isr: [1, 2], partitionEpoch: partition.state.partitionEpoch })
    },
    /changed without a new partition epoch/
  ],
  'a leader change within one epoch': [
    ({ partition }) => {
      partition.commit({ leader: 2 })
    },
    /the leader changed from 1 to 2 within epoch 0/
  ],
  'an empty ISR': [
    ({ partition }) => {
      partition.commit({ isr: [], leader: -1 })
    },
    /has an empty ISR/
  ],
  'eligible replicas below feature level 3': [
    ({ partition }) => {
      partition.commit({ isr: [1], eligible: [2] })
      partition.image = { ...partition.image, featureLevel: 2 }
    },
    /M11: t-0 has fields of feature level 3/
  ],
  'an eligible replica in the ISR': [
    ({ partition }) => {
      partition.commit({ eligible: [2] })
    },
    /eligible replicas 2 are not all replicas outside ISR 1,2,3/
  ],
  'an ISR member that is not a replica': [
    ({ partition }) => {
      partition.commit({ isr: [1, 4] })
    },
    /ISR 1,4 is not a subset of replicas 1,2,3/
  ],
  'a leader outside the ISR': [
    ({ partition }) => {
      partition.elect(3, [1, 2])
    },
    /leader 3 is not in ISR 1,2/
  ],
  'an election from outside the ISR': [
    ({ partition, check }) => {
      partition.commit({ isr: [1, 2] })
      check()
      partition.elect(3, [3])
    },
    /broker 3 was elected leader from outside ISR 1,2/
  ]
}

describe('replication and metadata checkers', () => {
  for (const [checker, cases] of Object.entries({ replication: REPLICATION, metadata: METADATA })) {
    for (const [name, [breakRule, words]] of Object.entries(cases)) {
      it(`${checker}: reports ${name}`, () => {
        const fixture = settled()
        breakRule(fixture)
        fixture.check(...fixture.brokers)
        expect(fixture.partition.violations.join('\n')).to.match(new RegExp(`^${checker}: .*${words.source}`, 'm'))
      })
    }
  }

  it('accepts a rebuild that finishes without a leader only if the replica is outside the ISR', () => {
    const violationsWith = (isr: readonly number[]) => {
      const { partition, check, brokers } = settled()
      const second = brokers[1]
      partition.elect(-1, isr)
      Object.assign(second.replica, { topic: 'kept', role: 'offline', image: partition.state })
      second.loggedProblems.add("replica cannot resume from the leader's compacted log; rebuilding the replica")
      second.cutTo(0)
      check(second)
      return partition.violations.join()
    }
    expect(violationsWith([1])).to.equal('')
    expect(violationsWith([2])).to.contain('the log was truncated to 0, below the high watermark 3')
  })

  it('accepts a re-created log only if it started too late, and the replica is outside the ISR', () => {
    const violationsWith = (isr: readonly number[], formerStart: number, isOrdered = true) => {
      const { partition, check, brokers } = settled()
      const [leader, second] = brokers
      partition.elect(1, isr)
      partition.learn(second)
      second.replica.log.logStartOffset = formerStart
      check(second)
      if (isOrdered)
        leader.loggedProblems.add('replica has deleted records that the leader keeps, so it must copy the log again')
      second.cutTo(0)
      second.losePower(seededRandom(1))
      partition.learn(second)
      check(second)
      return partition.violations.join()
    }
    expect(violationsWith([1, 3], 1)).to.equal('')
    expect(violationsWith([1, 3], 0)).to.contain('but had flushed up to 3')
    expect(violationsWith([1, 3], 1, false)).to.contain('but had flushed up to 3')
    expect(violationsWith([1, 2], 1)).to.contain('b2 is in ISR 1,2 of t-0 with log end offset 0')
  })

  it('accepts the empty log of a removed replica after a controller replays an earlier removal', () => {
    const { partition, replication, check, brokers } = settled()
    const second = brokers[1]
    const removeAndAddBack = () => {
      const before = partition.image
      partition.commit({ replicas: [1, 3], isr: [1, 3], leaderEpoch: partition.state.leaderEpoch + 1 })
      const after = partition.image
      check()
      partition.commit({ replicas: [1, 2, 3] })
      return { before, after }
    }
    const earlier = removeAndAddBack()
    partition.learn(second)
    check(second)
    removeAndAddBack()
    replication.recordRemovedReplicas(earlier.before, earlier.after)
    second.cutTo(0)
    partition.restart(second, seededRandom(1))
    check(second)
    expect(partition.violations).to.deep.equal([])
  })

  it('uses the old min.insync.replicas for an ISR change that arrives together with a new value', () => {
    const violationsWith = (isr: number[]) => {
      const {
        partition,
        check,
        brokers: [leader, second]
      } = settled()
      const setMinIsr = (minIsr: number) => {
        Object.assign(leader.replica, { minIsr, config: { ...leader.replica.config, 'min.insync.replicas': minIsr } })
      }
      setMinIsr(2)
      partition.commit({ isr: [1] })
      partition.learn(leader)
      partition.append(leader)
      partition.fetch(second)
      for (const broker of [leader, second]) broker.flush()
      check(leader, second)
      partition.commit({ isr })
      partition.learn(leader)
      leader.replica.log.highWatermark = 4
      setMinIsr(3)
      check(leader)
      return partition.violations.join()
    }
    expect(violationsWith([1, 2])).to.equal('')
    expect(violationsWith([1])).to.include('advanced to 4 with ISR 1 and min.insync.replicas 3')
  })

  it('reports nothing for 1,000 random valid histories', () => {
    const reached = { elections: 0, cuts: 0, shrinks: 0, growths: 0, powerLosses: 0, highWatermarks: 0 }
    for (let seed = 0; seed < 1_000; seed++) {
      const fixture = begin()
      makeRandomMoves(fixture, seededRandom(seed), reached)
      expect(fixture.partition.violations, `seed ${seed}`).to.deep.equal([])
    }
    for (const [what, times] of Object.entries(reached)) expect(times, what).to.be.above(800)
  })
})

/** Runs 400 random steps. Brokers apply metadata changes late, so deposed leaders keep acting as leaders. */
function makeRandomMoves(
  { partition, brokers, check }: ReplicationFixture,
  random: Random,
  reached: Record<string, number>
): void {
  const note = (what: string) => {
    reached[what]!++
  }
  const work: readonly ((broker: ModelBroker) => void)[] = [
    (broker) => {
      if (broker.replica.role === 'leader') partition.append(broker)
    },
    (broker) => {
      broker.flush()
    },
    (broker) => {
      partition.fetch(broker)
    },
    (broker) => {
      partition.fetch(broker)
    },
    (broker) => {
      if (partition.advanceHighWatermark(broker)) note('highWatermarks')
    },
    (broker) => {
      if (partition.grow(broker)) note('growths')
    },
    (broker) => {
      if (partition.learn(broker)) note('cuts')
    }
  ]
  const faults: readonly ((broker: ModelBroker) => void)[] = [
    ({ id }) => {
      if (!partition.state.isr.includes(id)) return
      partition.elect(id)
      note('elections')
    },
    ({ id }) => {
      const { isr, leader } = partition.state
      if (leader === -1 || id === leader || !isr.includes(id)) return
      partition.commit({ isr: isr.filter((member) => member !== id) })
      note('shrinks')
    },
    (broker) => {
      partition.restart(broker, random)
      note('powerLosses')
    }
  ]
  for (let turn = 0; turn < 400; turn++) {
    const broker = brokers[random.below(3)]!
    const moves = random.below(50) === 0 ? faults : work
    moves[random.below(moves.length)]!(broker)
    check(broker)
  }
}
