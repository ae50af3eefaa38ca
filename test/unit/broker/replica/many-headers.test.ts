// Tests the limit on the headers of a structured record.

import { expect } from 'chai'

import { batchFromManyRecords } from '../../../../broker/replica/produce/record-conversion.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { indexRecords } from '../../../support/wire-messages.ts'

describe('a structured record', () => {
  it('has at most 100,000 headers', async () => {
    const convert = (length: number) => {
      const records = [{ headers: Array.from({ length }, () => ({ key: '' })), timestamp: 1, offset: 0 }]
      return batchFromManyRecords(
        { records: indexRecords(records), compression: '', nowMs: 1 },
        () => expect.fail('nothing is compressed'),
        () => undefined
      )
    }
    expect(await convert(100_000)).to.be.instanceOf(Uint8Array)
    expect(await convert(100_001)).to.include({ code: ErrorCode.MESSAGE_TOO_LARGE })
  })
})
