// Scripted request sequences for transactional producers. Every sequence checks one rule. The oldest API versions use
// transaction protocol version 1, and the newest use KIP-890. Committing an aborted transaction under KIP-890 is not
// covered, because Weir responds differently from Kafka in that case, as documented.

import { errorName } from '../../../../src/lib/base/error-code.ts'
import {
  consumerGroupHeartbeat,
  deleteGroups,
  findCoordinator,
  offsetDelete,
  offsetFetch
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import { initProducerId, produce } from '../../../../src/lib/kafka/messages/record-messages.ts'
import {
  addOffsetsToTxn,
  addPartitionsToTxn,
  describeTransactions,
  endTxn,
  txnOffsetCommit
} from '../../../../src/lib/kafka/messages/transaction-messages.ts'
import type { Sent } from '../../../../src/lib/kafka/schema.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { until } from '../../../support/ledger.ts'
import { subscription, type Conversation, type Member, type Recorder } from './conversation-recorder.ts'

/** The oldest API versions that have all the fields used here. */
const OLDEST = { init: 3, addPartitions: 1, addOffsets: 1, commit: 3, produce: 3, end: 1 }
const NEWEST = { init: 5, addPartitions: 3, addOffsets: 4, commit: 5, produce: 12, end: 5 }

/** The errors that clients retry. Whether they occur depends on timing. */
const TRANSIENT: ReadonlySet<string> = new Set([
  'CONCURRENT_TRANSACTIONS',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR'
])

interface ProducerIdAndEpoch {
  readonly producerId: number
  readonly producerEpoch: number
}
type Committer = Pick<
  Sent<typeof txnOffsetCommit.request>,
  'generationIdOrMemberEpoch' | 'memberId' | 'groupInstanceId'
>

const NO_MEMBER: Committer = { generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null }

function committer({ generationId, groupInstanceId, memberId }: Member): Committer {
  return { generationIdOrMemberEpoch: generationId, memberId, groupInstanceId }
}

/** One instance of a producer. All producers of a conversation have the same transactional id. */
class Producer {
  ids: ProducerIdAndEpoch = { producerId: -1, producerEpoch: -1 }
  readonly #recorder: Recorder
  readonly #name: string
  readonly #versions: typeof OLDEST
  #sequence = 0

  constructor(recorder: Recorder, name: string) {
    this.#recorder = recorder
    this.#name = name
    this.#versions = recorder.isNewest ? NEWEST : OLDEST
  }

  static async start(recorder: Recorder, name: string, timeoutMs?: number): Promise<Producer> {
    await recorder.observe(findCoordinator, { keyType: 1, coordinatorKeys: [recorder.group] })
    const producer = new Producer(recorder, name)
    await producer.init(timeoutMs)
    return producer
  }

  get #identity() {
    return { transactionalId: this.#recorder.group, ...this.ids }
  }

  /** Resends the request for as long as it fails with a transient error, and records the final error code. */
  async #record(title: string, send: () => Promise<number>): Promise<void> {
    let error = ''
    await until(async () => (TRANSIENT.has((error = errorName(await send()))) ? `${title}: ${error}` : undefined))
    this.#recorder.note(`${this.#name} ${title}: ${error}`)
  }

  #adopt({ errorCode, producerEpoch, producerId }: ProducerIdAndEpoch & { readonly errorCode: number }): number {
    if (errorCode !== 0 || producerId < 0) return errorCode
    this.ids = { producerId, producerEpoch }
    this.#sequence = 0
    return errorCode
  }

  init(transactionTimeoutMs = 60_000): Promise<void> {
    return this.#record('InitProducerId', async () =>
      this.#adopt(
        await this.#recorder.observe(initProducerId, { ...this.#identity, transactionTimeoutMs }, this.#versions.init)
      )
    )
  }

  addPartition(partition = 0): Promise<void> {
    return this.#record(`AddPartitionsToTxn ${partition}`, async () => {
      const {
        resultsByTopicV3AndBelow: [topic]
      } = await this.#recorder.observe(
        addPartitionsToTxn,
        {
          v3AndBelowTransactionalId: this.#recorder.group,
          v3AndBelowProducerId: this.ids.producerId,
          v3AndBelowProducerEpoch: this.ids.producerEpoch,
          v3AndBelowTopics: [{ name: 'other', partitions: [partition] }]
        },
        this.#versions.addPartitions
      )
      return topic!.resultsByPartition[0]!.partitionErrorCode
    })
  }

  addOffsets(): Promise<void> {
    return this.#record(
      'AddOffsetsToTxn',
      async () =>
        (
          await this.#recorder.observe(
            addOffsetsToTxn,
            { ...this.#identity, groupId: this.#recorder.group },
            this.#versions.addOffsets
          )
        ).errorCode
    )
  }

  produce(): Promise<void> {
    const records = buildBatch([{ key: null, value: null, headers: [], timestamp: Date.now() }], {
      ...this.ids,
      baseSequence: this.#sequence++,
      transactional: true
    })
    return this.#record('Produce', async () => {
      const {
        responses: [topic]
      } = await this.#recorder.observe(
        produce,
        {
          transactionalId: this.#recorder.group,
          acks: -1,
          timeoutMs: 5_000,
          topicData: [{ name: 'other', partitionData: [{ index: 0, records }] }]
        },
        this.#versions.produce
      )
      return topic!.partitionResponses[0]!.errorCode
    })
  }

  commitOffset(title: string, member: Committer, { partition = 0, metadata = '' } = {}): Promise<void> {
    return this.#record(`TxnOffsetCommit ${title}`, async () => {
      const {
        topics: [topic]
      } = await this.#recorder.observe(
        txnOffsetCommit,
        {
          ...this.#identity,
          ...member,
          groupId: this.#recorder.group,
          topics: [
            {
              name: 'talk',
              partitions: [{ partitionIndex: partition, committedOffset: 5, committedMetadata: metadata }]
            }
          ]
        },
        this.#versions.commit
      )
      return topic!.partitions[0]!.errorCode
    })
  }

  /**
   * Sends EndTxn. To simulate a retry, pass the earlier producer id and epoch as `retried`. The response to a retry
   * does not update this producer.
   */
  async end(result: 'commit' | 'abort', retried?: ProducerIdAndEpoch): Promise<void> {
    await this.#record(`EndTxn ${result}${retried === undefined ? '' : ', retried'}`, async () => {
      const response = await this.#recorder.observe(
        endTxn,
        { ...this.#identity, ...retried, committed: result === 'commit' },
        this.#versions.end
      )
      return retried === undefined ? this.#adopt(response) : response.errorCode
    })
    await untilState(this.#recorder, (state) => !state.startsWith('Prepare'))
  }
}

