// Tests listing the groups of a broker during a failover.

import { expect } from 'chai'

import { errorName, valueOf } from '../../../../src/lib/base/error-code.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'

describe('the list of groups', () => {
  it('fails instead of being incomplete while a newly elected coordinator opens its log', async () => {
    const previous = await new CoordinatorFixture().start()
    previous.setTopic('t', 1)
    await previous.groups.commit({
      groupId: 'g',
      memberId: '',
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: -1,
      offsets: [{ topic: 't', partition: 0, offset: 1, leaderEpoch: -1, metadata: '' }]
    })
    previous.close()

    const elected = new CoordinatorFixture()
    elected.setTopic('t', 1)
    elected.batches.push(...previous.batches)
    const early = elected.groups.list()
    expect(early.ok ? early.value : errorName(early.fault.code)).to.equal('COORDINATOR_LOAD_IN_PROGRESS')
    await elected.start()
    expect(valueOf(elected.groups.list()).map(({ groupId }) => groupId)).to.deep.equal(['g'])
    elected.close()
  })
})
