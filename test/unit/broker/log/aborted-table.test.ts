// Tests the limit on the aborted transactions of all partitions.

import { expect } from 'chai'

import { ENTRY_BYTES_MAX } from '../../../../broker/log/producer/aborted-list.ts'
import { AbortedTable } from '../../../../broker/log/producer/aborted-table.ts'
import { ProducerState } from '../../../../broker/log/producer/producer-state.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { TableBudget } from '../../../../src/lib/base/memory/table-budget.ts'
import { setBaseOffset } from '../../../../src/lib/records/batch.ts'
import { buildBatch, buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'

const FULL = 'KAFKA_STORAGE_ERROR'

function batch(producerId: number, baseSequence = 0, transactional = true): Uint8Array {
  const producer = { producerId, producerEpoch: 0, baseSequence, transactional }
  return buildBatch([{ key: null, value: null, headers: [], timestamp: 0 }], producer)
}

function marker(producerId: number, type: 'ABORT' | 'COMMIT'): Uint8Array {
  return buildControlBatch({ producerId, producerEpoch: 0, type, coordinatorEpoch: 0, timestamp: 0 })
}

class Partition {
  readonly state: ProducerState
  #offset = 0

  constructor(abortedTable: AbortedTable) {
    this.state = new ProducerState({ abortedTable })
  }

  /** Stores batches without a check, as a follower does. */
  store(...batches: Uint8Array[]): void {
    for (const one of batches) {
      setBaseOffset(one, 0, this.#offset++)
      this.state.update(one, 0)
    }
  }

  verdict(sent: Uint8Array): string {
    const checked = this.state.check(sent, 0, 0)
    if (!checked.ok) return errorName(checked.fault.code)
    return checked.value === undefined ? 'append' : 'duplicate'
  }

  /** Aborts up to `count` transactions, and returns how many were admitted. */
  abort(count: number, isFollower = false): number {
    for (let done = 0; done < count; done++) {
      const id = 1_000 + this.#offset
      if (!isFollower && this.verdict(batch(id)) !== 'append') return done
      this.store(batch(id), marker(id, 'ABORT'))
    }
    return count
  }
}

function brokerFor(capacity: number, machineBytes = 0) {
  const budget = new TableBudget(0, { machineBytes, limitBytes: { abortedTransactions: capacity * ENTRY_BYTES_MAX } })
  const table = new AbortedTable(budget)
  budget.add('abortedTransactions', table)
  return { table, partition: () => new Partition(table) }
}

describe('the table of aborted transactions', () => {
  it('stops a loop over many partitions at the limit, and leaves room for a partition with fewer', () => {
    const { partition, table } = brokerFor(1_000)
    const flooded = Array.from({ length: 50 }, partition)
    for (let round = 0; round < 100; round++) for (const one of flooded) one.abort(1)
    expect(table.entries).to.equal(1_000)
    expect(partition().abort(19)).to.equal(19)
  })

  it('admits an equal share in each further partition, however large the others are', () => {
    const { partition } = brokerFor(120)
    const copied = partition()
    copied.abort(5_000, true)
    expect([copied, partition(), partition(), partition()].map((one) => one.abort(500))).to.deep.equal([0, 60, 40, 30])
  })

  it('uses the memory that the machine can spare before it rejects anything', () => {
    const { partition } = brokerFor(10, 30 * ENTRY_BYTES_MAX)
    expect(partition().abort(500)).to.equal(40)
  })

  it('rejects only a batch that begins a transaction', () => {
    const one = brokerFor(5).partition()
    one.store(batch(1), batch(2), marker(2, 'COMMIT'))
    expect(one.abort(9)).to.equal(5)
    const verdicts = {
      unknownProducer: one.verdict(batch(3)),
      knownProducer: one.verdict(batch(2, 1)),
      offsetCommit: one.verdict(batch(4, -1)),
      retry: one.verdict(batch(2)),
      openTransaction: one.verdict(batch(1, 1)),
      marker: one.verdict(marker(5, 'ABORT')),
      idempotent: one.verdict(batch(6, 0, false))
    }
    expect(verdicts).to.deep.equal({
      unknownProducer: FULL,
      knownProducer: FULL,
      offsetCommit: FULL,
      retry: 'duplicate',
      openTransaction: 'append',
      marker: 'append',
      idempotent: 'append'
    })
  })

  it('accepts no later batch before the rejected one, once there is room', () => {
    const one = brokerFor(5).partition()
    one.abort(5)
    expect(one.verdict(batch(1))).to.equal(FULL)
    one.state.aborted.forgetFrom(0)
    expect([one.verdict(batch(1, 1)), one.verdict(batch(1))]).to.deep.equal(['OUT_OF_ORDER_SEQUENCE_NUMBER', 'append'])
  })

  it('follows every change of a partition, until its log is closed', async () => {
    const { partition, table } = brokerFor(100)
    const location = { dir: '/log', disk: new MemoryDisk() }
    await location.disk.makeDir('/log')
    const one = partition()
    const { aborted } = one.state
    const steps: [count: number, step: () => unknown][] = [
      [10, () => one.abort(10)],
      [9, () => aborted.truncateTo(location, 18)],
      [8, () => aborted.deleteBefore(location, 2)],
      [7, () => aborted.compacted(location, 2, 6, new Set([5]))],
      [0, () => aborted.load(location, 0, 100, [])],
      [1, () => aborted.load(location, 0, 100)],
      [0, () => one.state.release()],
      [0, () => one.abort(1, true)]
    ]
    for (const [count, step] of steps) {
      await step()
      expect(table.entries, String(step)).to.equal(count)
    }
  })
})
