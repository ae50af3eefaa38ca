// Tests the producer and transaction checkers with one history for each invariant violation.

import { expect } from 'chai'

import { ProducerStateModel, type ProducerBatch, type BrokerProducerState } from './producer-state-model.ts'
import { TransactionDecisions } from './transaction-decisions.ts'

const KINDS = { i: 'idempotent', p: 'published', t: 'transactional', c: 'COMMIT', a: 'ABORT' } as const
const STATUSES = { o: 'Ongoing', c: 'PrepareCommit', a: 'PrepareAbort' } as const

/**
 * Parses text such as `t00 t01 c1` into single-record batches of producer 7. The characters of each word are the batch
 * kind (see `KINDS`), the producer epoch and the sequence number.
 */
const batchesOf = (text: string) =>
  text.split(' ').map(
    ([kind, epoch, sequence], base): ProducerBatch => ({
      producerId: 7,
      epoch: Number(epoch),
      base,
      next: base + 1,
      sequence: Number(sequence ?? -1),
      kind: KINDS[kind as keyof typeof KINDS]
    })
  )

/** Returns the comma-separated ids of the invariants that `run` reports as violated. */
function violatedInvariants(run: (fail: (what: string) => void) => void): string {
  const rules: string[] = []
  run((what) => {
    rules.push(what.split(':')[0]!)
  })
  return rules.join()
}

const inLog = (text: string, known?: BrokerProducerState) =>
  violatedInvariants((fail) => {
    const fold = new ProducerStateModel(fail)
    for (const batch of batchesOf(text)) fold.add(batch)
    if (known !== undefined) fold.compare(known)
  })

/**
 * Checks the batches in `text` against the transaction coordinator's records for partition t-0. `states` has one word
 * per record, made of a status letter and a producer epoch.
 */
const withCoordinator = (states: string, text: string, log = 't-0') =>
  violatedInvariants((fail) => {
    const decisions = new TransactionDecisions(fail)
    for (const batch of batchesOf(text)) decisions.appended(log, batch)
    for (const [status, epoch] of states.split(' ')) {
      decisions.replicated({
        producerId: 7,
        producerEpoch: Number(epoch),
        status: STATUSES[status as keyof typeof STATUSES],
        partitions: new Map([['t', new Set([0])]])
      })
    }
    decisions.checkAtEnd()
  })

describe('transactions without KIP-890 epoch bumps', () => {
  /**
   * Checks the batches in `text` against the transaction coordinator's decisions in producer epoch 0. `states` has one
   * word per decision, made of a status letter and the transaction's start time.
   */
  const sharing = (states: string, text: string) =>
    violatedInvariants((fail) => {
      const decisions = new TransactionDecisions(fail)
      for (const batch of batchesOf(text)) decisions.appended('t-0', batch)
      for (const [status, startMs] of states.split(' ')) {
        decisions.replicated({
          producerId: 7,
          producerEpoch: 0,
          bumpsEpoch: false,
          startMs: Number(startMs),
          status: STATUSES[status as keyof typeof STATUSES],
          partitions: new Map()
        })
      }
      decisions.checkAtEnd()
    })

  it('may share an epoch, but each must have one decision and each marker must match a decision', () => {
    expect([sharing('c1 a2', 'c0 a0'), sharing('c1 a1', 'c0'), sharing('c1', 'a0')]).to.deep.equal(['', 'T4', 'T4'])
  })
})

describe('producer checkers', () => {
  const LOG = 't00 a1 t10 c2 t20'
  const producer = { producerId: 7, producerEpoch: 2, lastSequence: 0, currentTxnStartOffset: 4 }
  const first = [{ producerId: 7, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }]
  const withBrokerState = (other: Partial<BrokerProducerState>) =>
    inLog(LOG, {
      highWatermark: 5,
      lastStableOffset: 4,
      activeProducers: [producer],
      aborted: { within: (from) => (from <= 1 ? first : []) },
      ...other
    })

  it('accept valid logs', () => {
    expect([
      inLog('i03 i04 i10'),
      withBrokerState({}),
      withBrokerState({ highWatermark: 3, lastStableOffset: 2 }),
      withCoordinator('o0 a1 o1 c2 o2', LOG)
    ]).to.deep.equal(['', '', '', ''])
  })

  for (const [rule, title, run] of [
    ['I1', 'a duplicate batch', () => inLog('i00 i01 i01')],
    ['I2', 'a sequence gap', () => inLog('i00 i02')],
    ['I2', 'a gap after the first published batch of an epoch', () => inLog('p03 p15 p17')],
    ['I2', 'an epoch that does not start at sequence 0', () => inLog('i00 i11')],
    ['I4', 'a producer that is missing from the state', () => withBrokerState({ activeProducers: [] })],
    [
      'I4',
      'a producer that is not in the log',
      () => withBrokerState({ activeProducers: [producer, { ...producer, producerId: 8 }] })
    ],
    [
      'I4',
      'a sequence that is not in the log',
      () => withBrokerState({ activeProducers: [{ ...producer, lastSequence: 1 }] })
    ],
    ['I5', 'a batch with a stale epoch', () => inLog('t00 a1 t00')],
    ['T3', 'a last stable offset past an open transaction', () => withBrokerState({ lastStableOffset: 5 })],
    [
      'T3',
      'a marker that takes effect before it is replicated',
      () => withBrokerState({ highWatermark: 3, lastStableOffset: 3 })
    ],
    ['T4', 'conflicting decisions', () => withCoordinator('o0 c1 a1', 't00')],
    ['T4', 'a marker that contradicts the decision', () => withCoordinator('o0 a1', 't00 c1')],
    ['T4', 'a marker without a decision', () => withCoordinator('o0', 't00 c1')],
    ['T6', 'two transactions without a marker between them', () => inLog('t00 t10')],
    ['T9', 'an aborted transaction that fetches do not list', () => withBrokerState({ aborted: { within: () => [] } })],
    ['T10', 'a batch in a partition that was never added', () => withCoordinator('o0', 't00', 't-1')]
  ] as const)
    it(`report ${title} (${rule})`, () => {
      expect(run()).to.equal(rule)
    })
})
