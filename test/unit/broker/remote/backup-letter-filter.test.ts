// Tests which records of the internal topic of dead jobs are backed up.

import { expect } from 'chai'

import { LetterFilter } from '../../../../broker/remote/backup/letter-filter.ts'
import { batchOf, NO_CONTENT, toLetter, toPart } from '../../../../broker/share/dead/letter-format.ts'
import { readLetterSource } from '../../../../broker/share/dead/letter-topics.ts'
import { recompressInline } from '../../../../broker/wiring/compression-thread.ts'
import { concat } from '../../../../src/base/bytes.ts'
import { EMPTY_IMAGE } from '../../../../src/metadata/image.ts'
import { baseOffset, recordCount } from '../../../../src/records/batch.ts'
import { batchesIn } from '../../../../src/records/record.ts'

describe('the backup of dead jobs', () => {
  it('empties the compressed letters and the parts of a purged topic, and keeps the chunks of an index', async () => {
    const value = Buffer.from('secret')
    const letter = toLetter({ ...NO_CONTENT, value }, { 'topic.id': 'id', content: 'copied' })
    const batches = [
      await recompressInline(batchOf([letter], 1, 0), 'gzip'),
      batchOf([toPart('id', value)], 1, 1),
      batchOf([{ ...NO_CONTENT, key: Buffer.from('id,0,1,q'), value: Buffer.from('[]') }], 1, 2)
    ]
    const filter = new LetterFilter((batch) => readLetterSource(recompressInline, batch), [EMPTY_IMAGE], undefined)
    const bytes = await filter.apply(concat(batches))
    const counts = Array.from(batchesIn(bytes), (at) => `${baseOffset(bytes, at)}:${recordCount(bytes, at)}`)
    expect(counts).to.deep.equal(['0:0', '1:0', '2:1'])
  })
})
