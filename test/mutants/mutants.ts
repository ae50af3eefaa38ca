// All mutants. Those of Raft, replication, groups and transactions are defined here.

import { COORDINATOR_MUTANTS } from './coordinator-mutants.ts'
import { DIFFERENTIAL_MUTANTS } from './differential-mutants.ts'
import { FUZZ_MUTANTS } from './fuzz-mutants.ts'
import type { Mutant } from './mutant.ts'
import { SWARM_MUTANTS } from './swarm-mutants.ts'

const RAFT = 'controller/raft'
const REPLICA = 'broker/replica'

const SIMULATOR_MUTANTS: readonly Mutant[] = [
  {
    id: 1,
    title: 'a vote is told before it is on disk',
    breaks: 'R2',
    tool: 'raft',
    budget: 10,
    edits: [
      {
        file: `${RAFT}/state.ts`,
        find: "const immediate = kind === 'append' || kind === 'heartbeat'",
        replace: "const immediate = kind === 'append' || kind === 'heartbeat' || kind === 'vote-reply'"
      }
    ]
  },
  {
    id: 2,
    title: 'the vote is forgotten when a candidate steps down within its term',
    breaks: 'R9, R1',
    tool: 'raft',
    budget: 200,
    edits: [
      {
        file: `${RAFT}/state.ts`,
        find: "  enterTerm(state, term)\n  enterRole(state, 'follower', leaderId)",
        replace: "  enterTerm(state, term)\n  state.vote = 0\n  enterRole(state, 'follower', leaderId)"
      }
    ]
  },
  {
    id: 3,
    title: 'an entry of an older term is committed by counting',
    breaks: 'R8, R5',
    tool: 'raft',
    budget: 500,
    edits: [
      {
        file: `${RAFT}/leader.ts`,
        find: 'if (log.termAt(index) !== state.term || !log.commitTo(index)) return false',
        replace: 'if (!log.commitTo(index)) return false'
      }
    ]
  },
  {
    id: 4,
    title: 'a follower acknowledges entries before they are on disk',
    breaks: 'R2',
    tool: 'raft',
    budget: 10,
    edits: [
      {
        file: `${RAFT}/state.ts`,
        find: "const immediate = kind === 'append' || kind === 'heartbeat'",
        replace: "const immediate = kind === 'append' || kind === 'heartbeat' || kind === 'append-reply'"
      }
    ]
  },
  {
    id: 5,
    title: 'a leader counts its own entries before they are on disk',
    breaks: 'R2',
    tool: 'raft',
    budget: 100,
    edits: [
      {
        file: `${RAFT}/leader.ts`,
        find: 'const reached = [log.stable]',
        replace: 'const reached = [log.last]'
      }
    ]
  },
  {
    id: 6,
    title: 'every append cuts the log behind its last entry',
    breaks: 'R4, R5',
    tool: 'raft',
    budget: 20,
    edits: [
      {
        file: `${RAFT}/log.ts`,
        find: '    return prev + entries.length\n',
        replace:
          '    if (prev + entries.length < this.last) this.#truncate(prev + entries.length + 1)\n' +
          '    return prev + entries.length\n'
      }
    ]
  },
  {
    id: 7,
    title: "a follower takes the leader's commit beyond what is proven to match",
    breaks: 'R5',
    tool: 'raft',
    budget: 100,
    note:
      'an append alone cannot do it here: the first one that a log takes in a term carries the entry where the two ' +
      'part, and cuts what is behind it; so the heartbeats are not clipped either',
    edits: [
      {
        file: `${RAFT}/follower.ts`,
        find: 'log.commitTo(Math.min(commit, matched))',
        replace: 'log.commitTo(Math.min(commit, log.last))'
      },
      {
        file: `${RAFT}/follower.ts`,
        find: 'state.log.commitTo(message.commit)',
        replace: 'state.log.commitTo(Math.min(message.commit, state.log.last))'
      },
      {
        file: `${RAFT}/leader.ts`,
        find: '{ commit: Math.min(follower.match, state.log.committed), context }',
        replace: '{ commit: state.log.committed, context }'
      }
    ]
  },
  {
    id: 8,
    title: 'a voter compares the length of logs and not their last terms',
    breaks: 'R4',
    tool: 'raft',
    budget: 50,
    edits: [
      {
        file: `${RAFT}/log.ts`,
        find: 'return term > this.lastTerm || (term === this.lastTerm && index >= this.last)',
        replace: 'return term >= 0 && index >= this.last'
      }
    ]
  },
  {
    id: 9,
    title: 'a repeated answer counts as another vote',
    breaks: 'R1',
    tool: 'raft',
    budget: 50,
    note: 'needs five voters: with three, one repeated answer is a majority only together with the own vote',
    edits: [
      {
        file: `${RAFT}/candidate.ts`,
        find: 'if (!state.votes.has(message.from)) state.votes.set(message.from, !message.reject)',
        replace: 'state.votes.set(state.votes.has(message.from) ? -state.votes.size : message.from, !message.reject)'
      }
    ]
  },
  {
    id: 10,
    title: 'the log is dropped before the snapshot that replaces it is on disk',
    breaks: 'R10',
    tool: 'raft',
    budget: 200,
    edits: [
      {
        file: 'controller/store/raft-store.ts',
        find: 'if (!(await this.#guarded(() => this.#tryWriteSnapshot(snapshot)))) return false',
        replace: ''
      },
      {
        file: 'controller/store/raft-store.ts',
        find: '      await this.#guarded(() => this.#pruneSnapshots())\n      return true',
        replace:
          '      await this.#guarded(() => this.#parts.snapshots.write(snapshot))\n' +
          '      await this.#guarded(() => this.#pruneSnapshots())\n      return true'
      }
    ]
  },
  {
    id: 11,
    title: 'a snapshot leaves out which producer ids are given away',
    breaks: 'M4, M9',
    tool: 'cluster',
    budget: 20,
    edits: [
      {
        file: 'src/metadata/image.ts',
        find: 'if (image.nextProducerId > 0) records.push',
        replace: 'if (image.nextProducerId < 0) records.push'
      }
    ]
  },
  {
    id: 12,
    title: 'metadata is read without asking a quorum',
    breaks: 'R12',
    tool: 'raft',
    budget: 300,
    edits: [
      {
        file: `${RAFT}/leader.ts`,
        find: 'const confirmed = majorityReached(rounds)',
        replace: 'const confirmed = Math.max(...rounds)'
      }
    ]
  },
  {
    id: 13,
    title: 'the high watermark does not wait for members that are being let in',
    breaks: 'P6',
    tool: 'cluster',
    budget: 500,
    edits: [
      {
        file: `${REPLICA}/partition-leader.ts`,
        find: 'additions: this.#proposedIsr ?? this.#awaitedFollowers()',
        replace: 'additions: []'
      }
    ]
  },
  {
    id: 14,
    title: 'a new follower cuts its log at its high watermark',
    breaks: 'P1, P4, P7',
    tool: 'cluster',
    budget: 100,
    note: 'as Kafka did before KIP-101',
    edits: [
      {
        file: `${REPLICA}/partition.ts`,
        find:
          '    return this.transitions.run(() => {\n      if (this.#canTakeRole(image)) this.#isFollower = true\n' +
          '      return Promise.resolve()\n    })',
        replace:
          '    return this.transitions.run(async () => {\n' +
          '      if (!this.#canTakeRole(image)) return\n' +
          '      await this.log.truncateTo(Math.max(this.log.highWatermark, this.log.logStartOffset))\n' +
          '      if (this.#canTakeRole(image)) this.#isFollower = true\n    })'
      }
    ]
  },
  {
    id: 15,
    title: 'truncation ends after one round',
    breaks: 'P4, P5',
    tool: 'cluster',
    budget: 1000,
    edits: [
      {
        file: `${REPLICA}/replica-follower.ts`,
        find: 'lastFetchedEpoch: partition.log.lastLeaderEpoch,',
        replace: 'lastFetchedEpoch: followed.cut === true ? -1 : partition.log.lastLeaderEpoch,'
      },
      {
        file: `${REPLICA}/replica-follower.ts`,
        find: '    const { log } = followed.partition\n    const own =',
        replace: '    followed.cut = true\n    const { log } = followed.partition\n    const own ='
      }
    ]
  },
  {
    id: 16,
    title: "a follower may join the ISR below the start of the leader's epoch",
    breaks: 'P8, P7',
    tool: 'cluster',
    budget: 500,
    edits: [
      {
        file: `${REPLICA}/isr.ts`,
        find: ' && follower.ackOffset >= from.epochStartOffset\n',
        replace: '\n'
      }
    ]
  },
  {
    id: 17,
    title: 'a fetch of an old leader epoch is served and counted',
    breaks: 'P9, P4',
    tool: 'cluster',
    budget: 300,
    edits: [
      {
        file: `${REPLICA}/partition.ts`,
        find: 'if (leaderEpoch >= 0 && leaderEpoch < this.#image.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH\n',
        replace: ''
      },
      {
        file: `${REPLICA}/partition-leader.ts`,
        find: 'if (ack.leaderEpoch !== image.leaderEpoch) return',
        replace: ''
      }
    ]
  },
  {
    id: 18,
    title: 'the high watermark moves although the ISR is too small',
    breaks: 'P6, P12',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: `${REPLICA}/isr.ts`,
        find: 'if (from.isr.length < from.minIsr) return undefined',
        replace: ''
      }
    ]
  },
  {
    id: 19,
    title: 'recovery keeps a torn last batch',
    breaks: 'P14, S2',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/log/segment/batch-scan.ts',
        find: ': (checkBatch(buffer, at, got) ?? offsetFault',
        replace:
          ': ((batchBytes(buffer, at) >= left || buffer[at + batchBytes(buffer, at) + 16] !== 2 ?' +
          ' undefined : checkBatch(buffer, at, got)) ?? offsetFault'
      }
    ]
  },
  {
    id: 20,
    title: 'records are missing below the recovery point, without a word',
    breaks: 'P14, P1',
    tool: 'cluster',
    budget: 100,
    edits: [
      {
        file: 'broker/log/recovery.ts',
        find: 'const isLoss = end < hints.recoveryPoint',
        replace: 'const isLoss = end < 0'
      }
    ]
  },
  {
    id: 21,
    title: 'a metadata delta with a gap before it is applied',
    breaks: 'M2, M4',
    tool: 'cluster',
    budget: 20,
    edits: [
      {
        file: 'broker/cluster/metadata-loader.ts',
        find: 'if (!message.image && message.fromOffset !== this.#receivedOffset) {',
        replace: 'if (!message.image && message.fromOffset < 0) {'
      }
    ]
  },
  {
    id: 22,
    title: "acks=all is answered after the leader's own append",
    breaks: 'P1',
    tool: 'cluster',
    budget: 20,
    edits: [
      {
        file: `${REPLICA}/produce.ts`,
        find: 'if (this.#request.acks !== -1) return this.#settle(index, outcome)',
        replace: 'if (this.#request.acks !== 2) return this.#settle(index, outcome)'
      }
    ]
  },
  {
    id: 23,
    title: 'an offset commit of a former generation is accepted',
    breaks: 'G2, G3',
    tool: 'cluster',
    budget: 200,
    edits: [
      {
        file: 'broker/group/classic/classic-group.ts',
        find: 'const found = this.#findInGeneration({ ...request, generationId })',
        replace: 'const found = this.members.find(request)'
      }
    ]
  },
  {
    id: 24,
    title: 'only the last batch of a producer is known when it comes again',
    breaks: 'I3, I1',
    tool: 'cluster',
    budget: 50,
    edits: [{ file: 'broker/log/producer/producer-state.ts', find: 'const WINDOW = 5', replace: 'const WINDOW = 1' }]
  },
  {
    id: 25,
    title: 'compaction drops deletions at once',
    breaks: 'K2',
    tool: 'cluster',
    budget: 100,
    edits: [
      {
        file: 'broker/log/compaction/batch-retention.ts',
        find: 'if (hasValue || !this.#canPurge) return true',
        replace: 'if (hasValue) return true'
      }
    ]
  },
  {
    id: 26,
    title: 'compaction goes beyond the high watermark',
    breaks: 'K3, K1',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/log/partition-log.ts',
        find: 'stableEnd: () => Math.min(this.lastStableOffset, this.flushedOffset)',
        replace: 'stableEnd: () => this.flushedOffset'
      }
    ]
  },
  {
    id: 27,
    title: 'a compacted segment takes the place of others before it is on disk',
    breaks: 'K1, P14',
    tool: 'cluster',
    budget: 100,
    edits: [
      {
        file: 'broker/log/compaction/cleaned-segment.ts',
        find: 'await this.#segment.seal()',
        replace: 'this.#segment.sealIndexes()'
      }
    ]
  },
  {
    id: 28,
    title: 'records get into a partition that the transaction does not know of',
    breaks: 'T10',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: `${REPLICA}/transaction-admission.ts`,
        find: 'this.#verifications.has(producerId) || !this.#log.transactions.has(producerId)',
        replace: 'this.#verifications.has(producerId) || producerId < 0'
      }
    ]
  },
  {
    id: 29,
    title: 'offsets that are committed in a transaction count before its end',
    breaks: 'T7',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/group/group-shard.ts',
        find: 'this.#pending.add(producerId, record, offset)',
        replace: 'this.replay(record, offset)'
      }
    ]
  },
  {
    id: 30,
    title: 'readers of committed records are not held back by open transactions',
    breaks: 'T2, T3',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/log/partition-log.ts',
        find: 'this.#producers.stableBefore(this.#highWatermark)',
        replace: 'this.#highWatermark'
      }
    ]
  },
  {
    id: 31,
    title: 'a late end of the transaction before ends the open one',
    breaks: 'T6',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/transaction/transitions.ts',
        find: 'if (isRetry && !state.bumpsEpoch) return errFrom(producerFenced(end, state))',
        replace: ''
      }
    ]
  },
  {
    id: 32,
    title: 'a replica that missed tombstones continues from where it was',
    breaks: 'K4',
    tool: 'cluster',
    budget: 200,
    edits: [
      {
        file: 'broker/replica/follower-stream.ts',
        find: 'request.fetchOffset >= purgedOffset',
        replace: 'true'
      }
    ]
  }
]

export const MUTANTS: readonly Mutant[] = [
  ...SIMULATOR_MUTANTS,
  ...SWARM_MUTANTS,
  ...FUZZ_MUTANTS,
  ...DIFFERENTIAL_MUTANTS,
  ...COORDINATOR_MUTANTS
]
