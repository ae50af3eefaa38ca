// A transactional producer that uses the transaction protocol from either before or after KIP-890. It also sends
// requests with fenced epochs, and reads back its records.

import {
  describeProducers,
  fetch,
  initProducerId,
  listOffsets,
  produce
} from '../../../../src/lib/kafka/messages/record-messages.ts'
import {
  addOffsetsToTxn,
  addPartitionsToTxn,
  describeTransactions,
  endTxn,
  listTransactions,
  txnOffsetCommit,
  writeTxnMarkers
} from '../../../../src/lib/kafka/messages/transaction-messages.ts'
import type { Api } from '../../../../src/lib/kafka/api.ts'
import { LONG_TIMEOUT_MS, type WeightedAction, type GroupFixture, type SenderIdentity } from './group-fixture.ts'
import { batchOf, RECORD_TIME } from './setup.ts'

interface IssuedProducerId {
  readonly producerId: number
  readonly producerEpoch: number
}

const UNKNOWN_PRODUCER_ID = 8_000_000_000
/** The first API versions that bump the producer epoch for each transaction (KIP-890). */
const EPOCH_BUMP_FROM: Readonly<Record<string, number>> = { Produce: 12, TxnOffsetCommit: 5, EndTxn: 5 }

export class ScriptedTransactionalProducer {
  readonly #fixture: GroupFixture
  readonly #bumpsEpoch: boolean
  /** Every producer id and epoch issued so far. The last entry is the current one. */
  readonly #history: IssuedProducerId[] = [{ producerId: UNKNOWN_PRODUCER_ID, producerEpoch: 0 }]
  /** The next sequence number, by topic id, partition, producer id and epoch. */
  readonly #sequences = new Map<string, number>()

  constructor(fixture: GroupFixture) {
    this.#fixture = fixture
    this.#bumpsEpoch = fixture.conversation.dice.chance(0.5)
  }

