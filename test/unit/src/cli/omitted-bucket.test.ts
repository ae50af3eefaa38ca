// Tests the warning for a local cluster that restarts without its bucket.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { warnIfBucketOmitted } from '../../../../src/cli/local/omitted-bucket.ts'
import { scratch } from '../../../support/scratch.ts'

describe('warnIfBucketOmitted', () => {
  const dir = scratch('omitted-bucket')

  it('warns only if the previous run had a bucket and this one has none', () => {
    const file = join(dir(), 'config.json')
    const notes: string[] = []
    const onNote = (text: string) => void notes.push(text)
    warnIfBucketOmitted(file, { onNote })
    writeFileSync(file, '{}')
    warnIfBucketOmitted(file, { onNote })
    writeFileSync(file, '{"remote.storage.url":"file:///b"}')
    warnIfBucketOmitted(file, { onNote, bucket: { url: 'file:///b' } })
    expect(notes).to.deep.equal([])
    warnIfBucketOmitted(file, { onNote })
    expect(notes.join()).to.include('--bucket file:///b')
  })
})
