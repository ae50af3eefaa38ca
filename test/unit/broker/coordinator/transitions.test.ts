// Table tests for the state transitions of a transactional id.

import { expect } from 'chai'

import type { TransactionState, TransactionStatus } from '../../../../broker/transaction/transaction-records.ts'
import {
  initialState,
  prepareAddPartitions,
  prepareComplete,
  prepareEndTxn,
  prepareFenceAndAbort,
  prepareIncrementEpoch,
  producerOf,
  type EndTxnRequest
} from '../../../../broker/transaction/transitions.ts'
import { errorName, type ErrorName, type Result } from '../../../../src/lib/base/error-code.ts'

const ID = 'billing'
const NOW_MS = 9_000
const LAST_EPOCH = 32_766
const PRODUCER = { producerId: 7, producerEpoch: 3 }
const NEW_ID = 8

/**
 * The expected result of a transition: an error name, `unchanged` if the same state object is returned, or the changed
 * fields (ignoring `lastUpdateMs`).
 */
type Outcome = ErrorName | 'unchanged' | Partial<TransactionState>

const partitionsOf = (...partitions: number[]) => new Map(partitions.length === 0 ? [] : [['t', new Set(partitions)]])

/**
 * Returns a transaction state for `PRODUCER` with the given status. An ongoing or prepared transaction includes
 * partition `t-0`.
 */
function stateIn(status: TransactionStatus, fields: Partial<TransactionState> = {}): TransactionState {
  const isActive = status === 'Ongoing' || status.startsWith('Prepare')
  const transaction = isActive ? { partitions: partitionsOf(0), startMs: 2_000 } : {}
  return { ...initialState(PRODUCER.producerId, 60_000, 1_000), ...PRODUCER, status, ...transaction, ...fields }
}

function expectOutcome(before: TransactionState, result: Result<TransactionState>, expected: Outcome): void {
  const actual = !result.ok ? errorName(result.fault.code) : result.value === before ? 'unchanged' : result.value
  expect(actual).to.deep.equal(
    typeof expected === 'string' ? expected : { ...before, lastUpdateMs: NOW_MS, ...expected }
  )
}