  offsetActions(sender: () => SenderIdentity): WeightedAction[] {
    return [
      [3, () => this.#commitOffsets(sender())],
      [1.5, () => this.#end()]
    ]
  }

  writeActions(): WeightedAction[] {
    return [
      [7, () => this.#produce()],
      [3, () => this.#end()]
    ]
  }

  recordActions(): WeightedAction[] {
    return [
      ...this.writeActions(),
      [1, () => this.#reinitialize()],
      [1, () => this.#addPartitions()],
      [4, () => this.#read()],
      [2, () => this.#describe()],
      [0.4, () => this.#writeMarker()],
      [0.2, () => this.#timeOut()]
    ]
  }

  /** Sends InitProducerId. Like a real client, retries while the broker aborts the previous instance's transaction. */
  async initialize(former?: IssuedProducerId, transactionTimeoutMs = LONG_TIMEOUT_MS): Promise<void> {
    const { conversation, transactionalId } = this.#fixture
    const { errorCode, producerEpoch, producerId } = await conversation.admin.retry(initProducerId, {
      transactionalId,
      transactionTimeoutMs,
      ...former
    })
    if (errorCode === 0) this.#history.push({ producerId, producerEpoch })
    else await conversation.admin.poll(describeTransactions, { transactionalIds: [transactionalId] })
  }

  async #reinitialize(): Promise<void> {
    const {
      conversation: { dice },
      transactionalId
    } = this.#fixture
    if (dice.chance(0.8)) return this.initialize(dice.chance(0.5) ? this.#producer(0.4) : undefined)
    await this.#fixture.caller().send(
      initProducerId,
      dice.pick([
        { transactionalId, transactionTimeoutMs: 0 },
        { transactionalId, transactionTimeoutMs: 2e9 },
        { transactionalId: '', transactionTimeoutMs: LONG_TIMEOUT_MS }
      ])
    )
  }

  #addPartitions(partitions: readonly { name: string; indexes: readonly number[] }[] = this.#fixture.somePartitions()) {
    const { producerEpoch, producerId, transactionalId } = this.#identity()
    return this.#fixture.caller().send(addPartitionsToTxn, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: partitions.map(({ name, indexes }) => ({ name, partitions: indexes }))
    })
  }

  async #produce(): Promise<void> {
    const { dice } = this.#fixture.conversation
    const { name, topicId, partitions } = dice.pick(this.#fixture.topics)
    const index = dice.mostly(0, [partitions - 1, 9], 0.25)
    if (!this.#bumpsEpoch && dice.chance(0.85)) await this.#addPartitions([{ name, indexes: [index] }])
    const { transactionalId, ...producer } = this.#identity()
    const key = [topicId, index, producer.producerId, producer.producerEpoch].join()
    const next = this.#sequences.get(key) ?? 0
    const baseSequence = dice.mostly(next, [next + 5, Math.max(next - 1, 0)], 0.08)
    const isPlain = dice.chance(0.15)
    const records = batchOf([`v${baseSequence}`], isPlain ? {} : { ...producer, baseSequence, transactional: true })
    const { responses } = await this.#fixture.caller().send(
      produce,
      {
        transactionalId: isPlain ? null : transactionalId,
        acks: -1,
        timeoutMs: 30_000,
        topicData: [{ name, partitionData: [{ index, records }] }]
      },
      this.#version(produce)
    )
    if (!isPlain && responses[0]!.partitionResponses[0]!.errorCode === 0) {
      this.#sequences.set(key, Math.max(next, baseSequence + 1))
    }
  }

  async #commitOffsets(sender: SenderIdentity): Promise<void> {
    const fixture = this.#fixture
    const {
      conversation: { dice },
      groupId
    } = fixture
    if (!this.#bumpsEpoch && dice.chance(0.9)) {
      await fixture.caller().send(addOffsetsToTxn, { ...this.#identity(), groupId })
    }
    await fixture.caller().send(
      txnOffsetCommit,
      {
        ...this.#identity(),
        groupId: dice.mostly(groupId, [''], 0.02),
        ...sender,
        topics: fixture.someOffsets()
      },
      this.#version(txnOffsetCommit)
    )
  }

  async #end(): Promise<void> {
    const { errorCode, producerEpoch, producerId } = await this.#fixture
      .caller()
      .send(
        endTxn,
        { ...this.#identity(), committed: this.#fixture.conversation.dice.chance(0.6) },
        this.#version(endTxn)
      )
    if (errorCode !== 0) return
    if (producerId >= 0) this.#history.push({ producerId, producerEpoch })
    await this.#awaitCompletion()
  }

  async #timeOut(): Promise<void> {
    const {
      conversation: { admin },
      groupId,
      transactionalId
    } = this.#fixture
    await this.initialize(undefined, 1)
    await admin.send(addOffsetsToTxn, { transactionalId, ...this.#history.at(-1)!, groupId })
    await this.#awaitCompletion()
    await this.#end()
    await this.initialize()
  }

  #awaitCompletion(): Promise<unknown> {
    const {
      conversation: { admin },
      transactionalId
    } = this.#fixture
    return admin.poll(describeTransactions, { transactionalIds: [transactionalId] }, ({ transactionStates }) =>
      transactionStates[0]!.transactionState.startsWith('Complete')
    )
  }

  /**
   * Writes an abort marker, as kafka-transactions.sh does for a hanging transaction. The marker has the current
   * producer epoch, because a future epoch would prevent Kafka from completing later transactions.
   */
  #writeMarker(): Promise<unknown> {
    const { indexes, name } = this.#fixture.somePartitions()[0]!
    return this.#fixture.caller().send(writeTxnMarkers, {
      markers: [
        {
          ...this.#history.at(-1)!,
          transactionResult: false,
          topics: [{ name, partitionIndexes: indexes }],
          coordinatorEpoch: 0
        }
      ]
    })
  }

  #read(): Promise<unknown> {
    const {
      conversation: { admin, dice },
      topics
    } = this.#fixture
    const { name, topicId } = dice.pick(topics)
    const isolationLevel = dice.mostly(1, [0])
    return dice.chance(0.3)
      ? admin.send(listOffsets, {
          replicaId: -1,
          isolationLevel,
          topics: [
            {
              name,
              partitions: [
                { partitionIndex: 0, timestamp: this.#fixture.conversation.dice.pick([-1, -1, RECORD_TIME + 1_000]) }
              ]
            }
          ]
        })
      : admin.send(fetch, {
          maxWaitMs: 0,
          minBytes: 0,
          isolationLevel,
          topics: [
            {
              topic: name,
              topicId,
              partitions: [{ partition: 0, fetchOffset: dice.mostly(0, [1, 2, 3], 0.3), partitionMaxBytes: 1_000_000 }]
            }
          ]
        })
  }

  #describe(): Promise<unknown> {
    const fixture = this.#fixture
    const {
      conversation: { dice },
      transactionalId
    } = fixture
    return dice.pick<() => Promise<unknown>>([
      () =>
        fixture.caller().send(describeTransactions, {
          transactionalIds: [transactionalId, ...dice.some([`${transactionalId}-none`, ''], 0, 1)]
        }),
      () =>
        fixture.caller().send(listTransactions, {
          stateFilters: dice.some(['Ongoing', 'Empty', 'CompleteCommit', 'CompleteAbort', 'Dead', 'unknown'], 0, 3),
          producerIdFilters: dice.chance(0.5) ? [] : [this.#producer().producerId],
          durationFilter: dice.mostly(-1, [LONG_TIMEOUT_MS]),
          transactionalIdPattern: dice.pick([null, '', '.*', transactionalId, transactionalId.slice(0, -1), '('])
        }),
      () =>
        fixture.caller().send(describeProducers, {
          topics: fixture.somePartitions().map(({ name, indexes }) => ({ name, partitionIndexes: indexes }))
        })
    ])()
  }

  #identity(): IssuedProducerId & { readonly transactionalId: string } {
    const {
      conversation: { dice },
      transactionalId
    } = this.#fixture
    return { transactionalId: dice.mostly(transactionalId, [`${transactionalId}-none`], 0.02), ...this.#producer() }
  }

  /**
   * Usually returns the current producer id and epoch. With the given probability, returns recently issued values or an
   * epoch that has not been issued yet.
   */
  #producer(probability = 0.1): IssuedProducerId {
    const current = this.#history.at(-1)!
    return this.#fixture.conversation.dice.mostly(
      current,
      [...this.#history.slice(-3), { ...current, producerEpoch: current.producerEpoch + 7 }],
      probability
    )
  }

  #version(api: Pick<Api, 'name' | 'first' | 'last'>): number {
    const first = EPOCH_BUMP_FROM[api.name]!
    const { conversation } = this.#fixture
    return this.#bumpsEpoch ? conversation.version(api, first) : conversation.version(api, api.first, first - 1)
  }
}
