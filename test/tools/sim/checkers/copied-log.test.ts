// Tests the checker of mirrored partitions with valid and invalid histories.

import { expect } from 'chai'

import { CommittedLog } from './committed-log.ts'
import { CopiedLog } from './copied-log.ts'

/** Each word is one offset: `k=v`, a tombstone `k=`, a transactional `k=v*`, a marker, or `_` for a gap. */
function logOf(text: string, mayBeCompacted: boolean): CommittedLog {
  const log = new CommittedLog({ topic: 't', topicId: 'id', partition: 0, mayBeCompacted })
  for (const word of text.split(' ')) {
    const [key, value] = word.split('=') as [string, string]
    if (word === '_') log.endOffset++
    else if (word === 'COMMIT' || word === 'ABORT') log.appendMarker(7, word)
    else log.append({ id: word, key, value: value || null }, word.endsWith('*') ? 7 : undefined)
  }
  return log
}

function compare(original: string, copied: string, { compacted = false, from = 0, local = 0, sourceStart = 0 } = {}) {
  const source = logOf(original, compacted)
  const copy = logOf(copied, compacted)
  source.startOffset = sourceStart
  copy.copiedEnd = copy.endOffset - local
  const broken: string[] = []
  const pair = new CopiedLog(source, copy, (what) => broken.push(what.slice(0, 2)))
  pair.startAt(from)
  pair.check()
  return { pair, broken: [...new Set(broken)].join() }
}

describe('CopiedLog', () => {
  const compacted = true
  const histories: readonly (readonly [string, string, ...Parameters<typeof compare>])[] = [
    ['a prefix', '', 'a=1 b=1* COMMIT', 'a=1 b=1*'],
    ['a different record', 'X1', 'a=1', 'a=2'],
    ['a copy beyond the end of the source', 'X1', 'a=1', 'a=1 _'],
    ['local records after a promotion', '', 'a=1 b=1', 'a=1 c=1', { local: 1 }],
    ['a compaction gap', '', 'a=1 a=2', '_ a=2', { compacted }],
    ['a gap without compaction', 'X2', 'a=1 a=2', '_ a=2'],
    ['a missing last value', 'X2', 'a=1 b=1', '_ b=1', { compacted }],
    ['a trimmed start', '', 'a=1 b=1', '_ b=1', { from: 1, sourceStart: 1 }],
    ['a gap that nobody accepted', 'X2', 'a=1 b=1', '_ b=1', { sourceStart: 1 }],
    ['a start after that of the source', 'X2', 'a=1 b=1', '_ b=1', { from: 1 }],
    ['a different outcome', 'X3', 'a=1* COMMIT', 'a=1* ABORT'],
    ['an abort by a promotion', '', 'a=1* COMMIT', 'a=1* ABORT', { local: 1 }],
    ['a commit by a local producer', 'X3', 'a=1* COMMIT', 'a=1* COMMIT', { local: 1 }]
  ]
  for (const [what, broken, ...history] of histories) {
    it(`${broken === '' ? 'accepts' : 'reports'} ${what}`, () => {
      expect(compare(...history).broken).to.equal(broken)
    })
  }

  it('finds lag, a missed tombstone and a missed marker', () => {
    const difference = (original: string, copied: string) =>
      compare(original, copied, { compacted }).pair.findDifference()
    expect(difference('a=1 a= b=1', '_ _ b=1')).to.equal(undefined)
    expect(difference('a=1 a= b=1', 'a=1')).to.match(/up to 1 of 3/)
    expect(difference('a=1 a= b=1', 'a=1 _ b=1')).to.match(/was deleted at 1/)
    expect(difference('a=1* ABORT b=1', 'a=1* _ b=1')).to.match(/open transaction/)
  })

  it('justifies a stop only by its cause', () => {
    const causes = (...history: Parameters<typeof compare>) =>
      ['gap', 'purged', 'truncated', 'recreated'].filter((code) => compare(...history).pair.justifiesStop(code)).join()
    expect(causes('a=1 a=2 b=', 'a=1', { compacted, sourceStart: 1 })).to.equal('')
    expect(causes('a=1 a= b=1', 'a=1', { sourceStart: 2 })).to.equal('gap')
    expect(causes('a=1 a=', 'a=1', { compacted })).to.equal('purged')
    expect(causes('a=1* ABORT', 'a=1*', { compacted })).to.equal('purged')
  })
})
