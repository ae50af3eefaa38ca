// Simulates group members that use the consumer protocol (KIP-848).
//
// Kafka's uniform assignor depends on the hashes of random ids. Groups with several members therefore use the range
// assignor and client-chosen member ids. Only a group with a single member may use the default assignor or a
// broker-generated id.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { consumerGroupHeartbeat } from '../../../../src/lib/kafka/messages/group-messages.ts'
import type { Sent } from '../../../../src/lib/kafka/schema.ts'
import {
  FUTURE_EPOCH,
  LONG_TIMEOUT_MS,
  NO_MEMBER,
  type WeightedAction,
  type GroupFixture,
  type SenderIdentity
} from './group-fixture.ts'

type HeartbeatFields = Sent<typeof consumerGroupHeartbeat.request>
type OwnedPartitions = NonNullable<HeartbeatFields['topicPartitions']>

interface ConsumerMemberState {
  readonly instanceId: string | null
  memberId: string
  /** 0 while the member is not in the group. */
  memberEpoch: number
  readonly epochs: number[]
  assigned: OwnedPartitions
  /** The partitions that the member last reported as owned. */
  reported: OwnedPartitions
}

/** Requests that every broker must reject. */
const INVALID: readonly Partial<HeartbeatFields>[] = [
  { groupId: '' },
  { memberEpoch: -3 },
  { instanceId: '' },
  { rackId: '' },
  { instanceId: ' ' },
  { rackId: ' ' },
  { serverAssignor: 'unknown' },
  { memberEpoch: 0, rebalanceTimeoutMs: -1 },
  { memberEpoch: 0, topicPartitions: null },
  { memberEpoch: 0, subscribedTopicNames: null },
  { memberEpoch: -2, instanceId: null },
  { memberEpoch: FUTURE_EPOCH },
  { memberEpoch: FUTURE_EPOCH, memberId: '' },
  { memberEpoch: FUTURE_EPOCH, memberId: 'stranger' },
  { memberEpoch: -1, memberId: 'stranger' },
  { memberEpoch: FUTURE_EPOCH, instanceId: 'stranger' },
  { memberEpoch: -1, instanceId: 'stranger' }
]

export class ConsumerMembers {
  readonly #fixture: GroupFixture
  readonly #members: readonly ConsumerMemberState[]
  readonly #serverAssignor: string | null
  #lastId = 0

