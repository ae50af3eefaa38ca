// Tests the conversion between directories and the `file:` URLs of buckets.

import { expect } from 'chai'
import * as fc from 'fast-check'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'

import { parseBucketUrl } from '../../../../../src/cli/parse-bucket.ts'
import { bucketUrlFault } from '../../../../../src/lib/base/bucket-url.ts'
import { directoryOfUrl, urlOfDirectory } from '../../../../../src/lib/os/file-url.ts'
import { DirectoryStore } from '../../../../../src/lib/os/object-store/directory-store.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('the URL of a directory', () => {
  const newDir = scratch('file-url')

  for (const name of ['a b', 'a#b', 'a?b', '100%', 'a%20b', 'a\\b', 'end ', 'a\tb', 'Zürich 日本']) {
    it(`leads --bucket to ${JSON.stringify(name)}`, () => {
      const dir = newDir()
      new DirectoryStore(parseBucketUrl(join(dir, name))).put({ key: 'a/b', bytes: new Uint8Array(1) })
      expect(readdirSync(dir)).to.deep.equal([name])
      expect(readdirSync(join(dir, name, 'a'))).to.deep.equal(['b'])
    })
  }

  it('is the one that earlier releases have stored, if that worked', () => {
    expect(parseBucketUrl('/my backups/Zürich [1]')).to.equal('file:///my backups/Zürich [1]')
  })

  it('is valid and reversible for any name', () => {
    const name = fc.string({ unit: fc.constantFrom(...'aC.|:%2eF#?\\ \n\u0085é'.split('')), minLength: 1 })
    const names = fc.array(
      name.filter((one) => !/^\.\.?$/.test(one)),
      { minLength: 1, maxLength: 3 }
    )
    fc.assert(
      fc.property(names, (parts) => {
        const url = urlOfDirectory(`/${parts.join('/')}`, false)
        expect([bucketUrlFault(url), directoryOfUrl(url, false)]).to.deep.equal([undefined, `/${parts.join('/')}`])
      })
    )
  })

  it('has a drive or a share on Windows', () => {
    for (const [dir, url] of [
      ['C:\\my backups\\#1', 'file:///C:/my backups/%231'],
      ['D:\\', 'file:///D:'],
      ['\\\\server\\share\\100%', 'file:////server/share/100%25']
    ] as const) {
      expect([urlOfDirectory(dir, true), bucketUrlFault(url)]).to.deep.equal([url, undefined])
      expect(directoryOfUrl(url, true)).to.equal(dir)
    }
    expect(urlOfDirectory('\\\\?\\C:\\a', true)).to.equal('file:///C:/a')
    expect(urlOfDirectory('\\\\?\\UNC\\server\\share\\a', true)).to.equal('file:////server/share/a')
    expect(directoryOfUrl('file:///C:\\a\\b', true)).to.equal('C:\\a\\b')
    expect(() => directoryOfUrl('file:///tmp/a', true)).to.throw('expected file:///C:/directory')
  })

  it('may have a percent sign that starts no escape', () => {
    expect(directoryOfUrl('file:///100%/a%20b', false)).to.equal('/100%/a b')
  })
})
