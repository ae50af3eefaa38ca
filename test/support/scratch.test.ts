// Tests when scratch directories are removed.

import { existsSync } from 'node:fs'

import { expect } from 'chai'

import { scratch } from './scratch.ts'

describe('a scratch directory', () => {
  let path = ''
  after('is removed after its suite', () => {
    expect(existsSync(path)).to.equal(false)
  })

  describe('in a suite with its own cleanup', () => {
    const newDir = scratch('scratch')
    after('still exists during the cleanup', () => {
      expect(existsSync(path)).to.equal(true)
    })

    it('is created on demand', () => {
      path = newDir()
      expect(existsSync(path)).to.equal(true)
    })
  })
})
