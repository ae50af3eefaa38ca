// Tests the scripts that the servers run.

import { expect } from 'chai'
import { isAscii } from 'node:buffer'
import { readFileSync } from 'node:fs'

import { repoPath } from './support/paths.ts'

describe('the server bundles', () => {
  it('contain only ASCII, which takes half the memory', () => {
    for (const kind of ['broker', 'controller']) {
      expect(isAscii(readFileSync(repoPath(`dist/bundle/${kind}.js`))), kind).to.equal(true)
    }
  })
})
