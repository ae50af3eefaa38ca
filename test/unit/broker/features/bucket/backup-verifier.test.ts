// Tests the limits on the requests and the memory of verification.

import { expect } from 'chai'

import { intervalsPerPass } from '../../../../../broker/features/bucket/backup/verifier.ts'
import { TransferSlots } from '../../../../../broker/features/bucket/tier/transfer-slots.ts'
import { ObjectChecks } from '../../../../../src/lib/archive/object-checks.ts'

describe('the cost of verification', () => {
  it('lists the same number of rounds per interval however many are kept', () => {
    const round = (sequence: number) => ({ sequence, key: '', timeMs: 0 })
    const listed = (kept: number) =>
      kept / intervalsPerPass({ archiveId: 'a', floor: round(7), latest: round(7 + kept), newest: undefined })
    expect([60, 480, 1_440, 43_200].map(listed)).to.deep.equal([1, 8, 8, 8])
  })

  it('runs only the downloads that fit into its memory', async () => {
    let running = 0
    let peak = 0
    const checks = new ObjectChecks({
      depth: 'content',
      downloads: new TransferSlots(400),
      pace: () => Promise.resolve(),
      bucketOf: () => ({
        listSizes: () => expect.fail('unexpected listing'),
        get: async (_key, decode) => {
          peak = Math.max(peak, ++running)
          await Promise.resolve()
          running--
          return decode(new Uint8Array())
        }
      })
    })
    await Promise.all(Array.from({ length: 5 }, () => checks.get('a/b', String, { position: 0, length: 100 })))
    expect(peak).to.equal(2)
  })
})
