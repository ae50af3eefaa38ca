// Tests the online migration of groups from the classic protocol to the consumer protocol and back.

import { expect } from 'chai'

import { ErrorCode, type Result } from '../../../../src/lib/base/error-code.ts'
import {
  readConsumerAssignment,
  writeConsumerAssignment,
  writeConsumerSubscription
} from '../../../../src/lib/kafka/consumer-protocol.ts'
import type { ClassicJoinResponse, ClassicJoinRequest, MemberIdentity } from '../../../../broker/group/requests.ts'
import { CoordinatorFixture, TestClient } from './coordinator-fixture.ts'
import { settleMembers, TestMember } from './consumer-test-member.ts'

const PARTITIONS = 6

/** A classic protocol client with the cooperative assignor. As the leader, it assigns all partitions to itself. */
class ClassicMember {
  readonly #fixture: CoordinatorFixture
  readonly #client: TestClient
  readonly #instanceId: string | null
  id = ''
  generation = -1
  owned: readonly number[] = []
  /** The error codes of this member's rejected requests. */
  readonly refusals: number[] = []

  constructor(fixture: CoordinatorFixture, name: string, instanceId: string | null = null) {
    this.#fixture = fixture
    this.#client = new TestClient(name)
    this.#instanceId = instanceId
  }

  get identity(): MemberIdentity {
    return { groupId: 'g', memberId: this.id, generationId: this.generation, groupInstanceId: this.#instanceId }
  }

  async join(more: Partial<ClassicJoinRequest> = {}): Promise<ClassicJoinResponse> {
    const ownedPartitions = this.owned.length === 0 ? [] : [{ topic: 't', partitions: this.owned }]
    const metadata = writeConsumerSubscription({
      topics: ['t'],
      userData: null,
      ownedPartitions,
      generationId: this.generation,
      rackId: null
    })
    const response = await this.#fixture.time.result(
      this.#fixture.groups.join(
        {
          ...this.identity,
          sessionTimeoutMs: 30_000,
          rebalanceTimeoutMs: 60_000,
          protocolType: 'consumer',
          reason: null,
          protocols: [{ name: 'cooperative-sticky', metadata }],
          requiresKnownMemberId: true,
          supportsSkippingAssignment: true,
          ...more
        },
        this.#client
      )
    )
    if (response.fault !== undefined) this.refusals.push(response.fault.code)
    this.id = response.memberId
    if (response.fault?.code === ErrorCode.MEMBER_ID_REQUIRED) return this.join(more)
    this.generation = response.generationId
    return response
  }

  /** Joins and syncs, and repeats this for as long as the member has partitions to revoke. */
  async rejoin(): Promise<void> {
    const { leader } = await this.join()
    const everything = [{ topic: 't', partitions: Array.from({ length: PARTITIONS }, (_, index) => index) }]
    const synced = await this.#fixture.groups.sync(
      {
        ...this.identity,
        protocolType: 'consumer',
        protocolName: 'cooperative-sticky',
        assignments:
          leader !== this.id
            ? []
            : [
                {
                  memberId: this.id,
                  assignment: writeConsumerAssignment({ assignedPartitions: everything, userData: null })
                }
              ]
      },
      this.#client
    )
    if (!synced.ok) {
      this.refusals.push(synced.fault.code)
      return
    }
    const read = readConsumerAssignment(synced.value.assignment)
    const assigned = read.ok ? (read.value.assignedPartitions[0]?.partitions ?? []) : []
    const revokes = this.owned.some((partition) => !assigned.includes(partition))
    this.owned = assigned
    if (revokes) await this.rejoin()
  }

  heartbeat(): number {
    return this.#fixture.groups.heartbeat(this.identity, this.#client)?.code ?? 0
  }

  leave(): Result<unknown> {
    return this.#fixture.groups.leave('g', [{ memberId: this.id, groupInstanceId: this.#instanceId, reason: null }])
  }
}

