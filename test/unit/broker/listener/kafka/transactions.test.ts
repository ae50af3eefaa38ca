// Tests transactions with raw Kafka requests: reused sequence numbers, late requests, requests from other producers,
// and what read_committed consumers see.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { findCoordinator, offsetFetch } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { fetch, initProducerId, listOffsets, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import {
  addOffsetsToTxn,
  addPartitionsToTxn,
  describeTransactions,
  endTxn,
  listTransactions,
  txnOffsetCommit
} from '../../../../../src/lib/kafka/messages/transaction-messages.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { recordsIn } from '../../../../../src/lib/records/record.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'

const TIMEOUT_MS = 10_000
/**
 * The last API versions before transaction version 2 (KIP-890). In these versions, a producer keeps its epoch across
 * transactions.
 */
const OLD = { produce: 11, endTxn: 4, txnOffsetCommit: 4 }
const JOINING = { produce: 12, endTxn: 5 }
const COMMITTED = 1

interface TestProducer {
  readonly producerId: number
  readonly producerEpoch: number
}

describe('transactions of Kafka clients', () => {
  let cluster: Cluster
  let client: KafkaClient
  let topics = 0
  let topic: string
  let id: string

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1 })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  })
  after(async () => {
    client.close()
    await cluster.close()
  })
  beforeEach(async () => {
    topic = `bills-${++topics}`
    id = `billing-${topics}`
    await client.send(metadata, 12, { topics: [{ name: topic }] })
    await client.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: [id] })
  })

  async function begin(transactionTimeoutMs = TIMEOUT_MS): Promise<TestProducer> {
    let producer: TestProducer | undefined
    await until(async () => {
      const { errorCode, producerEpoch, producerId } = await client.send(initProducerId, 4, {
        transactionalId: id,
        transactionTimeoutMs
      })
      producer = { producerId, producerEpoch }
      return errorCode === 0 ? undefined : errorName(errorCode)
    })
    return producer!
  }

  async function add(producer: TestProducer, name = topic, partitions = [0]): Promise<string> {
    const {
      resultsByTopicV3AndBelow: [found]
    } = await client.send(addPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: id,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producer.producerEpoch,
      v3AndBelowTopics: [{ name, partitions }]
    })
    return errorName(found!.resultsByPartition[0]!.partitionErrorCode)
  }

  async function send(
    producer: TestProducer,
    baseSequence: number,
    text: string,
    version = OLD.produce
  ): Promise<string> {
    const records = buildBatch([{ key: null, value: Buffer.from(text), headers: [], timestamp: 1 }], {
      ...producer,
      baseSequence,
      transactional: true
    })
    const { responses } = await client.send(produce, version, {
      transactionalId: id,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }]
    })
    return errorName(responses[0]!.partitionResponses[0]!.errorCode)
  }

  async function end(producer: TestProducer, committed: boolean, version = OLD.endTxn) {
    const { errorCode, producerEpoch, producerId } = await client.send(endTxn, version, {
      transactionalId: id,
      ...producer,
      committed
    })
    return { error: errorName(errorCode), next: { producerId, producerEpoch } }
  }

  async function endOf(isolationLevel: number): Promise<number> {
    const found = await client.send(listOffsets, 7, {
      replicaId: -1,
      isolationLevel,
      topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
    })
    return found.topics[0]!.partitions[0]!.offset
  }

  /** Reads like a read_committed consumer, skipping the transactions that the response lists as aborted. */
  async function readCommitted(): Promise<readonly string[]> {
    await until(async () => ((await endOf(COMMITTED)) === (await endOf(0)) ? undefined : 'a transaction is open'))
    const { responses } = await client.send(fetch, 12, {
      maxWaitMs: 0,
      minBytes: 0,
      isolationLevel: COMMITTED,
      sessionId: 0,
      sessionEpoch: -1,
      forgottenTopicsData: [],
      rackId: '',
      topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }] }]
    })
    const { abortedTransactions, records } = responses[0]!.partitions[0]!
    const texts: string[] = []
    const open = [...(abortedTransactions ?? [])]
    for (const { offset, value } of recordsIn(records as Uint8Array)) {
      // These tests use a single producer, and each of its aborted transactions has one record.
      if (open[0]?.firstOffset === offset) open.shift()
      else texts.push(Buffer.from(value!).toString())
    }
    return texts
  }

  it('can complete after their partitions are deleted, and cannot add nonexistent partitions', async () => {
    const producer = await begin()
    const { admin } = await cluster.connect()
    await admin.createTopic({ name: 'deleted', partitions: 2, replicationFactor: 1 })
    await until(async () => ((await add(producer, 'deleted', [0, 1])) === 'NONE' ? undefined : 'unknown topic'))
    await admin.deleteTopic('deleted')
    const many = Array.from({ length: 100_000 }, (_, index) => index)
    expect([await add(producer, topic, many), await add(producer, '../?')]).to.deep.equal([
      'OPERATION_NOT_ATTEMPTED',
      'UNKNOWN_TOPIC_OR_PARTITION'
    ])
    expect([await add(producer), await send(producer, 0, 'kept')]).to.deep.equal(['NONE', 'NONE'])
    expect(await end(producer, true)).to.include({ error: 'NONE' })
    expect(await readCommitted()).to.deep.equal(['kept'])
    await until(async () => ((await add(producer)) === 'NONE' ? undefined : 'the transaction has not completed'))
  })

  it('store a batch once when its sequence number is reused after an abort', async () => {
    const producer = await begin()
    expect([await add(producer), await send(producer, 0, 'wrong')]).to.deep.equal(['NONE', 'NONE'])
    expect(await end(producer, false)).to.include({ error: 'NONE' })
    // If a client (librdkafka or Java) does not use KIP-890, its sequence numbers after an abort may either keep
    // increasing or start over.
    expect([await add(producer), await send(producer, 0, 'right')]).to.deep.equal(['NONE', 'NONE'])
    expect(await send(producer, 0, 'right'), 'a retry').to.equal('NONE')
    expect(await end(producer, true)).to.include({ error: 'NONE' })
    expect(await readCommitted()).to.deep.equal(['right'])
  })

  it('add partitions implicitly and bump the epoch after each transaction with KIP-890', async () => {
    const first = await begin()
    expect(await send(first, 0, 'one', JOINING.produce)).to.equal('NONE')
    const { error, next } = await end(first, true, JOINING.endTxn)
    expect([error, next]).to.deep.equal(['NONE', { ...first, producerEpoch: first.producerEpoch + 1 }])
    expect(await end(first, true, JOINING.endTxn), 'sent again').to.deep.equal({ error, next })
    expect(await send(next, 0, 'two', JOINING.produce)).to.equal('NONE')
    expect(await send(first, 1, 'late', JOINING.produce)).to.equal('INVALID_PRODUCER_EPOCH')
    expect(await end(first, false, JOINING.endTxn), 'late').to.include({ error: 'PRODUCER_FENCED' })
    expect(await end(next, true, JOINING.endTxn)).to.include({ error: 'NONE' })
    expect(await readCommitted()).to.deep.equal(['one', 'two'])
  })

  it('reject records for a partition that was never added, or without a transactional id', async () => {
    const producer = await begin()
    expect(await send(producer, 0, 'stray', 10)).to.equal('INVALID_TXN_STATE')
    expect(await send(producer, 0, 'stray', 11)).to.equal('TRANSACTION_ABORTABLE')
    expect(await end(producer, true)).to.include({ error: 'INVALID_TXN_STATE' })
    expect(await endOf(0)).to.equal(0)
  })

  it('cannot be completed by another producer', async () => {
    const producer = await begin()
    await add(producer)
    await send(producer, 0, 'mine')
    const stranger = { producerId: producer.producerId + 7, producerEpoch: 0 }
    expect(await end(stranger, false)).to.include({ error: 'INVALID_PRODUCER_ID_MAPPING' })
    expect(await add(stranger)).to.equal('INVALID_PRODUCER_ID_MAPPING')
    expect(await end(producer, true)).to.include({ error: 'NONE' })
    expect(await readCommitted()).to.deep.equal(['mine'])
  })

  it('are aborted when a new producer instance starts, which fences the old instance', async () => {
    const before = await begin()
    await add(before)
    await send(before, 0, 'left open')
    const now = await begin()
    expect(now.producerEpoch).to.be.above(before.producerEpoch)
    expect(await end(before, true)).to.include({ error: 'PRODUCER_FENCED' })
    expect(await send(before, 1, 'zombie')).to.equal('INVALID_PRODUCER_EPOCH')
    const resumed = await client.send(initProducerId, 4, {
      transactionalId: id,
      transactionTimeoutMs: 1_000,
      ...before
    })
    expect(errorName(resumed.errorCode)).to.equal('PRODUCER_FENCED')
    expect(await readCommitted()).to.deep.equal([])
  })

  it('are aborted on timeout, and the producer gets an error when it resumes', async () => {
    const producer = await begin(300)
    await add(producer)
    await send(producer, 0, 'too slow')
    expect(await readCommitted()).to.deep.equal([])
    expect(await end(producer, true)).to.include({ error: 'PRODUCER_FENCED' })
    const again = await client.send(initProducerId, 4, {
      transactionalId: id,
      transactionTimeoutMs: TIMEOUT_MS,
      ...producer
    })
    expect(errorName(again.errorCode), 'no other producer instance has started').to.equal('NONE')
  })

  it('fence a KIP-890 producer that commits after its timeout, and let it abort', async () => {
    const producer = await begin(1_000)
    expect(await send(producer, 0, 'too slow', JOINING.produce)).to.equal('NONE')
    expect(await readCommitted()).to.deep.equal([])
    expect(await end(producer, true, JOINING.endTxn)).to.include({ error: 'PRODUCER_FENCED' })
    expect(await end(producer, false, JOINING.endTxn)).to.include({ error: 'NONE' })
  })

  it("do not mistake a fenced producer's commit for a retry by its successor", async () => {
    const replaced = await begin()
    const successor = await begin()
    await add(successor)
    expect(await end(successor, true)).to.include({ error: 'NONE' })
    expect(await end(replaced, true, JOINING.endTxn)).to.include({ error: 'PRODUCER_FENCED' })
  })

  it('commit group offsets, which become visible when the transaction commits', async () => {
    const producer = await begin()
    const group = `of-${id}`
    await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: [group] })
    const fetched = async (requireStable: boolean) => {
      const { groups } = await client.send(offsetFetch, 8, {
        groups: [{ groupId: group, topics: [{ name: topic, partitionIndexes: [0] }] }],
        requireStable
      })
      const { committedOffset, errorCode } = groups[0]!.topics[0]!.partitions[0]!
      return errorCode === 0 ? committedOffset : errorName(errorCode)
    }
    await until(async () => {
      const { errorCode } = await client.send(addOffsetsToTxn, 3, { transactionalId: id, ...producer, groupId: group })
      return errorCode === 0 ? undefined : errorName(errorCode)
    })
    const { topics: responses } = await client.send(txnOffsetCommit, OLD.txnOffsetCommit, {
      transactionalId: id,
      ...producer,
      groupId: group,
      generationIdOrMemberEpoch: -1,
      memberId: '',
      groupInstanceId: null,
      topics: [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset: 5 }] }]
    })
    expect(responses[0]!.partitions[0]!.errorCode).to.equal(0)
    expect([await fetched(false), await fetched(true)]).to.deep.equal([-1, 'UNSTABLE_OFFSET_COMMIT'])
    expect(await end(producer, true)).to.include({ error: 'NONE' })
    await until(async () => ((await fetched(true)) === 5 ? undefined : 'not committed'))
  })

  it('are listed and described', async () => {
    const producer = await begin()
    await add(producer)
    const { transactionStates: listed } = await client.send(listTransactions, 1, {
      stateFilters: ['Ongoing', 'Asleep'],
      producerIdFilters: [producer.producerId]
    })
    expect(listed.map(({ transactionalId }) => transactionalId)).to.deep.equal([id])
    const {
      transactionStates: [found, unknown]
    } = await client.send(describeTransactions, 0, { transactionalIds: [id, 'nobody'] })
    expect(found).to.deep.include({ errorCode: 0, transactionState: 'Ongoing', topics: [{ topic, partitions: [0] }] })
    expect(errorName(unknown!.errorCode)).to.equal('TRANSACTIONAL_ID_NOT_FOUND')
    await end(producer, false)
  })

  it('reject invalid transactional ids and timeouts', async () => {
    const rejected = async (transactionalId: string, transactionTimeoutMs: number) =>
      errorName((await client.send(initProducerId, 4, { transactionalId, transactionTimeoutMs })).errorCode)
    expect(await rejected('', 1_000)).to.equal('INVALID_REQUEST')
    expect(await rejected(id, 0)).to.equal('INVALID_TRANSACTION_TIMEOUT')
    expect(await rejected(id, 900_001)).to.equal('INVALID_TRANSACTION_TIMEOUT')
  })
})

describe('a transaction without a coordinator', () => {
  it('rejects offset commits with a retriable error code', async () => {
    await using cluster = await startCluster({ controllers: 1, brokers: 1, topics: [{ name: 't' }] })
    const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] })
    await until(async () => {
      const { groups } = await client.send(offsetFetch, 8, { groups: [{ groupId: 'g', topics: null }] })
      return groups[0]!.errorCode === 0 ? undefined : 'the group has no coordinator'
    })
    const { topics } = await client.send(txnOffsetCommit, OLD.txnOffsetCommit, {
      transactionalId: 'lonely',
      producerId: 1,
      producerEpoch: 0,
      groupId: 'g',
      generationIdOrMemberEpoch: -1,
      memberId: '',
      groupInstanceId: null,
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 5 }] }]
    })
    client.close()
    expect(errorName(topics[0]!.partitions[0]!.errorCode)).to.equal('COORDINATOR_NOT_AVAILABLE')
  })
})
