// Fuzzes the decoders of a delivery state and its pages. Each must return a result or an error, and never throw.

import { expect } from 'chai'

import {
  decodeDeliveryState,
  encodeDeliveryState,
  stateStartingAt
} from '../../../../../broker/group/share/delivery-state.ts'
import { LetterIndex } from '../../../../../broker/features/queue/dead/letter-index.ts'
import { NO_HISTORY, Turn, Wait } from '../../../../../broker/features/queue/schedule/parked-page.ts'
import { ParkedRecords } from '../../../../../broker/features/queue/schedule/parked-records.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { valueOf } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'

const NOW = { wallMs: 1_700_000_000_000, monotonicMs: 5_000 }

/** `decodes` returns false if the decoder reports an error. */
function fuzz(valid: Uint8Array, decodes: (bytes: Uint8Array) => boolean): void {
  const random = seededRandom(1)
  const outcomes = new Set<boolean>()
  expect(decodes(valid)).to.equal(true)
  for (let run = 0; run < 3_000; run++) {
    const bytes = [...valid]
    for (let edits = 1 + random.below(3); edits > 0; edits--) {
      const inserted = [[], [random.below(256)], Array<number>(1 + random.below(9)).fill(0xff)][random.below(3)]!
      bytes.splice(random.below(bytes.length + 1), [0, 1, 1, Infinity][random.below(4)]!, ...inserted)
    }
    expect(() => outcomes.add(decodes(Uint8Array.from(bytes))), `bytes ${bytes.join()}`).not.to.throw()
  }
  expect([...outcomes]).to.have.members([true, false])
}

describe('corrupt bytes', () => {
  it('never make the decoder of a delivery state throw', () => {
    const lock = { id: 9, durationMs: 30_000, stream: 1, assignment: 2, owner: 'o', memberId: 'm', clientId: 'c' }
    const range = { deliveryCount: 1, notBeforeMs: 0, isDead: false, reason: 'é', worker: 'w', suspicion: 2, lock }
    const unfinished = [3, 5].map((first) => ({ first, last: first, ...range }))
    const pages = [{ kind: 0, unfinished: 2, firstOffset: 1, counts: [1, 1] }]
    const state = { ...stateStartingAt(9), unfinished, isWorkerQueue: true, pages }
    expect(valueOf(decodeDeliveryState(encodeDeliveryState(state, 1)))).to.eql(state)
    for (const format of [0, 1] as const)
      fuzz(encodeDeliveryState(state, format), (bytes) => decodeDeliveryState(bytes).ok)
  })

  it('never make the decoder of parked records throw', () => {
    const parked = new ParkedRecords(noop)
    for (const wait of Object.values(Wait)) {
      const history = { ...NO_HISTORY, failures: wait, reason: 'r' }
      parked.add({ offset: 200 * wait, wait, dueMs: 9_000 * wait, keyHash: 7, history }, Turn.unknown)
    }
    fuzz(parked.encodePage(0, NOW)!, (bytes) => new ParkedRecords(noop).loadPage(0, bytes, NOW) === undefined)
  })

  it('never make the decoder of dead jobs throw', () => {
    // Partition 0 of the topic id "t" has copies of three jobs.
    const page = Uint8Array.of(0, 1, 0x74, 0, 1, 10, 0, 2, 2, 4, 2)
    fuzz(page, (bytes) => new LetterIndex(noop).loadPage(0, bytes) === undefined)
  })
})