  /** Creates one member for each instance id. A null id creates a dynamic member. */
  constructor(fixture: GroupFixture, instanceIds: readonly (string | null)[], isAlone = instanceIds.length === 1) {
    const { dice } = fixture.conversation
    this.#fixture = fixture
    this.#serverAssignor = isAlone ? dice.pick([null, 'uniform', 'range']) : 'range'
    this.#members = instanceIds.map((instanceId) => ({
      instanceId,
      memberId: isAlone && dice.chance(0.3) ? '' : this.#newId(),
      memberEpoch: 0,
      epochs: [],
      assigned: [],
      reported: []
    }))
  }

  sender(): SenderIdentity {
    const { dice } = this.#fixture.conversation
    const { epochs, instanceId, memberEpoch, memberId } = dice.pick(this.#members)
    return dice.chance(0.15)
      ? NO_MEMBER
      : this.#fixture.withRandomError(
          { memberId, groupInstanceId: instanceId, generationIdOrMemberEpoch: memberEpoch || -1 },
          epochs
        )
  }

  actions(): WeightedAction[] {
    const { dice } = this.#fixture.conversation
    const some = () => dice.pick(this.#members)
    return [
      [9, () => this.#heartbeat(some())],
      [1.5, () => this.#heartbeat(some(), this.#subscription())],
      [1, () => this.#repeatEarlier(some())],
      [1, () => this.#leave(some())],
      [1, () => this.#send(some(), { ...this.#join(some()), ...dice.pick(INVALID) })]
    ]
  }

  /**
   * Sends a heartbeat from an active member. Call this after every external change to the group, because Kafka computes
   * assignments only during a heartbeat.
   */
  async triggerAssignment(): Promise<void> {
    const member = this.#members.find(({ memberEpoch }) => memberEpoch !== 0)
    if (member !== undefined) await this.#heartbeat(member)
  }

  async #heartbeat(member: ConsumerMemberState, changes: Partial<HeartbeatFields> = {}): Promise<void> {
    const { dice } = this.#fixture.conversation
    if (member.memberEpoch === 0) return this.#send(member, this.#join(member))
    const isSlow = dice.chance(0.15)
    const mustReport = member.assigned !== member.reported || dice.chance(0.3)
    await this.#send(member, {
      ...this.#identity(member),
      topicPartitions: !mustReport ? null : isSlow ? member.reported : member.assigned,
      ...changes
    })
  }

  /** Sends a heartbeat with an earlier epoch, as a member does after missing one or more responses. */
  #repeatEarlier(member: ConsumerMemberState): Promise<void> {
    const memberEpoch = this.#fixture.conversation.dice.pick([0, ...member.epochs.slice(-3)])
    return this.#send(
      member,
      memberEpoch === 0
        ? this.#join(member)
        : { ...this.#identity(member), memberEpoch, topicPartitions: member.reported }
    )
  }

  async #leave(member: ConsumerMemberState): Promise<void> {
    const memberEpoch = member.instanceId !== null && this.#fixture.conversation.dice.chance(0.6) ? -2 : -1
    await this.#send(member, { ...this.#identity(member), memberEpoch })
    await this.triggerAssignment()
  }

  async #send(member: ConsumerMemberState, request: HeartbeatFields): Promise<void> {
    const { conversation } = this.#fixture
    const version = member.memberId === '' ? 0 : conversation.version(consumerGroupHeartbeat)
    const isJoin = request.memberEpoch === 0
    const caller = isJoin ? this.#fixture.caller() : conversation.admin
    const response = await caller.send(consumerGroupHeartbeat, request, version)
    // Look up the sender by member id, because an invalid request may carry another member's id.
    const sender = this.#members.find(({ memberId }) => memberId === request.memberId)
    if (sender === undefined) return
    if (response.errorCode === ErrorCode.UNKNOWN_MEMBER_ID && request.instanceId === sender.instanceId) {
      sender.memberEpoch = 0
    }
    if (response.errorCode !== 0) return
    if (response.memberEpoch < 0) {
      Object.assign(sender, { memberId: this.#newId(), memberEpoch: 0, epochs: [], assigned: [], reported: [] })
      return
    }
    sender.memberId = response.memberId ?? sender.memberId
    sender.memberEpoch = response.memberEpoch
    sender.reported = request.topicPartitions ?? sender.reported
    sender.assigned = response.assignment?.topicPartitions ?? sender.assigned
    if (!sender.epochs.includes(sender.memberEpoch)) sender.epochs.push(sender.memberEpoch)
  }

  #join(member: ConsumerMemberState): HeartbeatFields {
    return {
      ...this.#identity(member),
      memberEpoch: 0,
      rebalanceTimeoutMs: LONG_TIMEOUT_MS,
      ...this.#subscription(),
      rackId: this.#fixture.conversation.dice.mostly(null, ['rack']),
      serverAssignor: this.#serverAssignor,
      topicPartitions: []
    }
  }

  #identity({ instanceId, memberEpoch, memberId }: ConsumerMemberState): HeartbeatFields {
    return { groupId: this.#fixture.groupId, memberId, memberEpoch, instanceId }
  }

  #subscription(): Partial<HeartbeatFields> {
    const { conversation, topics } = this.#fixture
    const { dice } = conversation
    return {
      subscribedTopicNames: [
        ...dice.some(topics).map(({ name }) => name),
        ...dice.mostly([], [[conversation.name('none')]], 0.1)
      ]
    }
  }

  /** Returns a new member id that sorts before every broker-generated id. */
  #newId(): string {
    return `!${++this.#lastId}`
  }
}
