// Tests the search for tombstones and markers that the source has purged before they were copied.

import { expect } from 'chai'

import { compareBatches } from '../../../../../broker/features/mirror/fetch/fetched-batches.ts'
import { findPurged, type ReadPage } from '../../../../../broker/features/mirror/fetch/purge-check.ts'
import { baseOffset, lastOffset } from '../../../../../src/lib/records/batch.ts'
import { unreadableBatch } from '../../../../support/unreadable-batch.ts'
import { batch, compacted, IN_TRANSACTION, marker } from './fetcher-fixture.ts'

/** `aborted` is the offset of an aborted batch, and `open` that of the transaction that is open in the copy. */
function check(copy: Uint8Array[], source: Uint8Array[], { aborted = -1, open = -1 } = {}) {
  const reader =
    (batches: Uint8Array[]): ReadPage =>
    (offset) => {
      const bytes = batches.find((one) => lastOffset(one) >= offset)
      return Promise.resolve(
        bytes && { bytes, aborted: baseOffset(bytes) === aborted ? [{ producerId: 7, firstOffset: aborted }] : [] }
      )
    }
  return findPurged({
    startOffset: 0,
    endOffset: lastOffset(copy.at(-1)!) + 1,
    openTransactions: new Map(open < 0 ? [] : [[7, open]]),
    readCopy: reader(copy),
    readSource: reader(source),
    secret: new Uint32Array(4),
    keysMax: 1
  })
}

describe('mirror purge check', () => {
  const pending = batch(0, 'a=1', IN_TRANSACTION)
  const later = batch(9, 'z=1')

  it('accepts records that were replaced or deleted on either side', async () => {
    const copy = [batch(0, 'a=1'), batch(1, 'b=1 c=1'), batch(3, 'a')]
    expect(await check(copy, [batch(7, 'b=2 c')])).to.equal(undefined)
  })

  it('finds a deleted key inside a batch, in a later pass', async () => {
    const copy = [batch(0, 'a=1'), batch(1, 'b=1 c=1')]
    expect(await check(copy, [compacted(copy[1]!, 1), batch(7, 'a=2')])).to.contain('record at offset 2')
  })

  it('continues after an unreadable batch on either side', async () => {
    const first = batch(0, 'k=1')
    const unreadable = unreadableBatch({ baseOffset: 1 })
    expect(await check([first, unreadable], [unreadable, batch(7, 'k=2')])).to.equal(undefined)
    expect(await check([first], [unreadable, batch(7, 'k=2')])).to.equal(undefined)
    expect(await check([first, unreadable], [first, later])).to.equal(undefined)
    expect(await check([first, unreadable], [unreadable, later])).to.contain('record at offset 0')
  })

  it('cannot compare an unreadable batch with what compaction at the source has left of it', () => {
    const left = compacted(batch(0, 'a=1 b=1 c=1'), 2)
    expect(compareBatches(unreadableBatch(), left)).to.equal('unknown')
    expect(compareBatches(unreadableBatch(), unreadableBatch({ timestamp: 9 }))).to.equal('different')
  })

  it('ignores aborted records on both sides', async () => {
    expect(await check([pending, marker(1, 'ABORT')], [later], { aborted: 0 })).to.equal(undefined)
    const source = [batch(5, 'a=2', IN_TRANSACTION), marker(6, 'ABORT')]
    expect(await check([batch(0, 'a=1')], source, { aborted: 5 })).to.contain('record at offset 0')
  })

  it('accepts an open transaction whose outcome is certain', async () => {
    for (const source of [
      [pending, marker(5, 'COMMIT')],
      [marker(5, 'ABORT')],
      [marker(1, 'COMMIT'), batch(5, 'a=2')]
    ]) {
      expect(await check([pending], source, { open: 0 })).to.equal(undefined)
    }
  })

  it('rejects an open transaction without a marker, or with one that may belong to a later transaction', async () => {
    for (const source of [[later], [marker(5, 'COMMIT'), batch(6, 'a=2')]]) {
      expect(await check([pending], source, { open: 0 })).to.contain('transaction that begins at offset 0')
    }
  })
})