describe('transaction state transitions', () => {
  describe('prepareAddPartitions', () => {
    const begun = { status: 'Ongoing', partitions: partitionsOf(1), startMs: NOW_MS, bumpsEpoch: false } as const
    const CASES: readonly (readonly [string, TransactionState, Outcome])[] = [
      ['begins the first transaction', stateIn('Empty'), begun],
      ['begins a transaction after a commit', stateIn('CompleteCommit', { bumpsEpoch: true }), begun],
      ['extends an open transaction', stateIn('Ongoing'), { partitions: partitionsOf(0, 1) }],
      ['ignores a partition that was already added', stateIn('Ongoing', { partitions: partitionsOf(1) }), 'unchanged'],
      ['fails during a commit', stateIn('PrepareCommit'), 'CONCURRENT_TRANSACTIONS'],
      ['fails during an abort', stateIn('PrepareAbort'), 'CONCURRENT_TRANSACTIONS'],
      ['rejects an older epoch', stateIn('Ongoing', { producerEpoch: 4 }), 'PRODUCER_FENCED'],
      ['rejects another producer id', stateIn('Ongoing', { producerId: NEW_ID }), 'INVALID_PRODUCER_ID_MAPPING']
    ]
    for (const [title, state, expected] of CASES) {
      it(title, () => {
        const before = structuredClone(state)
        expectOutcome(
          state,
          prepareAddPartitions(ID, state, PRODUCER, [{ topic: 't', partition: 1 }], NOW_MS),
          expected
        )
        expect(state, 'the input state').to.deep.equal(before)
      })
    }
  })

  describe('prepareEndTxn', () => {
    /** Each row is [transaction status, outcome of a commit, outcome of an abort]. */
    type Table = readonly (readonly [TransactionStatus, Outcome, Outcome])[]

    function describeTable(
      title: string,
      fields: Partial<TransactionState>,
      request: Partial<EndTxnRequest>,
      table: Table,
      nextId?: number
    ): void {
      describe(title, () => {
        for (const [status, onCommit, onAbort] of table) {
          for (const isCommitted of [true, false]) {
            const expected = isCommitted ? onCommit : onAbort
            const outcome = typeof expected === 'string' ? expected : expected.status
            it(`${isCommitted ? 'commit' : 'abort'} in ${status}: ${outcome}`, () => {
              const state = stateIn(status, fields)
              const end = { ...PRODUCER, bumpsEpoch: true, isCommitted, ...request }
              expectOutcome(state, prepareEndTxn(ID, state, end, NOW_MS, nextId), expected)
            })
          }
        }
      })
    }

    describeTable('without an epoch bump', {}, { bumpsEpoch: false }, [
      ['Empty', 'INVALID_TXN_STATE', 'INVALID_TXN_STATE'],
      ['Ongoing', { status: 'PrepareCommit' }, { status: 'PrepareAbort' }],
      ['PrepareCommit', 'CONCURRENT_TRANSACTIONS', 'INVALID_TXN_STATE'],
      ['PrepareAbort', 'INVALID_TXN_STATE', 'CONCURRENT_TRANSACTIONS'],
      ['CompleteCommit', 'unchanged', 'INVALID_TXN_STATE'],
      ['CompleteAbort', 'INVALID_TXN_STATE', 'unchanged']
    ])

    const bumped = { producerEpoch: 4, previousEpoch: 3, bumpsEpoch: true }
    const emptyAbort = { ...bumped, status: 'CompleteAbort', startMs: NOW_MS } as const
    describeTable('with KIP-890', {}, {}, [
      ['Empty', 'INVALID_TXN_STATE', emptyAbort],
      ['Ongoing', { ...bumped, status: 'PrepareCommit' }, { ...bumped, status: 'PrepareAbort' }],
      ['PrepareCommit', 'CONCURRENT_TRANSACTIONS', 'INVALID_TXN_STATE'],
      ['PrepareAbort', 'INVALID_TXN_STATE', 'CONCURRENT_TRANSACTIONS'],
      ['CompleteCommit', 'INVALID_TXN_STATE', emptyAbort],
      ['CompleteAbort', 'INVALID_TXN_STATE', emptyAbort]
    ])
    describeTable('retried after its epoch bump', bumped, {}, [
      ['PrepareCommit', 'CONCURRENT_TRANSACTIONS', 'INVALID_TXN_STATE'],
      ['PrepareAbort', 'INVALID_TXN_STATE', 'CONCURRENT_TRANSACTIONS'],
      ['CompleteCommit', 'unchanged', 'INVALID_TXN_STATE'],
      ['CompleteAbort', 'INVALID_TXN_STATE', 'unchanged']
    ])
    describeTable('with fencesIfAborted after a timeout', bumped, { fencesIfAborted: true }, [
      ['PrepareAbort', 'PRODUCER_FENCED', 'CONCURRENT_TRANSACTIONS'],
      ['CompleteAbort', 'PRODUCER_FENCED', 'unchanged']
    ])
    describeTable('from the previous epoch when it is not a retry', { producerEpoch: 4 }, {}, [
      ['Empty', 'PRODUCER_FENCED', 'PRODUCER_FENCED'],
      ['Ongoing', 'PRODUCER_FENCED', 'PRODUCER_FENCED']
    ])
    describeTable('from two epochs ago', { ...bumped, producerEpoch: 5 }, {}, [
      ['CompleteCommit', 'PRODUCER_FENCED', 'PRODUCER_FENCED']
    ])
    describeTable('from another producer id', {}, { producerId: NEW_ID }, [
      ['Ongoing', 'INVALID_PRODUCER_ID_MAPPING', 'INVALID_PRODUCER_ID_MAPPING']
    ])

    const last = { producerEpoch: LAST_EPOCH }
    const exhausted = { producerEpoch: LAST_EPOCH + 1, previousEpoch: LAST_EPOCH, bumpsEpoch: true }
    const rotated = { producerId: NEW_ID, producerEpoch: 0, previousProducerId: 7, bumpsEpoch: true }
    describeTable(
      'in the last epoch',
      last,
      last,
      [
        ['Empty', 'INVALID_TXN_STATE', { ...emptyAbort, ...rotated, previousEpoch: LAST_EPOCH }],
        [
          'Ongoing',
          { ...exhausted, status: 'PrepareCommit', nextProducerId: NEW_ID },
          { ...exhausted, status: 'PrepareAbort', nextProducerId: NEW_ID }
        ]
      ],
      NEW_ID
    )
    describeTable(
      'after a timeout in the last epoch',
      exhausted,
      last,
      [['CompleteAbort', 'INVALID_TXN_STATE', { ...emptyAbort, ...rotated, previousEpoch: LAST_EPOCH }]],
      NEW_ID
    )
    describeTable('retried after the producer id has changed', rotated, last, [
      ['CompleteCommit', 'unchanged', 'INVALID_TXN_STATE']
    ])
  })

  describe('transitions that cannot fail', () => {
    const reset = { status: 'Empty', timeoutMs: 5, bumpsEpoch: false } as const
    const rotated = { producerId: NEW_ID, producerEpoch: 0 }
    const completed = stateIn('CompleteCommit', { previousEpoch: 2, previousProducerId: 6, bumpsEpoch: true })
    const increment = (newId: number | undefined, isSameInstance: boolean) => (state: TransactionState) =>
      prepareIncrementEpoch(state, 5, NOW_MS, newId, isSameInstance ? state : undefined)
    const complete = (state: TransactionState) => prepareComplete(state, NOW_MS)
    const CASES: readonly (readonly [
      string,
      TransactionState,
      (state: TransactionState) => TransactionState,
      Outcome
    ])[] = [
      [
        'prepareIncrementEpoch keeps the previous id for the same instance',
        completed,
        increment(undefined, true),
        { ...reset, producerEpoch: 4, previousEpoch: 3 }
      ],
      [
        'prepareIncrementEpoch clears the previous id for a new instance',
        completed,
        increment(undefined, false),
        { ...reset, producerEpoch: 4, previousEpoch: undefined, previousProducerId: -1 }
      ],
      [
        'prepareIncrementEpoch records the replaced id for the same instance',
        completed,
        increment(NEW_ID, true),
        { ...reset, ...rotated, previousEpoch: 3, previousProducerId: 7 }
      ],
      [
        'prepareIncrementEpoch drops the replaced id for a new instance',
        completed,
        increment(NEW_ID, false),
        { ...reset, ...rotated, previousEpoch: undefined, previousProducerId: -1 }
      ],
      [
        'prepareFenceAndAbort bumps the epoch',
        stateIn('Ongoing'),
        (state) => prepareFenceAndAbort(state, NOW_MS),
        { status: 'PrepareAbort', producerEpoch: 4, previousEpoch: 3, bumpsEpoch: true }
      ],
      [
        'prepareComplete clears the partitions',
        stateIn('PrepareAbort'),
        complete,
        { status: 'CompleteAbort', partitions: partitionsOf() }
      ],
      [
        'prepareComplete switches to the next producer id',
        stateIn('PrepareCommit', { nextProducerId: NEW_ID }),
        complete,
        { ...rotated, status: 'CompleteCommit', partitions: partitionsOf(), previousProducerId: 7, nextProducerId: -1 }
      ]
    ]
    for (const [title, state, transition, expected] of CASES) {
      it(title, () => {
        expectOutcome(state, { ok: true, value: transition(state) }, expected)
      })
    }
  })

  it('producerOf returns the next producer id as soon as there is one', () => {
    expect(producerOf(stateIn('PrepareCommit'))).to.deep.equal(PRODUCER)
    expect(producerOf(stateIn('PrepareCommit', { nextProducerId: NEW_ID }))).to.deep.equal({
      producerId: NEW_ID,
      producerEpoch: 0
    })
  })
})
