// Tests which empty batches a Kafka consumer receives.

import { expect } from 'chai'

import { withoutEmptyBatches } from '../../../../broker/replica/fetch/empty-batches.ts'
import { baseOffset } from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { paddingBatch } from '../../../../src/lib/records/padding.ts'
import { split } from '../log/log-fixture.ts'

/** In `parts`, `r` is a batch with a record and `e` an empty one. Returns the offsets of the remaining batches. */
function remaining(...parts: readonly string[]): number[] {
  let offset = 0
  const batchOf = (kind: string) =>
    kind === 'e'
      ? paddingBatch(offset, ++offset, 0)
      : buildBatch([{ key: null, value: null, headers: [], timestamp: 1 }], { baseOffset: offset++ })
  const kept = withoutEmptyBatches(parts.map((part) => Buffer.concat(Array.from(part, batchOf))))
  return split(Buffer.concat(kept)).map((batch) => baseOffset(batch))
}

describe('the empty batches of a fetch response', () => {
  it('are left out before a later batch, also across reads', () => {
    expect(remaining('eeree', 'ee', 'err')).to.deep.equal([2, 8, 9])
  })

  it('are reduced to the last one at the end', () => {
    expect(remaining('ree', 'ee')).to.deep.equal([0, 4])
    expect(remaining('eee')).to.deep.equal([2])
  })
})
