// Lists all mutants, and defines the mutants of Raft, replication, consumer groups and transactions.

import { BUCKET_MUTANTS } from './bucket-mutants.ts'
import { COORDINATOR_MUTANTS } from './coordinator-mutants.ts'
import { DIFFERENTIAL_MUTANTS } from './differential-mutants.ts'
import { DISK_FAULT_MUTANTS } from './disk-fault-mutants.ts'
import { FUZZ_MUTANTS } from './fuzz-mutants.ts'
import { HANDOVER_MUTANTS } from './handover-mutants.ts'
import { HOLD_MUTANTS } from './hold-mutants.ts'
import { IDLE_LOG_MUTANTS } from './idle-log-mutants.ts'
import { JOURNAL_MUTANTS } from './journal-mutants.ts'
import { MEMBERSHIP_MUTANTS } from './membership-mutants.ts'
import { ROLLBACK_MUTANTS } from './rollback-mutants.ts'
import type { Mutant } from './mutant.ts'
import { MIRROR_MUTANTS } from './mirror-mutants.ts'
import { OPERATOR_MUTANTS } from './operator-mutants.ts'
import { ID_MUTANTS } from './id-mutants.ts'
import { RECORDS_MUTANTS } from './records-mutants.ts'
import { SCHEMA_MUTANTS } from './schema-mutants.ts'
import { SWARM_MUTANTS } from './swarm-mutants.ts'

const RAFT = 'controller/raft'

