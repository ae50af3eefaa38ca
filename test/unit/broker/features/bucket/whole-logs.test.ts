// Tests which logs may be backed up as segments.

import { expect } from 'chai'

import { isWhole } from '../../../../../broker/features/bucket/backup-segments.ts'
import { createLogFixture } from '../../log/log-fixture.ts'

const COMPACTION = { minDirtyRatio: 0.5, minLagMs: 0, maxLagMs: Infinity, deleteRetentionMs: 1 }

describe('a log that this replica has never compacted', () => {
  it('is whole only if compaction is disabled', async () => {
    for (const compaction of [undefined, COMPACTION]) {
      const log = await (await createLogFixture()).open({}, { compaction })
      expect(isWhole(log)).to.equal(compaction === undefined)
      await log.abandon()
    }
  })
})
