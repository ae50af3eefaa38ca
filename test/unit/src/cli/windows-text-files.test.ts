// Tests that the command line reads small files as Notepad and PowerShell save them.

import { expect } from 'chai'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { readPassword } from '../../../../src/cli/secure/password-file.ts'
import { readClientFile } from '../../../../src/lib/os/client-file.ts'
import { readContexts } from '../../../../src/lib/os/contexts.ts'
import { scratch } from '../../../support/scratch.ts'

const CLIENT = { bootstrap: ['127.0.0.1:7201'], user: 'zoë', password: 'secret' }

describe('files from Windows', () => {
  const dir = scratch('windows-text')

  it('keeps the byte-order mark of a password file, with which release 0.5 has set the password', () => {
    const file = join(dir(), 'password')
    writeFileSync(file, '\uFEFFsécret\r\n')
    expect(readPassword(file)).to.equal('\uFEFFsécret')
  })

  for (const encoding of ['utf8', 'utf16le'] as const) {
    const save = (text: string) => {
      const file = join(dir(), 'file')
      writeFileSync(file, `\uFEFF${text}\n`.replaceAll('\n', '\r\n'), encoding)
      return file
    }

    it(`reads a client file in ${encoding} with a byte-order mark and CRLF`, () => {
      expect(readClientFile(save(JSON.stringify(CLIENT, undefined, 2)))).to.deep.equal(CLIENT)
    })

    it(`reads contexts in ${encoding} with a byte-order mark and CRLF`, () => {
      const contexts = { current: 'local', contexts: { local: CLIENT } }
      expect(readContexts(save(JSON.stringify(contexts, undefined, 2)))).to.deep.equal(contexts)
    })
  }
})
