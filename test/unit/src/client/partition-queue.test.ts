// Tests the producer's partition queue: which batch may be sent next, and how a response affects later batches.

import { expect } from 'chai'

import { ProducerBatch } from '../../../../src/client/producer/producer-batch.ts'
import { sequenceAfter } from '../../../../src/lib/records/batch.ts'
import { PartitionQueue } from '../../../../src/client/producer/partition-queue.ts'
import { fault, type ErrorName } from '../../../../src/lib/base/error-code.ts'
import { baseSequence, checkBatch, producerId } from '../../../../src/lib/records/batch.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'

const NONE = codecByName('none')!

describe('PartitionQueue', () => {
  let queue: PartitionQueue
  let batches: ProducerBatch[]

  beforeEach(() => {
    queue = new PartitionQueue('t', 0, { idempotent: true, maxInFlight: 3 })
    queue.setProducerId({ producerId: 7, producerEpoch: 0 })
    batches = Array.from({ length: 6 }, () => {
      const batch = new ProducerBatch('t', 0, Infinity)
      const waiter = {
        resolve: () => {
          /* the result is not needed */
        },
        reject: () => {
          /* the result is not needed */
        }
      }
      for (let count = 0; count < 2; count++) {
        batch.append({ key: null, value: null, headers: [], timestamp: 1 }, 1, 0, waiter)
      }
      batch.due = true
      queue.add(batch)
      return batch
    })
  })

  /** Sends every batch that may be sent to the leader in `leaderEpoch`, and returns their indices. */
  function sendAll(leaderEpoch = 0): number[] {
    const sent: number[] = []
    for (let batch = queue.next(0, leaderEpoch); batch !== undefined; batch = queue.next(0, leaderEpoch)) {
      if (queue.needsProducerId(batch)) queue.setProducerId({ producerId: 8, producerEpoch: 0 })
      batch.encode(NONE, queue.producerStateFor(batch))
      queue.markSent(batch, 'a:1', leaderEpoch)
      sent.push(batches.indexOf(batch))
    }
    return sent
  }

  const respond = (index: number, errorName?: ErrorName) =>
    queue.handleResponse(batches[index]!, errorName === undefined ? undefined : fault(errorName, 'injected')).kind

  const sequences = () =>
    batches.map(({ producerState }) =>
      producerState === undefined ? undefined : [producerState.producerId, producerState.baseSequence]
    )

  it('sends the first batch alone, then up to maxInFlight batches', () => {
    expect(sendAll()).to.deep.equal([0])
    respond(0)
    expect(sendAll()).to.deep.equal([1, 2, 3])
    respond(1)
    expect(sendAll()).to.deep.equal([4])
    expect(sequences()).to.deep.equal([[7, 0], [7, 2], [7, 4], [7, 6], [7, 8], undefined])
  })

  it('sends the first batch alone to each new leader, regardless of its epoch', () => {
    sendAll(5)
    respond(0)
    expect(sendAll(5)).to.deep.equal([1, 2, 3])
    for (const index of [1, 2, 3]) respond(index)
    expect(sendAll(0)).to.deep.equal([4])
    respond(4)
    expect(sendAll(0)).to.deep.equal([5])
  })

  it('waits for all responses after a failure, then resends the batches in order', () => {
    sendAll()
    respond(0)
    sendAll()
    expect(respond(1, 'NOT_ENOUGH_REPLICAS')).to.equal('retry')
    expect(sendAll()).to.deep.equal([])
    expect(respond(2, 'OUT_OF_ORDER_SEQUENCE_NUMBER')).to.equal('retry')
    expect(sendAll()).to.deep.equal([])
    expect(respond(3, 'OUT_OF_ORDER_SEQUENCE_NUMBER')).to.equal('retry')
    expect(sendAll()).to.deep.equal([1, 2, 3])
    expect(sequences().slice(1, 4)).to.deep.equal([
      [7, 2],
      [7, 4],
      [7, 6]
    ])
  })

  it('switches to a new producer id after a sequence gap, and rewrites the batches with it', () => {
    sendAll()
    respond(0)
    sendAll()
    expect(respond(1, 'INVALID_RECORD')).to.equal('failed')
    respond(2, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    respond(3, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(sendAll()).to.deep.equal([2])
    respond(2)
    expect(sendAll()).to.deep.equal([3, 4, 5])
    expect(sequences().slice(2)).to.deep.equal([
      [8, 0],
      [8, 2],
      [8, 4],
      [8, 6]
    ])
    const bytes = batches[3]!.encode(NONE)
    expect([producerId(bytes), baseSequence(bytes), checkBatch(bytes, 0, bytes.length)]).to.deep.equal([
      8,
      2,
      undefined
    ])
  })

  it('keeps the sequence number of a batch that may be in the log, and fails it when the leader rejects it', () => {
    sendAll()
    respond(0)
    sendAll()
    for (const index of [1, 2, 3]) queue.abandon(batches[index]!, fault('NETWORK_EXCEPTION', 'gone'))
    expect(sendAll()).to.deep.equal([1, 2, 3])
    expect(respond(1, 'OUT_OF_ORDER_SEQUENCE_NUMBER')).to.equal('failed')
    expect(respond(2)).to.equal('done')
    expect(respond(3)).to.equal('done')
    expect(sendAll()).to.deep.equal([4])
    expect(sequences()[4]).to.deep.equal([8, 0])
  })

  it('detects a leader change', () => {
    sendAll()
    expect(queue.updateLeader('a:1', 0)).to.equal(false)
    expect(queue.updateLeader('b:1', 1)).to.equal(true)
    expect(queue.updateLeader('b:1', 1)).to.equal(false)
    expect(queue.updateLeader('b:1', 2)).to.equal(true)
  })

  it('wraps sequence numbers from 2^31−1 to 0', () => {
    expect([sequenceAfter(2 ** 31 - 3, 2), sequenceAfter(2 ** 31 - 3, 3), sequenceAfter(2 ** 31 - 1, 2)]).to.deep.equal(
      [2 ** 31 - 1, 0, 1]
    )
  })
})
