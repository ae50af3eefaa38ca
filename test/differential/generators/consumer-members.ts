// Members of the consumer group protocol (KIP-848).
//
// Kafka's uniform assignor depends on the hashes of random ids. Groups with several members therefore use the range
// assignor and client-chosen member ids. Only a group with a single member may use the default assignor or a
// broker-generated id.

import { ErrorCode } from '../../../src/base/error-code.ts'
import { consumerGroupHeartbeat } from '../../../src/kafka/messages/group-messages.ts'
import type { Sent } from '../../../src/kafka/schema.ts'
import { FUTURE_EPOCH, LONG_TIMEOUT_MS, NO_MEMBER, type Action, type GroupScene, type Identity } from './group-scene.ts'

type Request = Sent<typeof consumerGroupHeartbeat.request>
type Partitions = NonNullable<Request['topicPartitions']>

interface Member {
  readonly instanceId: string | null
  memberId: string
  /** 0 while the member is not in the group. */
  memberEpoch: number
  readonly epochs: number[]
  assigned: Partitions
  /** The partitions that the member last reported as owned. */
  reported: Partitions
}

/** Requests that every broker must reject. */
const INVALID: readonly Partial<Request>[] = [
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
  readonly #scene: GroupScene
  readonly #members: readonly Member[]
  readonly #serverAssignor: string | null
  #lastId = 0

  /** Creates one member for each instance id. A null id creates a dynamic member. */
  constructor(scene: GroupScene, instanceIds: readonly (string | null)[], isAlone = instanceIds.length === 1) {
    const { dice } = scene.conversation
    this.#scene = scene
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

  sender(): Identity {
    const { dice } = this.#scene.conversation
    const { epochs, instanceId, memberEpoch, memberId } = dice.pick(this.#members)
    return dice.chance(0.15)
      ? NO_MEMBER
      : this.#scene.mistaken(
          { memberId, groupInstanceId: instanceId, generationIdOrMemberEpoch: memberEpoch || -1 },
          epochs
        )
  }

  actions(): Action[] {
    const { dice } = this.#scene.conversation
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
  async notice(): Promise<void> {
    const member = this.#members.find(({ memberEpoch }) => memberEpoch !== 0)
    if (member !== undefined) await this.#heartbeat(member)
  }

  async #heartbeat(member: Member, changes: Partial<Request> = {}): Promise<void> {
    const { dice } = this.#scene.conversation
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
  #repeatEarlier(member: Member): Promise<void> {
    const memberEpoch = this.#scene.conversation.dice.pick([0, ...member.epochs.slice(-3)])
    return this.#send(
      member,
      memberEpoch === 0
        ? this.#join(member)
        : { ...this.#identity(member), memberEpoch, topicPartitions: member.reported }
    )
  }

  async #leave(member: Member): Promise<void> {
    const memberEpoch = member.instanceId !== null && this.#scene.conversation.dice.chance(0.6) ? -2 : -1
    await this.#send(member, { ...this.#identity(member), memberEpoch })
    await this.notice()
  }

  async #send(member: Member, request: Request): Promise<void> {
    const { conversation } = this.#scene
    const version = member.memberId === '' ? 0 : conversation.version(consumerGroupHeartbeat)
    const isJoin = request.memberEpoch === 0
    const caller = isJoin ? this.#scene.caller() : conversation.admin
    const response = await caller.send(consumerGroupHeartbeat, request, version)
    // An invalid request may carry a member id other than that of `member`.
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

  #join(member: Member): Request {
    return {
      ...this.#identity(member),
      memberEpoch: 0,
      rebalanceTimeoutMs: LONG_TIMEOUT_MS,
      ...this.#subscription(),
      rackId: this.#scene.conversation.dice.mostly(null, ['rack']),
      serverAssignor: this.#serverAssignor,
      topicPartitions: []
    }
  }

  #identity({ instanceId, memberEpoch, memberId }: Member): Request {
    return { groupId: this.#scene.groupId, memberId, memberEpoch, instanceId }
  }

  #subscription(): Partial<Request> {
    const { conversation, topics } = this.#scene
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
