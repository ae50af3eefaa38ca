// Test group members that use the classic protocol. They run with a simulated clock, and each member has its own
// client.

import { ErrorCode, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import type {
  PartitionCommitResult,
  ClassicJoinResponse,
  ClassicJoinRequest,
  ClassicSyncResponse
} from '../../../../broker/group/requests.ts'
import { writeConsumerSubscription } from '../../../../src/lib/kafka/consumer-protocol.ts'
import { TestClient, type CoordinatorFixture } from './coordinator-fixture.ts'

export class ClassicTestMember {
  readonly #fixture: CoordinatorFixture
  readonly name: string
  readonly groupInstanceId: string | null
  readonly #request: Partial<ClassicJoinRequest>
  client: TestClient
  memberId = ''
  generationId = -1
  isLeader = false

  constructor(fixture: CoordinatorFixture, name: string, request: Partial<ClassicJoinRequest> = {}) {
    this.#fixture = fixture
    this.name = name
    this.client = new TestClient(name)
    this.groupInstanceId = request.groupInstanceId ?? null
    this.#request = request
  }

  /** Sends a single JoinGroup request. */
  async send(request: Partial<ClassicJoinRequest> = {}): Promise<ClassicJoinResponse> {
    const joined = await this.#fixture.groups.join(
      {
        groupId: 'g',
        sessionTimeoutMs: 10_000,
        rebalanceTimeoutMs: 60_000,
        memberId: this.memberId,
        groupInstanceId: this.groupInstanceId,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata: writeConsumerSubscription({ topics: ['t'], userData: null }) }],
        reason: null,
        requiresKnownMemberId: true,
        supportsSkippingAssignment: true,
        ...this.#request,
        ...request
      },
      this.client
    )
    if (joined.memberId !== '') this.memberId = joined.memberId
    if (joined.fault === undefined) {
      this.generationId = joined.generationId
      this.isLeader = joined.leader === joined.memberId
    }
    return joined
  }

  /** Joins like a real client, retrying with the assigned member id after MEMBER_ID_REQUIRED. */
  async join(request: Partial<ClassicJoinRequest> = {}): Promise<ClassicJoinResponse> {
    const joined = await this.send(request)
    return joined.fault?.code === ErrorCode.MEMBER_ID_REQUIRED ? this.send(request) : joined
  }

  sync(members: readonly ClassicTestMember[] = []): Promise<Result<ClassicSyncResponse>> {
    return this.#fixture.groups.sync(
      {
        ...this.#identity,
        protocolType: null,
        protocolName: null,
        assignments: members.map(({ memberId, name }) => ({ memberId, assignment: Buffer.from(name) }))
      },
      this.client
    )
  }

  heartbeat(): Fault | undefined {
    return this.#fixture.groups.heartbeat(this.#identity, this.client)
  }

  commit(
    offset: number,
    topic = 't',
    partition = 0,
    retentionTimeMs = -1
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    return this.#fixture.groups.commit({
      ...this.#identity,
      generationIdOrMemberEpoch: this.generationId,
      retentionTimeMs,
      offsets: [{ topic, partition, offset, leaderEpoch: -1, metadata: '' }]
    })
  }

  leave(): void {
    this.#fixture.groups.leave('g', [{ memberId: this.memberId, groupInstanceId: null, reason: null }])
  }

  get #identity() {
    const { generationId, groupInstanceId, memberId } = this
    return { groupId: 'g', generationId, groupInstanceId, memberId }
  }
}

/** Adds `members` to the group one at a time, and then syncs them. Each member receives its name as its assignment. */
export async function formGroup({ time }: CoordinatorFixture, members: readonly ClassicTestMember[]): Promise<void> {
  for (const [index, member] of members.entries()) {
    const joining = member.join()
    await time.settle()
    await time.result(Promise.all([joining, ...members.slice(0, index).map((earlier) => earlier.send())]))
  }
  await time.result(Promise.all(members.map((member) => member.sync(member.isLeader ? members : []))))
}
