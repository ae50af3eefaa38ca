// Consumer protocol members for tests. Like Kafka's clients, they send heartbeats, release revoked partitions and
// acknowledge their assignment.

import type { Result } from '../../../../src/lib/base/error-code.ts'
import type { TopicPartitions } from '../../../../broker/group/group-records.ts'
import type { ConsumerHeartbeat, ConsumerHeartbeatResponse } from '../../../../broker/group/requests.ts'
import { TestClient, type CoordinatorFixture } from './coordinator-fixture.ts'

export function heartbeatOf(fields: Partial<ConsumerHeartbeat>): ConsumerHeartbeat {
  return {
    groupId: 'g',
    memberId: '',
    memberEpoch: 0,
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: -1,
    subscribedTopicNames: null,
    subscribedTopicRegex: null,
    serverAssignor: null,
    topicPartitions: null,
    ...fields
  }
}

export class TestMember {
  readonly #fixture: CoordinatorFixture
  readonly id: string
  client: TestClient
  readonly #subscription: Partial<ConsumerHeartbeat>
  epoch = 0
  /** The partitions that the member owns, grouped by topic id. */
  owned: readonly TopicPartitions[] = []

  constructor(fixture: CoordinatorFixture, id: string, subscription: Partial<ConsumerHeartbeat> = {}) {
    this.#fixture = fixture
    this.id = id
    this.client = new TestClient(id)
    this.#subscription = { subscribedTopicNames: ['t'], rebalanceTimeoutMs: 30_000, ...subscription }
  }

  /** Sends a heartbeat with `fields` and applies the response. */
  async send(fields: Partial<ConsumerHeartbeat>): Promise<Result<ConsumerHeartbeatResponse>> {
    const { instanceId = null } = this.#subscription
    const response = await this.#fixture.groups.consumerHeartbeat(
      heartbeatOf({ memberId: this.id, memberEpoch: this.epoch, instanceId, ...fields }),
      this.client
    )
    if (response.ok) {
      this.epoch = response.value.memberEpoch
      this.owned = response.value.assignment ?? this.owned
    }
    return response
  }

  join(): Promise<Result<ConsumerHeartbeatResponse>> {
    return this.send({ ...this.#subscription, memberEpoch: 0, topicPartitions: [] })
  }

  /** Sends a heartbeat that reports the owned partitions. */
  heartbeat(): Promise<Result<ConsumerHeartbeatResponse>> {
    return this.send({ topicPartitions: this.owned })
  }

  leave(memberEpoch = -1): Promise<Result<ConsumerHeartbeatResponse>> {
    return this.send({ memberEpoch })
  }

  /** Returns the partitions of `topic` that the member owns. */
  partitions(topic = 't'): readonly number[] {
    const topicId = this.#fixture.topicId(topic)
    return this.owned.find((one) => one.topicId === topicId)?.partitions ?? []
  }
}

/** Sends heartbeats for all members in turn until their epochs and assignments stop changing. */
export async function settleMembers(members: readonly TestMember[]): Promise<void> {
  for (let before = ''; ;) {
    for (const member of members) await member.heartbeat()
    const now = JSON.stringify(members.map(({ epoch, owned }) => [epoch, owned]))
    if (now === before) return
    before = now
  }
}
