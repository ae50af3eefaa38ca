// Tests that oversized and malformed requests use little coordinator memory and do not affect other members.

import { expect } from 'chai'

import { ErrorCode, valueOf } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import { ClassicTestMember, formGroup } from './classic-test-member.ts'
import { heartbeatOf } from './consumer-test-member.ts'
import { CoordinatorFixture, TestClient } from './coordinator-fixture.ts'

const LONG = 32_767

describe('bad input for a group coordinator', () => {
  let fixture: CoordinatorFixture

  beforeEach(async () => {
    fixture = await new CoordinatorFixture().start()
    fixture.setTopic('t', 4)
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
    expect(fixture.time.pending).to.equal(0)
  })

  it('limits unused pending member ids and does not wait for them', async () => {
    const a = new ClassicTestMember(fixture, 'a')
    const b = new ClassicTestMember(fixture, 'b')
    await formGroup(fixture, [a])
    const before = fixture.time.pending
    for (let index = 0; index < 10_000; index++) {
      const stranger = new ClassicTestMember(fixture, 'x'.repeat(1_000))
      expect((await stranger.send()).fault?.code).to.equal(ErrorCode.MEMBER_ID_REQUIRED)
      expect(stranger.memberId.length).to.be.below(300)
    }
    expect(fixture.time.pending - before).to.equal(1_000)
    expect(a.heartbeat()).to.equal(undefined)
    const joining = b.join()
    await fixture.time.settle()
    const again = a.send()
    await fixture.time.advance(500)
    expect((await again).members.length).to.equal(2)
    expect((await joining).fault).to.equal(undefined)
  })

  for (const method of ['consumerHeartbeat', 'shareHeartbeat'] as const) {
    it(`rejects a subscription that cannot be stored before it is encoded, in ${method}`, async () => {
      fixture.apply([{ kind: 'featureLevel', level: FEATURE_LEVELS.shareGroups }])
      fixture.batchBytesMax = 30_000
      await fixture.failOver()
      const join = (nameLength: number) => {
        const subscribedTopicNames = Array.from({ length: 3_000 }, (_, at) => String(at).padStart(nameLength, '0'))
        const request = heartbeatOf({ memberId: 'm', subscribedTopicNames, rebalanceTimeoutMs: 1, topicPartitions: [] })
        return fixture.time.result(fixture.groups[method](request, new TestClient()))
      }
      const rejected = await join(11)
      expect(!rejected.ok && rejected.fault.message).to.contain('33000 bytes, which exceeds max.message.bytes=30000')
      expect(!rejected.ok && rejected.fault.code).to.equal(ErrorCode.RECORD_LIST_TOO_LARGE)
      expect(valueOf(await join(8)).memberEpoch).to.be.above(0)
    })
  }

  it('rejects offset metadata that is within the character limit but too large for a record', async () => {
    const lenient = await new CoordinatorFixture({ metadataBytesMax: LONG }).start()
    lenient.setTopic('t', 1)
    const committed = await lenient.groups.commit({
      groupId: 'g',
      memberId: '',
      groupInstanceId: null,
      generationIdOrMemberEpoch: -1,
      retentionTimeMs: -1,
      offsets: [{ topic: 't', partition: 0, offset: 1, leaderEpoch: -1, metadata: '€'.repeat(LONG) }]
    })
    lenient.close()
    expect(valueOf(committed)[0]!.fault?.code).to.equal(ErrorCode.OFFSET_METADATA_TOO_LARGE)
  })

  it('quotes the longest group id in an error message that fits in a Kafka response', () => {
    const described = fixture.groups.describe('€'.repeat(LONG / 3))
    expect(described.ok || Buffer.byteLength(described.fault.message)).to.be.within(1, LONG)
  })

  it('limits the total metadata of all members', async () => {
    const protocols = [{ name: 'range', metadata: new Uint8Array(2 ** 20) }]
    const joining = Array.from({ length: 20 }, (_, index) =>
      new ClassicTestMember(fixture, String(index), { protocols, groupInstanceId: String(index) }).join()
    )
    await fixture.time.settle()
    const rejected = (await Promise.all(joining.slice(16))).map(({ fault }) => fault?.code)
    expect(rejected).to.deep.equal(Array(4).fill(ErrorCode.GROUP_MAX_SIZE_REACHED))
    const small = new ClassicTestMember(fixture, 'small')
    expect((await small.send({ groupId: 'other' })).fault?.code).to.equal(ErrorCode.MEMBER_ID_REQUIRED)
  })

  it('stores members with the longest names that a request allows', async () => {
    const text = 'é'.repeat(LONG / 2)
    const member = new ClassicTestMember(fixture, 'a', { groupInstanceId: text, protocolType: text })
    member.client = new TestClient(text)
    await formGroup(fixture, [member])
    await fixture.failOver()
    expect(member.heartbeat()).to.equal(undefined)
  })

  it('accepts a member id whose client id was truncated inside a character', async () => {
    const member = new ClassicTestMember(fixture, `${'x'.repeat(254)}🙂`)
    await member.send()
    member.memberId = Buffer.from(member.memberId).toString()
    expect((await fixture.time.result(member.send())).fault).to.equal(undefined)
  })

  it('rejects group ids that are too long for a record', async () => {
    for (const groupId of ['g'.repeat(40_000), 'é'.repeat(LONG / 2 + 1)]) {
      const member = new ClassicTestMember(fixture, 'a')
      expect((await member.send({ groupId })).fault?.code).to.equal(ErrorCode.INVALID_GROUP_ID)
      const committed = await fixture.groups.commit({
        groupId,
        memberId: '',
        groupInstanceId: null,
        generationIdOrMemberEpoch: -1,
        retentionTimeMs: -1,
        offsets: []
      })
      expect(committed).to.have.nested.property('fault.code', ErrorCode.INVALID_GROUP_ID)
    }
  })

  it('forwards malformed assignments and describes them as empty', async () => {
    const member = new ClassicTestMember(fixture, 'a')
    await fixture.time.result(member.join())
    const assignment = Buffer.from('0001ffffff7f', 'hex')
    const synced = await fixture.groups.sync(
      {
        groupId: 'g',
        memberId: member.memberId,
        generationId: member.generationId,
        groupInstanceId: null,
        protocolType: null,
        protocolName: null,
        assignments: [
          { memberId: member.memberId, assignment },
          { memberId: 'nobody', assignment }
        ]
      },
      member.client
    )
    expect(synced).to.have.nested.property('value.assignment', assignment)
    const described = fixture.groups.describe('g')
    expect(described).to.have.nested.property('value.members[0].assignment').that.deep.equals([])
  })

  it('discards a group whose first member was rejected', async () => {
    for (let index = 0; index < 100; index++) {
      const stranger = new ClassicTestMember(fixture, 'a')
      await stranger.send({ groupId: `g${index}`, protocols: [] })
      await fixture.groups.commit({
        groupId: `c${index}`,
        memberId: '',
        groupInstanceId: null,
        generationIdOrMemberEpoch: -1,
        retentionTimeMs: -1,
        offsets: [{ topic: 'missing', partition: 0, offset: 1, leaderEpoch: -1, metadata: '' }]
      })
    }
    await fixture.time.advance(600_000)
    expect(fixture.groups.list()).to.deep.equal({ ok: true, value: [] })
  })
})
