// Members of the new group protocol that behave as Kafka's clients do: they heartbeat, give up what they are no longer
// assigned, and say so.

import type { Result } from '../../src/base/error-code.ts'
import type { TopicPartitions } from '../../broker/group/group-records.ts'
import type { ConsumerHeartbeat, ConsumerHeartbeatResponse } from '../../broker/group/requests.ts'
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
  /** By topic id. */
  owned: readonly TopicPartitions[] = []

  constructor(fixture: CoordinatorFixture, id: string, subscription: Partial<ConsumerHeartbeat> = {}) {
    this.#fixture = fixture
    this.id = id
    this.client = new TestClient(id)
    this.#subscription = { subscribedTopicNames: ['t'], rebalanceTimeoutMs: 30_000, ...subscription }
  }

  /** Sends `fields` as they are. Applies the answer. */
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

  /** Tells what it has. */
  heartbeat(): Promise<Result<ConsumerHeartbeatResponse>> {
    return this.send({ topicPartitions: this.owned })
  }

  leave(memberEpoch = -1): Promise<Result<ConsumerHeartbeatResponse>> {
    return this.send({ memberEpoch })
  }

  /** Partition numbers of a topic, or of the only one. */
  partitions(topic = 't'): readonly number[] {
    const topicId = this.#fixture.topicId(topic)
    return this.owned.find((one) => one.topicId === topicId)?.partitions ?? []
  }
}

/** Heartbeats of all, one after the other, until nothing changes. */
export async function settleMembers(members: readonly TestMember[]): Promise<void> {
  for (let before = ''; ; ) {
    for (const member of members) await member.heartbeat()
    const now = JSON.stringify(members.map(({ epoch, owned }) => [epoch, owned]))
    if (now === before) return
    before = now
  }
}
