// Tests the files of a directory bucket on file systems with and without direct I/O.

import { expect } from 'chai'
import { randomBytes } from 'node:crypto'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'

import { noop } from '../../../../../src/lib/base/async.ts'
import { writeDurably } from '../../../../../src/lib/os/object-store/write-file.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('the file of a large object', () => {
  const newDir = scratch('object')
  const { ftruncateSync, openSync } = fs
  const replace = (functions: object) => {
    Object.assign(fs, functions)
    syncBuiltinESMExports()
  }
  const fail = (code: string) => {
    throw Object.assign(new Error(code), { code, errno: -1, syscall: 'open' })
  }
  afterEach(() => replace({ ftruncateSync, openSync }))

  for (const [where, functions] of Object.entries({
    'on this file system': {},
    'without direct I/O': {
      openSync: (path: string, flags: number) =>
        flags & fs.constants.O_DIRECT ? fail('EINVAL') : openSync(path, flags)
    },
    'where files cannot be shortened': { ftruncateSync: () => fail('EPERM') }
  })) {
    it(`has exactly its content ${where}`, () => {
      const path = join(newDir(), 'object')
      const content = randomBytes(5_000_001)
      replace(functions)
      writeDurably(path, content, noop)
      expect(content.equals(fs.readFileSync(path))).to.equal(true)
    })
  }
})
