// Tests which Kafka offset commits reach the audit log during a flood of new groups.

import { expect } from 'chai'

import type { ConnectionContext } from '../../../../broker/listener/kafka/dispatch.ts'
import { OffsetResets } from '../../../../broker/listener/kafka/offset-resets.ts'
import { AuditLog } from '../../../../src/lib/access/audit.ts'
import { OPEN_ACCESS } from '../../../../src/lib/access/authorizer.ts'
import { userPrincipal } from '../../../../src/lib/base/principal.ts'
import { FakeLogger } from '../../../support/fake-ports.ts'
import { CoordinatorFixture } from './coordinator-fixture.ts'

describe('the audit log of commits without a member', () => {
  let fixture: CoordinatorFixture
  let logger: FakeLogger
  beforeEach(async () => {
    logger = new FakeLogger()
    fixture = new CoordinatorFixture({}, { ...OPEN_ACCESS, audit: (...entry) => audit.record(...entry) })
    const audit = new AuditLog({ clock: fixture.time, logger })
    await fixture.start()
    fixture.setTopic('t', 150)
  })
  afterEach(() => fixture.close())

  /** Each commit uses a new connection. */
  const commit = (groupId: string, offset: number, length = 1) =>
    new OffsetResets(fixture.groups).commit({ principal: userPrincipal('alice', '10.0.0.1') } as ConnectionContext, {
      groupId,
      memberId: '',
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: -1,
      offsets: Array.from({ length }, (_, partition) => ({
        topic: 't',
        partition,
        offset,
        leaderEpoch: -1,
        metadata: ''
      }))
    })
  const linesOf = (group: string) => logger.lines.filter(({ fields }) => fields?.['resource'] === `GROUP:${group}`)

  it('is limited for new groups, and still has every reset of an existing one', async () => {
    await commit('old', 5)
    for (let index = 0; index < 500; index++) await commit(`flood-${index}`, 1)
    expect(logger.lines).to.have.length(100)
    for (const offset of [9, 2]) await commit('old', offset)
    expect(linesOf('old')).to.have.length(3)
    await fixture.time.advance(10_000)
    await commit('later', 1)
    expect(linesOf('later')[0]!.fields).to.include({ unlogged: 401 })
  })

  it('has every partition of a new group', async () => {
    await commit('wide', 1, 150)
    expect(linesOf('wide')).to.have.length(150)
  })
})
