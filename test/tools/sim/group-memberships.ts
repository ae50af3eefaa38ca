// Implements the client side of group membership for the classic protocol and the consumer protocol (KIP-848).

import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'
import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import type { GroupHistory } from './checkers/group-history.ts'
import {
  readConsumerAssignment,
  writeConsumerAssignment,
  writeConsumerSubscription
} from '../../../src/lib/kafka/consumer-protocol.ts'
import {
  consumerGroupHeartbeat,
  heartbeat,
  joinGroup,
  leaveGroup,
  syncGroup
} from '../../../src/lib/kafka/messages/group-messages.ts'
import type { Received } from '../../../src/lib/kafka/schema.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { RESPONSE_TIMEOUT_MS, expectOk, type CoordinatorClient } from './group-coordinator-client.ts'

export const SESSION_MS = 2_000
const REBALANCE_MS = 3_000
const PROTOCOL = { protocolType: 'consumer', protocolName: 'sim' } as const

export interface MembershipDependencies {
  readonly groupId: string
  /** All partitions of the subscribed topics. */
  readonly partitions: readonly TopicPartition[]
  readonly history: GroupHistory
  readonly coordinator: CoordinatorClient
  image(): MetadataImage
  /** Names a partition in the consumer protocol. It must include the topic id if topics can be re-created. */
  nameOf?(topicId: string, partition: number): string
}

/** Partitions are named like `topic-0` by default. The methods reject with `KafkaResponseError` or `NetworkError`. */
export interface Membership {
  /** The member id, or an empty string if the client is not a member. */
  readonly memberId: string
  /** The generation or member epoch to send with offset commits. */
  readonly epoch: number
  /** Joins the group, and resolves with the assigned partitions. */
  join(): Promise<readonly string[]>
  /** Sends a heartbeat, and resolves with the current assignment. */
  heartbeat(): Promise<readonly string[]>
  leave(): Promise<void>
  /** Discards the membership locally, without notifying the coordinator. */
  forget(): void
}

export class ClassicMembership implements Membership {
  readonly #deps: MembershipDependencies
  memberId = ''
  epoch = -1
  #owned: readonly string[] = []

  constructor(deps: MembershipDependencies) {
    this.#deps = deps
  }

  async join(): Promise<readonly string[]> {
    const joined = await this.#joined()
    this.epoch = joined.generationId
    const { coordinator, groupId, history } = this.#deps
    const { assignment, errorCode } = await coordinator.send(
      syncGroup,
      {
        groupId,
        generationId: this.epoch,
        memberId: this.memberId,
        groupInstanceId: null,
        ...PROTOCOL,
        assignments: this.#assign(joined)
      },
      REBALANCE_MS + RESPONSE_TIMEOUT_MS
    )
    expectOk({ errorCode })
    const share = readConsumerAssignment(assignment)
    if (!share.ok) throw new Error(share.fault.message)
    this.#owned = share.value.assignedPartitions.flatMap(({ partitions, topic }) =>
      partitions.map((partition) => `${topic}-${partition}`)
    )
    history.assigned(this.memberId, this.epoch, this.#owned)
    return this.#owned
  }

  async #joined(): Promise<Received<typeof joinGroup.response>> {
    const { coordinator, groupId, history, partitions } = this.#deps
    const topics = [...new Set(partitions.map(({ topic }) => topic))]
    const metadata = writeConsumerSubscription({ topics, userData: null, ownedPartitions: [], rackId: null })
    for (;;) {
      const joined = history.joining(this.memberId)
      const response = await coordinator.send(
        joinGroup,
        {
          groupId,
          sessionTimeoutMs: SESSION_MS,
          rebalanceTimeoutMs: REBALANCE_MS,
          memberId: this.memberId,
          protocolType: PROTOCOL.protocolType,
          groupInstanceId: null,
          reason: null,
          protocols: [{ name: PROTOCOL.protocolName, metadata }]
        },
        2 * REBALANCE_MS + RESPONSE_TIMEOUT_MS
      )
      if (response.errorCode !== ErrorCode.MEMBER_ID_REQUIRED) expectOk(response)
      this.memberId = response.memberId
      if (response.errorCode !== 0) continue
      joined(response.generationId)
      return response
    }
  }

  /** Computes a round-robin assignment if this member is the group leader. */
  #assign({ leader, members }: Received<typeof joinGroup.response>) {
    if (leader !== this.memberId) return []
    return members.map(({ memberId }, index) => {
      const share = this.#deps.partitions.filter((_, at) => at % members.length === index)
      return {
        memberId,
        assignment: writeConsumerAssignment({
          assignedPartitions: share.map(({ topic, partition }) => ({ topic, partitions: [partition] })),
          userData: null
        })
      }
    })
  }

  async heartbeat(): Promise<readonly string[]> {
    const { coordinator, groupId } = this.#deps
    expectOk(
      await coordinator.send(heartbeat, {
        groupId,
        generationId: this.epoch,
        memberId: this.memberId,
        groupInstanceId: null
      })
    )
    return this.#owned
  }

  async leave(): Promise<void> {
    const { memberId } = this
    this.forget()
    const { coordinator, groupId } = this.#deps
    await coordinator.send(leaveGroup, { groupId, members: [{ memberId, groupInstanceId: null, reason: null }] })
  }

  forget(): void {
    this.memberId = ''
  }
}

/** A consumer protocol member. It acknowledges revoked partitions in its next heartbeat. */
export class ConsumerMembership implements Membership {
  readonly #deps: MembershipDependencies
  readonly #newId: () => string
  memberId = ''
  epoch = -1
  #assignment: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = []

  constructor(deps: MembershipDependencies, newId: () => string) {
    this.#deps = deps
    this.#newId = newId
  }

  get #owned(): readonly string[] {
    const deps = this.#deps
    return this.#assignment.flatMap(({ partitions, topicId }) =>
      partitions.map((index) => deps.nameOf?.(topicId, index) ?? `${deps.image().topics.get(topicId)!.name}-${index}`)
    )
  }

  join(): Promise<readonly string[]> {
    if (this.memberId === '') this.memberId = this.#newId()
    this.epoch = 0
    this.#assignment = []
    return this.heartbeat()
  }

  async heartbeat(): Promise<readonly string[]> {
    const { coordinator, groupId, history, partitions } = this.#deps
    const isFirst = this.epoch === 0
    const accepted = history.heartbeating(this.memberId, this.#owned)
    const response = await coordinator.send(consumerGroupHeartbeat, {
      groupId,
      memberId: this.memberId,
      memberEpoch: this.epoch,
      instanceId: null,
      rackId: null,
      rebalanceTimeoutMs: isFirst ? REBALANCE_MS : -1,
      subscribedTopicRegex: null,
      serverAssignor: null,
      subscribedTopicNames: isFirst ? [...new Set(partitions.map(({ topic }) => topic))] : null,
      topicPartitions: this.#assignment
    })
    expectOk(response)
    this.epoch = response.memberEpoch
    this.#assignment = response.assignment?.topicPartitions ?? this.#assignment
    accepted(this.#owned)
    return this.#owned
  }

  async leave(): Promise<void> {
    const { memberId } = this
    this.forget()
    const { coordinator, groupId } = this.#deps
    await coordinator.send(consumerGroupHeartbeat, {
      groupId,
      memberId,
      memberEpoch: -1,
      instanceId: null,
      rackId: null,
      subscribedTopicNames: null,
      subscribedTopicRegex: null,
      serverAssignor: null,
      topicPartitions: null
    })
  }

  forget(): void {
    this.#deps.history.left(this.memberId)
    this.memberId = ''
  }
}
