// Tests which groups give way when the broker is full, and that expiry does not depend on the coordinator's uptime.

import { expect } from 'chai'

import { errorName, valueOf } from '../../../../src/lib/base/error-code.ts'
import { ClassicTestMember } from './classic-test-member.ts'
import { TestMember } from './consumer-test-member.ts'
import { CoordinatorFixture, SETTINGS } from './coordinator-fixture.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const FULL = 'GROUP_MAX_SIZE_REACHED'

describe('abandoned groups', () => {
  let fixture: CoordinatorFixture
  beforeEach(async () => {
    fixture = await new CoordinatorFixture({ consumerSessionTimeoutMs: HOUR_MS }).start()
    fixture.apply([{ kind: 'featureLevel', level: 5 }])
    fixture.setTopic('t', 100)
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
  })

  const commit = async (groupId: string, { partitions = 1, metadata = '' } = {}) => {
    const committed = await fixture.groups.commit({
      groupId,
      memberId: '',
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: -1,
      offsets: Array.from({ length: partitions }, (_, partition) => ({
        topic: 't',
        partition,
        offset: 7,
        leaderEpoch: -1,
        metadata
      }))
    })
    return committed.ok ? 'ok' : errorName(committed.fault.code)
  }
  const groupIds = () => valueOf(fixture.groups.list()).map(({ groupId }) => groupId)
  /** Uses 80% of the limit, and leaves room for two more groups. */
  const crowd = async () => {
    fixture.groupsMax = 10
    for (let index = 0; index < 8; index++) await commit(`old-${index}`)
  }

  it('give way if they have no offsets, however old the others are', async () => {
    fixture.groupsMax = 2
    await commit('weekend')
    const member = new TestMember(fixture, 'a')
    await member.join()
    await member.leave()
    await fixture.time.advance(MINUTE_MS)
    expect(await commit('new')).to.equal('ok')
    await fixture.failOver()
    expect(groupIds()).to.have.members(['weekend', 'new'])
  })

  it('of a flood replace each other, and never a group from before it, also after failovers', async () => {
    await crowd()
    for (let index = 0; index < 20; index++) {
      expect(await commit(`flood-${index}`)).to.equal('ok')
      await fixture.failOver()
      await fixture.time.advance(MINUTE_MS)
    }
    expect(groupIds().filter((id) => !id.startsWith('old-'))).to.have.members(['flood-18', 'flood-19'])
    expect(groupIds()).to.have.length(10)
  })

  it('are logged with their offsets when they are evicted', async () => {
    await crowd()
    for (const id of ['a', 'b']) await commit(id)
    await fixture.time.advance(MINUTE_MS)
    await commit('c')
    expect(JSON.stringify(fixture.logger.lines)).to.include('"group":"a","offsets":"t:0=7"')
  })

  it('do not give way within a minute of their last use', async () => {
    await crowd()
    for (const id of ['a', 'b']) await commit(id)
    await fixture.time.advance(MINUTE_MS - 1)
    expect(await commit('c')).to.equal(FULL)
  })

  it('stay if they were used for ten minutes, by commits or by a member', async () => {
    await crowd()
    await commit('nightly')
    await commit('g')
    const member = new TestMember(fixture, 'a')
    await member.join()
    await fixture.time.advance(5 * MINUTE_MS)
    expect(await commit('c'), 'g has a member, but nightly is idle').to.equal('ok')
    expect(groupIds()).to.include('g')
    await fixture.time.advance(10 * MINUTE_MS)
    await commit('c', { partitions: 2 })
    await member.leave()
    await fixture.failOver()
    await fixture.time.advance(HOUR_MS)
    expect(await commit('d')).to.equal(FULL)
  })

  it('stay while a transaction has a pending offset', async () => {
    fixture.groupsMax = 1
    fixture.admission = { mustWait: () => false } as never
    const offsets = [{ topic: 't', partition: 0, offset: 7, leaderEpoch: -1, metadata: '' }]
    await fixture.groups.commit(
      {
        groupId: 'g',
        memberId: '',
        groupInstanceId: null,
        generationIdOrMemberEpoch: -1,
        retentionTimeMs: -1,
        offsets
      },
      undefined,
      { transactionalId: 'x', producerId: 1, producerEpoch: 0, verifyOnly: true }
    )
    await fixture.time.advance(2 * MINUTE_MS)
    expect(await commit('new')).to.equal(FULL)
  })

  it('stay until the cluster has agreed on the time', async () => {
    await crowd()
    for (const id of ['a', 'b']) await commit(id)
    Object.assign(fixture.time, { agreedMs: () => undefined })
    await fixture.time.advance(MINUTE_MS)
    expect(await commit('c')).to.equal(FULL)
  })

  it('stay if their tombstones cannot be written', async () => {
    await crowd()
    for (const id of ['a', 'b']) await commit(id)
    await fixture.time.advance(MINUTE_MS)
    fixture.rejectsWrites = true
    await commit('c')
    expect(groupIds()).to.include.members(['a', 'b'])
  })

  it('are limited by their memory, while a stored group still commits and gains members', async () => {
    fixture.bytesMax = 1_000_000
    await commit('g')
    let count = 0
    while (count < 1_000 && (await commit(`flood-${count}`, { partitions: 100 })) === 'ok') count++
    expect(count).to.be.within(50, 90)
    expect(await commit('g', { partitions: 100 })).to.equal('ok')
    expect((await new TestMember(fixture, 'a').join()).ok).to.equal(true)
    await fixture.failOver()
    expect(await commit('new')).to.equal(FULL)
    for (const id of groupIds().slice(-5)) await fixture.groups.delete(id)
    expect(await commit('new')).to.equal('ok')
  })

  it('cannot outgrow the memory through offset metadata, but can always move their offsets', async () => {
    fixture.bytesMax = 1_000_000
    const ids = Array.from({ length: 20 }, (_, index) => `g${index}`)
    for (const id of ids) await commit(id, { partitions: 100 })
    const outcomes: string[] = []
    for (const id of ids) outcomes.push(await commit(id, { partitions: 100, metadata: 'm'.repeat(4_000) }))
    expect(outcomes.filter((one) => one === 'ok').length).to.be.within(2, 6)
    expect(await commit('g19', { partitions: 100 })).to.equal('ok')
  })

  for (const protocol of ['classic', 'consumer']) {
    it(`cannot outgrow the memory through ${protocol} members`, async () => {
      fixture.bytesMax = 1_000_000
      const protocols = [{ name: 'range', metadata: new Uint8Array(30_000) }]
      for (let index = 0; index < 100; index++) {
        if (protocol === 'classic') void new ClassicTestMember(fixture, 'a', { protocols }).join()
        else await new TestMember(fixture, `m${index}`, { rackId: 'r'.repeat(30_000) }).join()
        await new Promise(setImmediate)
      }
      expect(valueOf(fixture.groups.describe('g')).members.length).to.be.within(15, 35)
    })
  }

  it('expire although the coordinator restarts more often than the retention', async () => {
    await commit('g')
    const member = new TestMember(fixture, 'a')
    await member.join()
    await fixture.time.advance(HOUR_MS / 2)
    await member.leave()
    for (let hour = 1; hour <= SETTINGS.offsetsRetentionMs / HOUR_MS + 1; hour++) {
      expect(groupIds()).to.deep.equal(['g'])
      await fixture.failOver()
      await fixture.time.advance(HOUR_MS - 1)
    }
    expect(groupIds()).to.deep.equal([])
  })
})
