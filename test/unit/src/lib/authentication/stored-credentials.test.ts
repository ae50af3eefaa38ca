// Tests stored credentials whose parts have an unexpected size. Such a credential must be rejected or be safe to use.

import { expect } from 'chai'

import { alterUsers } from '../../../../../controller/state/user-commands.ts'
import { ErrorCode, valueOf } from '../../../../../src/lib/base/error-code.ts'
import { encodeRecords } from '../../../../../src/lib/metadata/codec.ts'
import { EMPTY_IMAGE } from '../../../../../src/lib/metadata/image.ts'
import { verifyProof } from '../../../../../src/lib/os/scram.ts'

describe('a stored credential', () => {
  for (const part of ['salt', 'storedKey', 'serverKey']) {
    it(`is rejected when its ${part} does not fit in a metadata record`, () => {
      const alter = (bytes: number) =>
        valueOf(
          alterUsers(EMPTY_IMAGE, {
            kind: 'alterUsers',
            users: [
              {
                user: 'alice',
                remove: [],
                set: [
                  {
                    mechanism: 'SCRAM-SHA-256',
                    iterations: 4_096,
                    salt: 'AA==',
                    storedKey: 'AA==',
                    serverKey: 'AA==',
                    [part]: Buffer.alloc(bytes).toString('base64')
                  }
                ]
              }
            ]
          })
        )
      const largest = alter(24_573)
      expect(largest.reply[0]!.fault).to.equal(undefined)
      expect(() => encodeRecords(largest.records)).to.not.throw()
      expect(alter(24_574).reply[0]!.fault?.code).to.equal(ErrorCode.UNACCEPTABLE_CREDENTIAL)
    })
  }

  it('matches no proof when its key has the size of another mechanism', () => {
    expect(verifyProof('SCRAM-SHA-512', Buffer.alloc(32), 'messages', Buffer.alloc(64))).to.equal(false)
  })
})
