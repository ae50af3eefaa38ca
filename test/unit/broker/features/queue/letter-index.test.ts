// Tests the index of dead jobs, and its stored pages.

import { expect } from 'chai'

import { LetterIndex } from '../../../../../broker/features/queue/dead/letter-index.ts'

describe('LetterIndex', () => {
  it('keeps the order of its entries through changes and a reload of the changed pages', () => {
    const pages = new Map<number, Uint8Array | undefined>()
    const index: LetterIndex = new LetterIndex((page) => pages.set(page, index.encodePage(page)))
    const entries = Array.from({ length: 1_000 }, (_, at) => ({
      offset: 2 ** 40 + ((at * 7) % 1_000),
      letter: { topicId: at < 600 ? 'old' : 'new', partition: 1, offset: at % 600 },
      hasCopy: at !== 700
    }))
    for (const entry of [...entries, entries[800]!]) index.add(entry)
    expect(index.deleteLettersBefore({ topicId: 'old', partition: 1, offset: 300 })).to.equal(300)
    index.delete(entries[300]!.offset)

    const loaded = new LetterIndex(() => expect.fail('loading changed a page'))
    for (const [page, bytes] of pages) expect(bytes && loaded.loadPage(page, bytes)).to.equal(undefined)
    const expected = [...entries.slice(301, 800), ...entries.slice(801), entries[800]!]
    expect(loaded.oldest(Infinity)).to.deep.equal(expected)
    const offsets = expected.map(({ offset }) => offset).sort((a, b) => a - b)
    expect(loaded.offsetsFrom(offsets[100]!, 50)).to.deep.equal(offsets.slice(100, 150))
    expect([300, 700].map((at) => loaded.get(entries[at]!.offset))).to.deep.equal([undefined, entries[700]])
  })
})
