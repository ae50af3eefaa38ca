// Consumer groups whose members change from the classic protocol to the new one, and back.

import { expect } from 'chai'

import { ErrorCode, type Result } from '../../src/base/error-code.ts'
import {
  readConsumerAssignment,
  writeConsumerAssignment,
  writeConsumerSubscription
} from '../../src/kafka/consumer-protocol.ts'
import type { JoinAnswer, JoinRequest, MemberIdentity } from '../../broker/group/requests.ts'
import { CoordinatorBench, TestClient } from './coordinator-bench.ts'
import { settleMembers, TestMember } from './consumer-bench.ts'

const PARTITIONS = 6

/** A client of the classic protocol with the cooperative assignor. As leader it assigns everything to itself. */
class ClassicMember {
  readonly #bench: CoordinatorBench
  readonly #client: TestClient
  readonly #instanceId: string | null
  id = ''
  generation = -1
  owned: readonly number[] = []
  /** Codes of refused requests. */
  readonly refusals: number[] = []

  constructor(bench: CoordinatorBench, name: string, instanceId: string | null = null) {
    this.#bench = bench
    this.#client = new TestClient(name)
    this.#instanceId = instanceId
  }

  get identity(): MemberIdentity {
    return { groupId: 'g', memberId: this.id, generationId: this.generation, groupInstanceId: this.#instanceId }
  }

  async join(more: Partial<JoinRequest> = {}): Promise<JoinAnswer> {
    const ownedPartitions = this.owned.length === 0 ? [] : [{ topic: 't', partitions: this.owned }]
    const metadata = writeConsumerSubscription({
      topics: ['t'],
      userData: null,
      ownedPartitions,
      generationId: this.generation,
      rackId: null
    })
    const answer = await this.#bench.time.result(
      this.#bench.groups.join(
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
    if (answer.fault !== undefined) this.refusals.push(answer.fault.code)
    this.id = answer.memberId
    if (answer.fault?.code === ErrorCode.MEMBER_ID_REQUIRED) return this.join(more)
    this.generation = answer.generationId
    return answer
  }

  /** Joins, syncs, and joins again as long as it has partitions to give up. */
  async rejoin(): Promise<void> {
    const { leader } = await this.join()
    const everything = [{ topic: 't', partitions: Array.from({ length: PARTITIONS }, (_, index) => index) }]
    const synced = await this.#bench.groups.sync(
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
    return this.#bench.groups.heartbeat(this.identity, this.#client)?.code ?? 0
  }

  leave(): Result<unknown> {
    return this.#bench.groups.leave('g', [{ memberId: this.id, groupInstanceId: this.#instanceId, reason: null }])
  }
}

describe('a group that changes its protocol', () => {
  let bench: CoordinatorBench
  beforeEach(async () => {
    bench = await newBench('bidirectional')
  })
  afterEach(() => {
    bench.expectNoErrors()
    bench.close()
    expect(bench.time.pending).to.equal(0)
  })

  async function newBench(migrationPolicy: 'bidirectional' | 'disabled' | 'upgrade'): Promise<CoordinatorBench> {
    const made = await new CoordinatorBench({ migrationPolicy }).start()
    made.setTopic('t', PARTITIONS)
    return made
  }

  /** All members act until each has what it shall have. */
  async function settleAll(old: readonly ClassicMember[], members: readonly TestMember[]): Promise<void> {
    for (let round = 0; round < 10; round++) {
      for (const member of old) if (member.heartbeat() === ErrorCode.REBALANCE_IN_PROGRESS) await member.rejoin()
      await settleMembers(members)
    }
  }

  function groupType(): string {
    const found = bench.groups.describe('g')
    return found.ok ? `${found.value.groupType} ${found.value.groupState}` : 'none'
  }

  async function upgraded(): Promise<readonly [ClassicMember, TestMember]> {
    const old = new ClassicMember(bench, 'old')
    await old.rejoin()
    expect(old.owned.length).to.equal(PARTITIONS)
    const member = new TestMember(bench, 'new')
    expect((await member.join()).ok).to.equal(true)
    // The old one still reads everything.
    expect(member.partitions()).to.deep.equal([])
    await settleAll([old], [member])
    return [old, member]
  }

  it('hands partitions over one way, without a pause for the rest', async () => {
    const [old, member] = await upgraded()
    expect(groupType()).to.equal('consumer Stable')
    expect([...old.owned, ...member.partitions()].sort((a, b) => a - b)).to.deep.equal([0, 1, 2, 3, 4, 5])
    expect(old.owned.length).to.equal(3)
    expect(old.refusals).to.deep.equal([ErrorCode.MEMBER_ID_REQUIRED])
    old.leave()
    await settleAll([], [member])
    expect(member.partitions().length).to.equal(PARTITIONS)
  })

  it('and back when the last member of the new protocol leaves', async () => {
    const [old, member] = await upgraded()
    await member.leave()
    expect(groupType()).to.equal('classic PreparingRebalance')
    await settleAll([old], [])
    expect(old.owned.length).to.equal(PARTITIONS)
    expect(groupType()).to.equal('classic Stable')
    await bench.failOver()
    expect(groupType()).to.equal('classic Stable')
    expect(old.heartbeat()).to.equal(0)
  })

  it('survives a change of coordinator half way', async () => {
    const old = new ClassicMember(bench, 'old')
    await old.rejoin()
    const member = new TestMember(bench, 'new')
    await member.join()
    await bench.failOver()
    await settleAll([old], [member])
    expect([old.owned.length, member.partitions().length]).to.deep.equal([3, 3])
  })

  it('takes in old clients as long as new ones are in it', async () => {
    const member = new TestMember(bench, 'new')
    await member.join()
    const old = new ClassicMember(bench, 'old')
    await old.rejoin()
    await settleAll([old], [member])
    expect([old.owned.length, member.partitions().length]).to.deep.equal([3, 3])
    const other = await new ClassicMember(bench, 'x').join({ protocols: [{ name: 'x', metadata: new Uint8Array(2) }] })
    expect(other.fault?.code).to.equal(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
  })

  it('removes an old client that does not join again', async () => {
    const old = new ClassicMember(bench, 'old')
    await old.rejoin()
    const member = new TestMember(bench, 'new')
    await member.join()
    for (let at = 0; at < 61_000; at += 1_000) {
      old.heartbeat()
      await member.heartbeat()
      await bench.time.advance(1_000)
    }
    await member.heartbeat()
    expect(member.partitions().length).to.equal(PARTITIONS)
    expect(old.heartbeat()).to.equal(ErrorCode.UNKNOWN_MEMBER_ID)
  })

  it('lets a static member change its protocol, and keep its partitions', async () => {
    const old = new ClassicMember(bench, 'old', 'i')
    await old.rejoin()
    const member = new TestMember(bench, 'new', { instanceId: 'i' })
    await member.join()
    expect(member.partitions().length).to.equal(PARTITIONS)
    expect(old.heartbeat()).to.equal(ErrorCode.FENCED_INSTANCE_ID)
  })

  it('becomes classic at once when nobody is in it', async () => {
    const member = new TestMember(bench, 'new')
    await member.join()
    await member.leave()
    const old = new ClassicMember(bench, 'old')
    await old.rejoin()
    expect(groupType()).to.equal('classic Stable')
    await bench.failOver()
    expect(groupType()).to.equal('classic Stable')
  })

  it('does so only as group.consumer.migration.policy allows', async () => {
    bench.close()
    bench = await newBench('disabled')
    const old = new ClassicMember(bench, 'old')
    await old.rejoin()
    const refused = await new TestMember(bench, 'new').join()
    expect(refused.ok ? 0 : refused.fault.code).to.equal(ErrorCode.GROUP_ID_NOT_FOUND)
    expect(old.heartbeat()).to.equal(0)
    bench.close()
    bench = await newBench('upgrade')
    const [left, member] = await upgraded()
    await member.leave()
    await settleAll([left], [])
    expect(left.owned.length).to.equal(PARTITIONS)
    expect(groupType()).to.equal('consumer Stable')
  })
})
