// Tests that consumer protocol groups converge no matter which heartbeat responses are lost.

import { expect } from 'chai'

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import {
  countOf,
  intersection,
  samePartitions,
  type Partitions
} from '../../../../broker/group/consumer/partition-sets.ts'
import { heartbeatOf } from './consumer-test-member.ts'
import { CoordinatorFixture, TestClient } from './coordinator-fixture.ts'

const JOIN = { subscribedTopicNames: ['t'], rebalanceTimeoutMs: 300_000, topicPartitions: [] }

/**
 * A member that behaves like librdkafka. It reports its partitions only to acknowledge a changed assignment, and after
 * a request timeout it repeats the same heartbeat instead of sending a full one.
 */
class TerseMember {
  readonly #fixture: CoordinatorFixture
  readonly #id: string
  readonly #instanceId: string | null
  readonly #client = new TestClient()
  #epoch = 0
  #mustAcknowledge = false
  owned: Partitions = []

  constructor(fixture: CoordinatorFixture, id: string, isStatic = false) {
    this.#fixture = fixture
    this.#id = id
    this.#instanceId = isStatic ? id : null
  }

  /** Sends a heartbeat, and returns true if the response contained an assignment. */
  async heartbeat({ isLost = false } = {}): Promise<boolean> {
    const response = await this.#fixture.groups.consumerHeartbeat(
      heartbeatOf({
        memberId: this.#id,
        memberEpoch: this.#epoch,
        topicPartitions: this.#mustAcknowledge ? this.owned : null,
        ...(this.#epoch === 0 ? { ...JOIN, instanceId: this.#instanceId } : {})
      }),
      this.#client
    )
    if (isLost) return false
    if (!response.ok) {
      expect(response.fault.code, response.fault.message).to.equal(ErrorCode.FENCED_MEMBER_EPOCH)
      this.#epoch = 0
      this.owned = []
      return false
    }
    const { assignment, memberEpoch } = response.value
    this.#epoch = memberEpoch
    this.#mustAcknowledge = assignment !== null && !samePartitions(assignment, this.owned)
    this.owned = assignment ?? this.owned
    return assignment !== null
  }

  async leave(): Promise<void> {
    await this.#fixture.groups.consumerHeartbeat(heartbeatOf({ memberId: this.#id, memberEpoch: -1 }), this.#client)
  }
}

describe('a consumer group whose heartbeat responses are lost', () => {
  let fixture: CoordinatorFixture
  beforeEach(async () => {
    fixture = await new CoordinatorFixture().start()
    fixture.setTopic('t', 6)
  })
  afterEach(() => {
    fixture.close()
  })

  /** Expects the group to converge through heartbeats alone. The clock is not advanced, so no timeout fires. */
  async function expectConvergence(members: readonly TerseMember[], partitions = 6): Promise<void> {
    for (let round = 0; round < 12; round++) for (const member of members) await member.heartbeat()
    const counts = members.map(({ owned }) => countOf(owned))
    expect(
      counts.reduce((sum, count) => sum + count, 0),
      'consumed partitions'
    ).to.equal(partitions)
    expect(Math.max(...counts) - Math.min(...counts)).to.be.at.most(1)
    expect(fixture.groups.describe('g')).to.have.nested.property('value.groupState', 'Stable')
    for (const member of members) expect(await member.heartbeat(), 'repeats the assignment').to.equal(false)
  }

  /** Creates a group in which `a` owns all partitions and `b` has just joined. */
  async function pair(): Promise<readonly [TerseMember, TerseMember]> {
    const a = new TerseMember(fixture, 'a')
    const b = new TerseMember(fixture, 'b')
    await expectConvergence([a])
    await b.heartbeat()
    return [a, b]
  }

  it('repeats a revocation', async () => {
    const [a, b] = await pair()
    await a.heartbeat({ isLost: true })
    await expectConvergence([a, b])
  })

  it('repeats the assignment of released partitions, even after a failover', async () => {
    const [a, b] = await pair()
    await a.heartbeat()
    await a.heartbeat()
    await b.heartbeat({ isLost: true })
    await fixture.failOver()
    for (const member of [a, b, a, b]) await member.heartbeat()
    expect(countOf(b.owned)).to.equal(3)
  })

  /**
   * Drops the response that assigns partitions to member `b`. Then reassigns all of those partitions to other members.
   */
  async function reassignUnseenPartitions(): Promise<readonly [TerseMember, TerseMember]> {
    const [a, b] = await pair()
    await a.heartbeat()
    await a.heartbeat()
    await b.heartbeat({ isLost: true })
    await fixture.groups.consumerHeartbeat(
      heartbeatOf({ memberId: 'b', memberEpoch: 2, subscribedTopicNames: [] }),
      new TestClient()
    )
    return [a, b]
  }

  it('revokes partitions that the member never received', async () => {
    const [a, b] = await reassignUnseenPartitions()
    for (let round = 0; round < 4; round++) for (const member of [a, b]) await member.heartbeat()
    expect([countOf(a.owned), countOf(b.owned)]).to.deep.equal([6, 0])
  })

  it('waits for an acknowledgment no longer than the rebalance timeout', async () => {
    const [a, b] = await reassignUnseenPartitions()
    for (let elapsedMs = 0; elapsedMs <= JOIN.rebalanceTimeoutMs; elapsedMs += 30_000) {
      await b.heartbeat({ isLost: true })
      await a.heartbeat()
      await fixture.time.advance(30_000)
    }
    expect(countOf(a.owned)).to.equal(6)
  })

  it('lets a static member repeat its join', async () => {
    const a = new TerseMember(fixture, 'a', true)
    await a.heartbeat({ isLost: true })
    await expectConvergence([a])
  })

  for (let seed = 1; seed <= 40; seed++) {
    it(`never gives a partition to two members, and converges: seed ${seed}`, async () => {
      const random = seededRandom(seed)
      const members = [new TerseMember(fixture, 'first')]
      let partitions = 6
      for (let step = 0; step < 60; step++) {
        const event = random.below(12)
        const index = random.below(members.length)
        if (event === 0) members.push(new TerseMember(fixture, `m${step}`, random.below(2) === 0))
        else if (event === 1 && members.length > 2) await members.splice(index, 1)[0]!.leave()
        else if (event === 2 && random.below(4) === 0) fixture.setTopic('t', ++partitions)
        else await members[index]!.heartbeat({ isLost: random.below(3) === 0 })
        for (const one of members) {
          for (const other of members) if (one !== other) expect(intersection(one.owned, other.owned)).to.deep.equal([])
        }
      }
      await expectConvergence(members, partitions)
    })
  }
})