function untilState(recorder: Recorder, isReached: (state: string) => boolean): Promise<void> {
  return until(async () => {
    const {
      transactionStates: [found]
    } = await recorder.observe(describeTransactions, { transactionalIds: [recorder.group] })
    return isReached(found!.transactionState) ? undefined : `the transaction is ${found!.transactionState}`
  })
}

/** Waits until partition 0 of topic `talk` has no pending transactional offset, then records its committed offset. */
async function noteStableOffset(recorder: Recorder): Promise<void> {
  await until(async () => {
    const {
      topics: [topic]
    } = await recorder.observe(
      offsetFetch,
      {
        groupId: recorder.group,
        topics: [{ name: 'talk', partitionIndexes: [0] }],
        groups: [],
        requireStable: true
      },
      7
    )
    const { committedOffset, errorCode } = topic!.partitions[0]!
    if (errorCode !== 0) return errorName(errorCode)
    recorder.note(`committed offset: ${committedOffset}`)
    return undefined
  })
}

/** Sends every kind of request, to record the errors that a fenced producer receives. */
async function tryEverything(producer: Producer, { commits = true } = {}): Promise<void> {
  await producer.addPartition()
  await producer.addOffsets()
  await producer.produce()
  await producer.commitOffset('without a member', NO_MEMBER)
  if (commits) await producer.end('commit')
  await producer.end('abort', producer.ids)
}

async function deleteOffset(recorder: Recorder, topic: string): Promise<void> {
  await recorder.send(await recorder.client(), 'admin', offsetDelete, {
    groupId: recorder.group,
    topics: [{ name: topic, partitions: [{ partitionIndex: 0 }] }]
  })
}