describe('a group that changes its protocol', () => {
  let fixture: CoordinatorFixture
  beforeEach(async () => {
    fixture = await newFixture('bidirectional')
  })
  afterEach(() => {
    fixture.expectNoErrors()
    fixture.close()
    expect(fixture.time.pending).to.equal(0)
  })

  async function newFixture(migrationPolicy: 'bidirectional' | 'disabled' | 'upgrade'): Promise<CoordinatorFixture> {
    const made = await new CoordinatorFixture({ migrationPolicy }).start()
    made.setTopic('t', PARTITIONS)
    return made
  }

  /** Runs all members until each one has its target assignment. */
  async function settleAll(old: readonly ClassicMember[], members: readonly TestMember[]): Promise<void> {
    for (let round = 0; round < 10; round++) {
      for (const member of old) if (member.heartbeat() === ErrorCode.REBALANCE_IN_PROGRESS) await member.rejoin()
      await settleMembers(members)
    }
  }

  function groupType(): string {
    const found = fixture.groups.describe('g')
    return found.ok ? `${found.value.groupType} ${found.value.groupState}` : 'none'
  }

  async function upgraded(): Promise<readonly [ClassicMember, TestMember]> {
    const old = new ClassicMember(fixture, 'old')
    await old.rejoin()
    expect(old.owned.length).to.equal(PARTITIONS)
    const member = new TestMember(fixture, 'new')
    expect((await member.join()).ok).to.equal(true)
    // The classic member still owns all partitions.
    expect(member.partitions()).to.deep.equal([])
    await settleAll([old], [member])
    return [old, member]
  }

  it('reassigns partitions during an upgrade without pausing the other partitions', async () => {
    const [old, member] = await upgraded()
    expect(groupType()).to.equal('consumer Stable')
    expect([...old.owned, ...member.partitions()].sort((a, b) => a - b)).to.deep.equal([0, 1, 2, 3, 4, 5])
    expect(old.owned.length).to.equal(3)
    expect(old.refusals).to.deep.equal([ErrorCode.MEMBER_ID_REQUIRED])
    old.leave()
    await settleAll([], [member])
    expect(member.partitions().length).to.equal(PARTITIONS)
  })

  it('is downgraded when the last consumer protocol member leaves', async () => {
    const [old, member] = await upgraded()
    await member.leave()
    expect(groupType()).to.equal('classic PreparingRebalance')
    await settleAll([old], [])
    expect(old.owned.length).to.equal(PARTITIONS)
    expect(groupType()).to.equal('classic Stable')
    await fixture.failOver()
    expect(groupType()).to.equal('classic Stable')
    expect(old.heartbeat()).to.equal(0)
  })

  it('survives a coordinator failover during the migration', async () => {
    const old = new ClassicMember(fixture, 'old')
    await old.rejoin()
    const member = new TestMember(fixture, 'new')
    await member.join()
    await fixture.failOver()
    await settleAll([old], [member])
    expect([old.owned.length, member.partitions().length]).to.deep.equal([3, 3])
  })

  it('accepts classic members while it has consumer protocol members', async () => {
    const member = new TestMember(fixture, 'new')
    await member.join()
    const old = new ClassicMember(fixture, 'old')
    await old.rejoin()
    await settleAll([old], [member])
    expect([old.owned.length, member.partitions().length]).to.deep.equal([3, 3])
    const other = await new ClassicMember(fixture, 'x').join({
      protocols: [{ name: 'x', metadata: new Uint8Array(2) }]
    })
    expect(other.fault?.code).to.equal(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
  })

  it('removes a classic member that does not rejoin', async () => {
    const old = new ClassicMember(fixture, 'old')
    await old.rejoin()
    const member = new TestMember(fixture, 'new')
    await member.join()
    for (let at = 0; at < 61_000; at += 1_000) {
      old.heartbeat()
      await member.heartbeat()
      await fixture.time.advance(1_000)
    }
    await member.heartbeat()
    expect(member.partitions().length).to.equal(PARTITIONS)
    expect(old.heartbeat()).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
  })

  it('lets a static member change its protocol and keep its partitions', async () => {
    const old = new ClassicMember(fixture, 'old', 'i')
    await old.rejoin()
    const member = new TestMember(fixture, 'new', { instanceId: 'i' })
    await member.join()
    expect(member.partitions().length).to.equal(PARTITIONS)
    expect(old.heartbeat()).to.equal(ErrorCode.FENCED_INSTANCE_ID)
  })

  it('becomes a classic group immediately when it is empty', async () => {
    const member = new TestMember(fixture, 'new')
    await member.join()
    await member.leave()
    const old = new ClassicMember(fixture, 'old')
    await old.rejoin()
    expect(groupType()).to.equal('classic Stable')
    await fixture.failOver()
    expect(groupType()).to.equal('classic Stable')
  })

  it('migrates only as group.consumer.migration.policy allows', async () => {
    fixture.close()
    fixture = await newFixture('disabled')
    const old = new ClassicMember(fixture, 'old')
    await old.rejoin()
    const rejected = await new TestMember(fixture, 'new').join()
    expect(rejected.ok ? 0 : rejected.fault.code).to.equal(ErrorCode.GROUP_ID_NOT_FOUND)
    expect(old.heartbeat()).to.equal(0)
    fixture.close()
    fixture = await newFixture('upgrade')
    const [left, member] = await upgraded()
    await member.leave()
    await settleAll([left], [])
    expect(left.owned.length).to.equal(PARTITIONS)
    expect(groupType()).to.equal('consumer Stable')
  })
})