const SIMULATOR_MUTANTS: readonly Mutant[] = [
  {
    id: 1,
    title: 'a vote is sent before it is persisted',
    breaks: 'R2',
    tool: 'raft',
    budget: 10,
    edits: [
      {
        file: `${RAFT}/state.ts`,
        find: "const immediate = kind === 'append' || kind === 'heartbeat'",
        replace: "const immediate = kind === 'append' || kind === 'heartbeat' || kind === 'vote-reply'"
      },
      {
        file: `${RAFT}/node.ts`,
        find: 'message.term <= this.#saved.term',
        replace: "message.term <= this.#saved.term || message.kind === 'vote-reply'"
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
    title: 'an entry of an older term is committed by counting replicas',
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
    title: 'a follower acknowledges entries before they are persisted',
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
    title: 'a leader counts its own entries toward the quorum before they are persisted',
    breaks: 'R2',
    tool: 'raft',
    budget: 100,
    edits: [
      {
        file: `${RAFT}/leader.ts`,
        find: 'reachedByVoters(state, log.stable,',
        replace: 'reachedByVoters(state, log.last,'
      }
    ]
  },
  {
    id: 6,
    title: 'every append truncates the log after the last appended entry',
    breaks: 'R4, R5',
    tool: 'raft',
    budget: 100,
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
    title: 'a follower advances its commit index past the last entry known to match the leader',
    breaks: 'R5',
    tool: 'raft',
    budget: 100,
    note:
      'heartbeats are patched too, because the first append that a follower accepts in a term contains the first ' +
      'conflicting entry and truncates the rest of the log, so appends alone cannot trigger the bug',
    edits: [
      {
        file: `${RAFT}/follower.ts`,
        find: 'log.commitTo(Math.min(commit, matched))',
        replace: 'log.commitTo(Math.min(commit, log.last))'
      },
      {
        file: `${RAFT}/follower.ts`,
        find: 'if (state.log.matches(message.commit, state.term)) state.log.commitTo(message.commit)',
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
    title: 'a voter compares log lengths and ignores the last terms',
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
    title: 'a duplicate vote response counts as another vote',
    breaks: 'R1',
    tool: 'raft',
    budget: 50,
    note: "requires five voters: with three, the first response and the candidate's own vote are already a majority",
    edits: [
      {
        file: `${RAFT}/candidate.ts`,
        find: 'if (!state.votes.has(message.from)) state.votes.set(message.from, !message.reject)',
        replace: 'state.votes.set(state.votes.has(message.from) ? -state.votes.size : message.from, !message.reject)'
      },
      { file: `${RAFT}/candidate.ts`, find: 'voters.includes(id)', replace: 'id < 0 || voters.includes(id)' }
    ]
  },
  {
    id: 10,
    title: 'the log is deleted before the snapshot that replaces it is persisted',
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
    title: 'a snapshot omits the next producer id',
    breaks: 'M4, M9',
    tool: 'cluster',
    budget: 20,
    edits: [
      {
        file: 'src/lib/metadata/image.ts',
        find: 'if (image.nextProducerId > 0) records.push',
        replace: 'if (image.nextProducerId < 0) records.push'
      }
    ]
  },
  {
    id: 12,
    title: 'a metadata read does not confirm leadership with a quorum',
    breaks: 'R12',
    tool: 'raft',
    budget: 300,
    edits: [
      {
        file: `${RAFT}/leader.ts`,
        find: 'reachedByVoters(state, leadership.readRound, (follower) => follower.readRound)',
        replace: 'leadership.readRound'
      }
    ]
  },
  {
    id: 13,
    title: 'the high watermark does not wait for replicas that are joining the ISR',
    breaks: 'P6',
    tool: 'cluster',
    budget: 500,
    edits: [
      {
        file: 'broker/replica/partition-leader.ts',
        find: 'additions: this.#proposedIsr ?? this.#awaitedFollowers()',
        replace: 'additions: []'
      }
    ]
  },
  {
    id: 14,
    title: 'a new follower truncates its log to its high watermark',
    breaks: 'P1, P4, P7',
    tool: 'cluster',
    budget: 100,
    note: 'as Kafka did before KIP-101',
    edits: [
      {
        file: 'broker/replica/partition.ts',
        find: '      if (this.#canTakeRole(image)) this.#isFollower = true\n    })',
        replace:
          '      if (!this.#canTakeRole(image)) return\n' +
          '      await this.log.truncation.truncateTo(Math.max(this.log.highWatermark, this.log.logStartOffset))\n' +
          '      if (this.#canTakeRole(image)) this.#isFollower = true\n    })'
      }
    ]
  },
  {
    id: 15,
    title: 'follower truncation stops after one round',
    breaks: 'P4, P5',
    tool: 'cluster',
    budget: 1000,
    edits: [
      {
        file: 'broker/replica/replication/replica-follower.ts',
        find: 'lastFetchedEpoch: partition.log.epochs.latestEpoch,',
        replace: 'lastFetchedEpoch: followed.cut === true ? -1 : partition.log.epochs.latestEpoch,'
      },
      {
        file: 'broker/replica/replication/replica-follower.ts',
        find: 'const target = truncationOffset(',
        replace: 'followed.cut = true\n    const target = truncationOffset('
      }
    ]
  },
  {
    id: 16,
    title: 'a follower may join the ISR before it reaches the start offset of the leader epoch',
    breaks: 'P8, P7',
    tool: 'cluster',
    budget: 500,
    edits: [
      {
        file: 'broker/replica/replication/isr.ts',
        find: ' && follower.ackOffset >= from.epochStartOffset\n',
        replace: '\n'
      }
    ]
  },
  {
    id: 17,
    title: 'a fetch with a stale leader epoch is served and counted as an acknowledgment',
    breaks: 'P9, P4',
    tool: 'cluster',
    budget: 300,
    edits: [
      {
        file: 'broker/replica/partition.ts',
        find: 'if (leaderEpoch >= 0 && leaderEpoch < this.#leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH\n',
        replace: ''
      },
      {
        file: 'broker/replica/partition-leader.ts',
        find: 'if (ack.leaderEpoch !== partition.leaderEpoch) return',
        replace: ''
      }
    ]
  },
  {
    id: 18,
    title: 'the high watermark advances while the ISR is smaller than min.insync.replicas',
    breaks: 'P6, P12',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/replica/replication/isr.ts',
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
    title: 'recovery does not report missing records below the recovery point',
    breaks: 'P14, P1',
    tool: 'cluster',
    budget: 100,
    edits: [
      {
        file: 'broker/log/segment/log-scan.ts',
        find: 'const isLoss = logEndOffset < recoveryPoint',
        replace: 'const isLoss = logEndOffset < 0'
      }
    ]
  },
  {
    id: 21,
    title: 'a metadata delta is applied despite an offset gap',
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
    title: 'a produce request with acks=all is acknowledged before replication',
    breaks: 'P1',
    tool: 'cluster',
    budget: 20,
    edits: [
      {
        file: 'broker/replica/produce/produce.ts',
        find: 'if (this.#request.acks !== -1) return this.#settle(index, outcome)',
        replace: 'if (this.#request.acks !== 2) return this.#settle(index, outcome)'
      }
    ]
  },
  {
    id: 23,
    title: 'an offset commit with a stale generation is accepted',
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
    title: 'duplicate detection covers only the last batch of a producer',
    breaks: 'I3, I1',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/log/producer/tracked-producer.ts',
        find: 'const PRODUCER_WINDOW = 5',
        replace: 'const PRODUCER_WINDOW = 1'
      }
    ]
  },
  {
    id: 25,
    title: 'compaction removes tombstones immediately',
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
    title: 'compaction cleans records above the high watermark',
    breaks: 'K3, K1',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/log/log-core.ts',
        find: 'stableEnd: () => Math.min(this.lastStableOffset, ',
        replace: 'stableEnd: () => Math.min('
      }
    ]
  },
  {
    id: 27,
    title: 'a compacted segment replaces the original segments before it is synced',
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
    title: 'transactional records are appended to a partition that was not added to the transaction',
    breaks: 'T10',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/replica/produce/transaction-admission.ts',
        find: 'this.#verifications.has(producerId) || !this.#producers.transactions.has(producerId)',
        replace: 'this.#verifications.has(producerId) || producerId < 0'
      }
    ]
  },
  {
    id: 29,
    title: 'transactional offset commits take effect before the transaction commits',
    breaks: 'T7',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/group/group-shard.ts',
        find: 'this.#pending.add(producer, record, offset)',
        replace: 'this.replay(record, offset)'
      }
    ]
  },
  {
    id: 30,
    title: 'read_committed consumers read past open transactions',
    breaks: 'T2, T3',
    tool: 'cluster',
    budget: 50,
    edits: [
      {
        file: 'broker/log/log-core.ts',
        find: 'this.producers.stableBefore(this.highWatermark)',
        replace: 'this.highWatermark'
      }
    ]
  },
  {
    id: 31,
    title: 'a delayed EndTxn of the previous transaction completes the current one',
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
    title: 'a replica that missed tombstones resumes from its old offset',
    breaks: 'K4',
    tool: 'cluster',
    budget: 200,
    edits: [
      {
        file: 'broker/replica/replication/follower-rebuild.ts',
        find: 'request.fetchOffset >= purgedOffset',
        replace: 'true'
      }
    ]
  },
  {
    id: 40,
    title: 'a move drops the last in-sync replica',
    breaks: 'P1, P7',
    tool: 'cluster',
    budget: 200,
    edits: [
      {
        file: 'controller/state/reassignment-commands.ts',
        find: 'const inSync = target.filter((id) => state.isr.includes(id))',
        replace: 'const inSync = target.filter((id) => state.isr.includes(id) || state.adding.includes(id))'
      }
    ]
  }
]

export const MUTANTS: readonly Mutant[] = [
  ...SIMULATOR_MUTANTS,
  ...MEMBERSHIP_MUTANTS,
  ...ROLLBACK_MUTANTS,
  ...JOURNAL_MUTANTS,
  ...IDLE_LOG_MUTANTS,
  ...DISK_FAULT_MUTANTS,
  ...OPERATOR_MUTANTS,
  ...SWARM_MUTANTS,
  ...HOLD_MUTANTS,
  ...MIRROR_MUTANTS,
  ...BUCKET_MUTANTS,
  ...SCHEMA_MUTANTS,
  ...RECORDS_MUTANTS,
  ...ID_MUTANTS,
  ...HANDOVER_MUTANTS,
  ...FUZZ_MUTANTS,
  ...DIFFERENTIAL_MUTANTS,
  ...COORDINATOR_MUTANTS
]