export const TRANSACTIONS: readonly Conversation[] = [
  {
    title: 'a transaction commits offsets of a classic group',
    play: async (recorder) => {
      const p = await Producer.start(recorder, 'p')
      await p.addOffsets()
      await p.commitOffset('of an unknown group', { ...NO_MEMBER, generationIdOrMemberEpoch: 1, memberId: 'a' })
      const a = await recorder.member('a')
      await a.enter({ metadata: subscription('talk') })
      await p.commitOffset('before the assignment', committer(a))
      await a.sync([a])
      await p.commitOffset('as a member', committer(a))
      await p.commitOffset('without a member', NO_MEMBER)
      await p.commitOffset('in another generation', { ...committer(a), generationIdOrMemberEpoch: 99 })
      await p.commitOffset('without a generation', { ...committer(a), generationIdOrMemberEpoch: -1 })
      await p.commitOffset('without a member id', { ...committer(a), memberId: '' })
      await p.commitOffset('as an unknown member', { ...committer(a), memberId: 'nobody' })
      await p.commitOffset('as an unknown instance', { ...NO_MEMBER, groupInstanceId: 'nobody' })
      await p.commitOffset('of an unknown partition', NO_MEMBER, { partition: 9 })
      await p.commitOffset('with long metadata', NO_MEMBER, { metadata: 'x'.repeat(5_000) })
      await p.end('commit')
      await noteStableOffset(recorder)
    }
  },
  {
    title: 'a transaction commits offsets of a consumer group',
    play: async (recorder) => {
      const p = await Producer.start(recorder, 'p')
      await p.addOffsets()
      const { memberEpoch } = await recorder.observe(consumerGroupHeartbeat, {
        groupId: recorder.group,
        memberId: 'a',
        memberEpoch: 0,
        rebalanceTimeoutMs: 30_000,
        subscribedTopicNames: ['talk'],
        topicPartitions: []
      })
      const a = { ...NO_MEMBER, memberId: 'a', generationIdOrMemberEpoch: memberEpoch }
      await p.commitOffset('as a member', a)
      await p.commitOffset('without a member', NO_MEMBER)
      await p.commitOffset('in a later epoch', { ...a, generationIdOrMemberEpoch: 99 })
      await p.commitOffset('in epoch 0', { ...a, generationIdOrMemberEpoch: 0 })
      await p.commitOffset('without an epoch', { ...a, generationIdOrMemberEpoch: -1 })
      await p.commitOffset('without a member id', { ...a, memberId: '' })
      await p.commitOffset('as an unknown member', { ...a, memberId: 'nobody' })
      await p.commitOffset('as an unknown instance', { ...NO_MEMBER, groupInstanceId: 'nobody' })
      await p.end('commit')
      await noteStableOffset(recorder)
    }
  },
  ...(['offset', 'group'] as const).map(
    (deleted): Conversation => ({
      title: `the ${deleted} is deleted while a transaction has an offset pending`,
      only: 'newest',
      play: async (recorder) => {
        const p = await Producer.start(recorder, 'p')
        await p.commitOffset('without a member', NO_MEMBER)
        if (deleted === 'offset') await deleteOffset(recorder, 'talk')
        else await recorder.send(await recorder.client(), 'admin', deleteGroups, { groupsNames: [recorder.group] })
        await p.end('commit')
        await noteStableOffset(recorder)
      }
    })
  ),
  {
    title: 'offsets are deleted in a group whose subscription lacks the fields of its version',
    only: 'newest',
    play: async (recorder) => {
      const a = await recorder.member('a')
      // This is a version 1 subscription without its last field, the owned partitions.
      await a.enter({ metadata: subscription('talk').subarray(0, -4) })
      await a.sync([a])
      await deleteOffset(recorder, 'talk')
      await deleteOffset(recorder, 'other')
    }
  },
  {
    title: 'transactions end in every state',
    play: async (recorder) => {
      const p = await Producer.start(recorder, 'p')
      await p.end('commit')
      await p.end('abort')
      for (const result of ['commit', 'abort'] as const) {
        await p.addPartition()
        await p.produce()
        const { ids } = p
        await p.end(result)
        if (result === 'commit' || !recorder.isNewest) await p.end('commit', ids)
        await p.end('abort', ids)
        await p.end('commit')
        await p.end('abort')
      }
    }
  },
  {
    title: 'a producer writes outside of its transaction',
    only: 'oldest',
    play: async (recorder) => {
      const p = await Producer.start(recorder, 'p')
      await p.produce()
      await p.commitOffset('without a member', NO_MEMBER)
      await p.addPartition(9)
      await p.end('abort')
    }
  },
  {
    title: 'a producer has an unknown id',
    play: async (recorder) => {
      const p = await Producer.start(recorder, 'p')
      p.ids = { producerId: p.ids.producerId + 1_000_000, producerEpoch: 0 }
      await tryEverything(p)
      await p.init()
    }
  },
  ...(['idle', 'in a transaction'] as const).map(
    (state): Conversation => ({
      title: `a producer is replaced while it is ${state}`,
      play: async (recorder) => {
        const p = await Producer.start(recorder, 'p')
        if (state !== 'idle') {
          await p.addPartition()
          await p.produce()
          await p.addOffsets()
          await p.commitOffset('without a member', NO_MEMBER)
        }
        const q = await Producer.start(recorder, 'q')
        await tryEverything(p)
        await p.init()
        await q.addPartition()
        await p.end('commit')
        await q.end('commit')
      }
    })
  ),
  {
    title: 'a transaction times out',
    play: async (recorder) => {
      const p = await Producer.start(recorder, 'p', 1_000)
      await (recorder.isNewest ? p.produce() : p.addPartition())
      await untilState(recorder, (state) => state === 'CompleteAbort')
      await tryEverything(p, { commits: !recorder.isNewest })
      await p.init()
    }
  }
]
