// The checker of compacted topics, with one history for each broken rule.

import { expect } from 'chai'

import { KeyedHistory } from './keyed-history.ts'

/** Writes `a1 a- b1`, one record each from offset 0 on, and reads what is given: offsets by slot. */
function complaints(writes: string, found: Readonly<Record<string, number>>, end: number, seesDeletions = true) {
  const said: string[] = []
  const history = new KeyedHistory((what) => {
    said.push(what)
  })
  for (const [offset, text] of writes.split(' ').entries()) {
    const written = history.write(text.charCodeAt(0) - 97, text[1] === '-')
    if (text[1] === '?') history.retire(written)
    else if (text[1] !== '…') history.acknowledged(written, offset)
  }
  history.check({ found: new Map(Object.entries(found)), end }, seesDeletions)
  return said
}

describe('keyed history', () => {
  it('accepts the last record of each key', () => {
    expect(complaints('a1 b1 a2', { 'k0.0': 2, 'k1.0': 1 }, 3)).to.deep.equal([])
    expect(complaints('a1 b1 a-', { 'k0.0': 2, 'k1.0': 1 }, 3)).to.deep.equal([])
  })

  it('reports a value that is missing, or an older one in its place', () => {
    expect(complaints('a1 b1', { 'k0.0': 0 }, 2)).to.deep.equal([
      'a reader up to 2 found nothing of key k1.0, and not the value at 1'
    ])
    expect(complaints('a1 a2', { 'k0.0': 0 }, 2)).to.deep.equal([
      'a reader up to 2 found the record at 0 as the last one of key k0.0, and not the value at 1'
    ])
  })

  it('lets deletions go, but not before a reader of the old value has seen them', () => {
    expect(complaints('a1 a- b1', { 'k1.0': 2 }, 3)).to.deep.equal([])
    expect(complaints('a1 a- b1', { 'k0.0': 0, 'k1.0': 2 }, 3, false), 'a slow reader').to.deep.equal([])
    expect(complaints('a1 a- b1', { 'k0.0': 0, 'k1.0': 2 }, 3)).to.deep.equal([
      'a reader up to 3 found the record at 0 as the last one of key k0.0, and not the deletion at 1'
    ])
  })

  it('does not judge a key with a later write that may be in the log', () => {
    expect(complaints('a1 b1 a…', { 'k1.0': 1 }, 2), 'under way').to.deep.equal([])
    expect(complaints('a1 b1 a2', { 'k1.0': 1 }, 2), 'behind the reader').to.deep.equal([])
    expect(complaints('a1 a? a1', { 'k0.1': 2 }, 3), 'failed: the next write has another key').to.deep.equal([])
  })
})
