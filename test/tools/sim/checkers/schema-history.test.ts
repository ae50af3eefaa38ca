// Tests the schema registry's checker with a history that violates each invariant, and a similar one that does not.

import { expect } from 'chai'

import type { SchemaVersion } from '../../../../src/client/schema/registry-types.ts'
import { SchemaHistory } from './schema-history.ts'

/** Every response arrives at time 1. These are the times at which a request can have begun. */
const CONCURRENT = 0
const LATER = 2

function version(number: number, id: number, schema: string, more: Partial<SchemaVersion> = {}): SchemaVersion {
  return { subject: 's', version: number, id, schema, type: 'AVRO', references: [], ...more }
}

describe('schema history checker', () => {
  const first = version(1, 1, 'a')
  let history: SchemaHistory

  beforeEach(() => {
    history = new SchemaHistory({
      nowMs: () => 1,
      areCompatible: (_, newer) => newer !== 'incompatible',
      fail: (what) => expect.fail(what)
    })
    history.sawVersion(first, CONCURRENT)
  })

  it('Y1: rejects the reuse of an id, even after a permanent deletion', () => {
    history.deleting(first, true)()
    expect(() => history.sawSchema(1, 'b')).to.throw(/^Y1/)
  })

  it('Y2: allows a second id only after a permanent deletion', () => {
    history.deleting(first, false)()
    expect(() => history.sawSchema(2, 'a')).to.throw(/^Y2/)
    history.deleting(first, true)
    history.sawVersion(version(1, 2, 'a'), LATER)
  })

  it('Y3: rejects a lost, overwritten, renumbered or spontaneously deleted version', () => {
    history.sawListing([], CONCURRENT)
    for (const listing of [
      [],
      [first, version(1, 2, 'b')],
      [first, version(2, 1, 'a')],
      [version(1, 1, 'a', { deleted: true })]
    ])
      expect(() => history.sawListing(listing, LATER)).to.throw(/^Y3/)
  })

  it('Y3: lets a soft-deleted version disappear only if its schema is registered again', () => {
    history.deleting(first, false)()
    expect(() => history.sawListing([], LATER)).to.throw(/^Y3/)
    history.sawListing([version(2, 1, 'a')], LATER)
  })

  it('Y4: rejects "not found" for an acknowledged version', () => {
    history.sawNotFound(first, 'id', CONCURRENT)
    expect(() => history.sawNotFound(first, 'subject', LATER)).to.throw(/^Y4/)
    history.deleting(first, false)
    history.sawNotFound(first, 'subject', LATER)
    expect(() => history.sawNotFound(first, 'id', LATER)).to.throw(/^Y4/)
  })

  it('Y5: rejects a version that returns after an acknowledged deletion', () => {
    const acknowledge = history.deleting(first, false)
    history.sawVersion(first, LATER)
    acknowledge()
    history.sawVersion(first, CONCURRENT)
    expect(() => history.sawVersion(first, LATER)).to.throw(/^Y5/)
    history.deleting(first, true)()
    expect(() => history.sawVersion({ ...first, deleted: true }, LATER)).to.throw(/^Y5/)
  })

  it('Y6: rejects incompatible neighbors, in whichever order they appear', () => {
    history.sawVersion(version(3, 3, 'incompatible'), LATER)
    expect(() => history.sawVersion(version(2, 2, 'b'), LATER)).to.throw(/^Y6/)
  })

  it('Y7: rejects a dangling reference', () => {
    const referrer = version(2, 2, 'b', { references: [{ name: 'a', subject: 's', version: 1 }] })
    history.deleting(first, true)
    history.sawListing([first, referrer], LATER)
    expect(() => history.sawListing([referrer], LATER)).to.throw(/^Y7/)
  })
})
