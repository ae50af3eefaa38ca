// Mutants that the simulator must detect in swarm mode, which combines random features. These bugs appear only when
// features are combined or during a long fault.

import type { Mutant } from './mutant.ts'

export const SWARM_MUTANTS: readonly Mutant[] = [
  {
    id: 100,
    title: 'compaction removes an abort marker, but fetches still list its transaction',
    breaks: 'W4',
    tool: 'swarm',
    budget: 200,
    edits: [
      {
        file: 'broker/log/producer/aborted-transactions.ts',
        find: '({ lastOffset }) => markers.has(lastOffset)',
        replace: '() => true'
      },
      {
        file: 'broker/replica/fetch/committed-batches.ts',
        find: 'return [...found]',
        replace: 'return aborted'
      }
    ]
  },
  {
    id: 101,
    title: 'a batch that waits for recompression is appended after its abort marker',
    breaks: 'W2, T6',
    tool: 'swarm',
    budget: 200,
    edits: [{ file: 'broker/replica/produce/produce.ts', find: 'transactionError ??', replace: '' }]
  },
  {
    id: 102,
    title: 'the SDK commits a transaction without the offsets of a revoked partition',
    breaks: 'W6',
    tool: 'swarm',
    budget: 200,
    edits: [
      {
        file: 'src/client/transaction/transaction-offsets.ts',
        find: 'if (this.#offsets.hasUncommittedRecords(partition)) this.#revoked = partition',
        replace: 'if (this.#isLeaving && this.#offsets.hasUncommittedRecords(partition)) this.#revoked = partition'
      }
    ]
  },
  {
    id: 103,
    title: 'a re-created topic inherits the committed offsets of the deleted topic',
    breaks: 'W4',
    tool: 'swarm',
    budget: 200,
    edits: [
      {
        file: 'broker/group/group-shard.ts',
        find: "return this.#context.image().topics.has(committed?.topicId ?? '')",
        replace: 'return committed !== undefined && committed !== null'
      },
      {
        file: 'broker/group/group-shard.ts',
        find: "isPurged(this.#context.image(), value?.topicId ?? '')",
        replace: 'false'
      }
    ]
  },
  {
    id: 104,
    title: 'an SDK consumer without a group keeps its position in a re-created topic',
    breaks: 'W4',
    tool: 'swarm',
    budget: 200,
    edits: [
      {
        file: 'src/client/consumer/consumer.ts',
        find: 'replacement.paused = deleted.paused',
        replace: 'replacement.moveTo(deleted.position)'
      }
    ]
  },
  {
    id: 105,
    title: 'a leader that its followers cannot reach stays the leader',
    breaks: 'L6',
    tool: 'swarm',
    budget: 200,
    edits: [
      {
        file: 'controller/state/leaders/reconciliation.ts',
        find: 'const isUnfenced =',
        replace: 'if (facts.observed.disconnections.has(old.leader)) return {}; const isUnfenced ='
      },
      {
        file: 'broker/replica/replication/isr.ts',
        find: ' && !follower.isSilent',
        replace: ''
      }
    ]
  },
  {
    id: 106,
    title: 'the cluster reports healthy while a hung disk stalls a partition',
    breaks: 'L8',
    tool: 'swarm',
    budget: 300,
    // With many features, health usually reports another problem at the same time.
    features: 'only swapped addresses,-failback,-handovers',
    edits: [
      {
        file: 'src/client/admin/health-assessment.ts',
        find: 'node !== undefined && node.stalledPartitions > 0',
        replace: 'false'
      },
      {
        file: 'broker/log/directory/disk-watchdog.ts',
        find: 'oldest !== undefined && waitedMs >= timeoutMs',
        replace: 'false'
      }
    ],
    note: 'Health learns of a hung disk in two ways, so both are disabled.'
  },
  {
    id: 107,
    title: 'a replica that was offline for longer than delete.retention.ms is not rebuilt',
    breaks: 'K4, W3',
    tool: 'swarm',
    budget: 200,
    features: 'only tiering,-tiering,-retention,-trim,-moved replicas,compaction,absent replica',
    edits: [
      {
        file: 'broker/replica/replication/follower-rebuild.ts',
        find: 'request.fetchOffset >= purgedOffset',
        replace: 'true'
      }
    ]
  },
  {
    id: 108,
    title: 'the queue of moves ignores how many partitions a broker is receiving',
    breaks: 'B2',
    tool: 'swarm',
    budget: 200,
    edits: [{ file: 'controller/state/move-queue-commands.ts', find: 'hasSlot(receiving, id) &&', replace: '' }]
  },
  {
    id: 109,
    title: 'moves are queued at feature level 1',
    breaks: 'M11',
    tool: 'swarm',
    budget: 200,
    edits: [
      {
        file: 'src/lib/base/features.ts',
        find: 'moveQueue: 2',
        replace: 'moveQueue: 1'
      },
      {
        file: 'src/lib/metadata/codec.ts',
        find: 'number: 21, version: 0, level: 2',
        replace: 'number: 21, version: 0, level: 1'
      }
    ]
  },
  {
    id: 110,
    title: 'a changed topic default does not reach the existing topics',
    breaks: 'M13',
    tool: 'swarm',
    budget: 200,
    edits: [{ file: 'broker/replica/topic-configs.ts', find: 'this.#cache = new WeakMap()', replace: '' }]
  },
  {
    id: 111,
    title: 'a dead record is dropped when its dead letter cannot be written',
    breaks: 'Q1',
    tool: 'swarm',
    budget: 100,
    edits: [
      {
        file: 'broker/features/queue/dead/dead-records.ts',
        find: 'failures = this.fault === undefined ? 0 : failures + 1',
        replace: 'if (this.fault !== undefined) states.finishDead(states.dead); failures = 1'
      }
    ]
  },
  {
    id: 112,
    title: 'the stored state of a queue omits the records that are in flight',
    breaks: 'Q1',
    tool: 'swarm',
    budget: 100,
    edits: [
      {
        file: 'broker/features/queue/record-states.ts',
        find: 'storeRuns(this.#runs,',
        replace: 'storeRuns(this.#runs.filter(({ lock }) => lock === undefined),'
      }
    ]
  },
  {
    id: 113,
    title: 'a member that closes also releases the records of the other members',
    breaks: 'Q2',
    tool: 'swarm',
    budget: 100,
    edits: [
      {
        file: 'broker/features/queue/partition-locks.ts',
        find: 'this.#end((lock) => lock.holder === holder)',
        replace: 'this.#end(() => true)'
      }
    ]
  },
  {
    id: 114,
    title: 'an accept is not stored until the delivery state changes for another reason',
    breaks: 'Q3',
    tool: 'swarm',
    budget: 100,
    edits: [
      {
        file: 'broker/features/queue/share-partition.ts',
        find: 'this.#afterChange(renewals < acks.length)',
        replace: 'this.#afterChange(failed > 0)'
      }
    ]
  },
  {
    id: 115,
    title: 'an accept is confirmed before the coordinator has stored it',
    breaks: 'Q3',
    tool: 'swarm',
    budget: 100,
    edits: [
      {
        file: 'broker/features/queue/share-partition.ts',
        find: 'return this.#writer.confirm()',
        replace: 'return Promise.resolve(undefined)'
      }
    ]
  },
  {
    id: 116,
    title: 'a Kafka fetch at the log end offset is out of range',
    breaks: 'W8',
    tool: 'swarm',
    budget: 20,
    edits: [
      {
        file: 'broker/replica/fetch/partition-read.ts',
        find: 'const range = checkRange(partition, from.offset)',
        replace: "const range = checkRange(partition, from.offset + ('preferredReplica' in from ? 1 : 0))"
      }
    ]
  },
  {
    id: 117,
    title: 'a new leader loses the due times of scheduled jobs',
    breaks: 'Q5',
    tool: 'swarm',
    budget: 100,
    edits: [
      {
        file: 'broker/features/queue/schedule/parked-page.ts',
        find: 'const dueMs = wait === Wait.none ? 0 :',
        replace: 'const dueMs = wait === Wait.none || wait === Wait.header ? 0 :'
      }
    ]
  },
  {
    id: 118,
    title: 'a job gives up its key while it waits for a retry',
    breaks: 'Q6',
    tool: 'swarm',
    budget: 100,
    edits: [
      {
        file: 'broker/features/queue/schedule/parking.ts',
        find: 'this.park({ offset: run.first, wait, dueMs, keyHash, history })',
        replace:
          'this.park({ offset: run.first, wait, dueMs, keyHash: wait === Wait.backoff ? NO_KEY : keyHash, history })'
      }
    ]
  },
  {
    id: 119,
    title: 'an ordered queue frees the keys of a member as soon as its connection closes',
    breaks: 'Q7',
    tool: 'swarm',
    budget: 100,
    edits: [
      {
        file: 'broker/features/queue/partition-locks.ts',
        find: "if (this.#isOrdered || (kind === 'detached' &&",
        replace: "if ((kind === 'detached' &&"
      }
    ]
  },
  {
    id: 130,
    title: 'placement ignores broker.host.id',
    breaks: 'B6',
    tool: 'swarm',
    budget: 50,
    edits: [
      {
        file: 'controller/state/placement.ts',
        find: 'const host = hostOfBroker(broker)',
        replace: 'const host = broker.address'
      },
      { file: 'controller/state/placement.ts', find: 'declaredHost(image, broker.id)', replace: 'broker.id' }
    ]
  },
  {
    id: 962,
    title: 'a node accepts calls that are meant for another node',
    breaks: 'the cluster and its clients recover from swapped addresses',
    tool: 'swarm',
    budget: 20,
    features: 'only swapped addresses,-failback,-handovers',
    edits: [
      {
        file: 'src/lib/rpc/recipient.ts',
        find: 'if (node && node !== own.node &&',
        replace: 'if (node && node === own.clusterId &&'
      }
    ]
  },
  {
    id: 680,
    title: 'a zero-copy read includes aborted batches, whose transactions are then not listed',
    breaks: 'read_committed consumers see no aborted records',
    tool: 'swarm',
    budget: 200,
    edits: [
      {
        file: 'broker/replica/fetch/partition-read.ts',
        find: 'within(offset, range.nextOffset).length > 0',
        replace: 'within(offset, range.nextOffset).length < 0'
      }
    ]
  },
  {
    id: 810,
    title: "retention reads the machine's clock",
    breaks: 'P15',
    tool: 'swarm',
    budget: 200,
    edits: [
      {
        file: 'broker/log/cleanup/log-cleanup.ts',
        find: 'deps.clock.agreedMs() ?? 0',
        replace: 'deps.clock.machineMs()'
      },
      { file: 'broker/log/log-maintenance.ts', find: 'clock.agreedMs() ?? 0', replace: 'clock.machineMs()' }
    ]
  },
  {
    id: 830,
    title: 'a new leader does not search for the jobs that its predecessor has added for a schedule',
    breaks: 'J1',
    tool: 'swarm',
    budget: 50,
    features: 'only schedules',
    edits: [
      {
        file: 'broker/features/cron/schedule-runner.ts',
        find: 'endOffset: this.#leader.epochStartOffset',
        replace: 'endOffset: 0'
      }
    ]
  },
  {
    id: 811,
    title: 'the latest clock sets the time',
    breaks: 'C1',
    tool: 'swarm',
    budget: 200,
    edits: [{ file: 'controller/time/decide-time.ts', find: '> machines / 2 + EPSILON', replace: '> EPSILON' }]
  }
]
