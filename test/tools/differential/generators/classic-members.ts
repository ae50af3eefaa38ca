// Simulates members of a classic protocol group. Each member has its own connection, because a pending JoinGroup or
// SyncGroup request blocks its connection.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { writeConsumerAssignment, writeConsumerSubscription } from '../../../../src/lib/kafka/consumer-protocol.ts'
import {
  describeGroups,
  heartbeat,
  joinGroup,
  leaveGroup,
  syncGroup
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import type { Received } from '../../../../src/lib/kafka/schema.ts'
import type { Connection } from '../conversation.ts'
import {
  LONG_TIMEOUT_MS,
  NO_MEMBER,
  type WeightedAction,
  type GroupFixture,
  type SenderIdentity
} from './group-fixture.ts'

/** The first API versions that support instance ids (static membership). */
const STATIC_FROM = { join: 5, others: 3 }
const KNOWN_IDS_FROM = 4
/**
 * The protocol lists that members may send. All lists use the same order of preference to avoid a tied vote, which
 * Kafka resolves by hashing the protocol names.
 */
const PROTOCOLS = [['range', 'sticky'], ['sticky'], ['other'], []]

interface ClassicMemberState {
  readonly connection: Connection
  readonly groupInstanceId: string | null
  memberId: string
  generationId: number
  protocolName: string
  topics: readonly string[]
  /** The member ids in this member's last JoinGroup response. */
  followers: readonly string[]
  needsSync: boolean
  pending: { readonly hasResponse: () => boolean; readonly receive: () => Promise<void> } | undefined
}

export class ClassicMembers {
  readonly #fixture: GroupFixture
  readonly #members: readonly ClassicMemberState[]
  readonly #generations: number[] = []
  #state = 'Dead'

  /** Creates one member for each instance id. A null id creates a dynamic member. */
  constructor(fixture: GroupFixture, instanceIds: readonly (string | null)[]) {
    const { conversation } = fixture
    this.#fixture = fixture
    this.#members = instanceIds.map((groupInstanceId) => ({
      connection: conversation.connect('admin'),
      groupInstanceId,
      memberId: '',
      generationId: -1,
      protocolName: 'range',
      topics: this.#someTopics(),
      followers: [],
      needsSync: false,
      pending: undefined
    }))
  }

  sender(): SenderIdentity {
    const { dice } = this.#fixture.conversation
    return dice.chance(0.2) ? NO_MEMBER : this.#identity(dice.pick(this.#members))
  }

  actions(): WeightedAction[] {
    const { dice } = this.#fixture.conversation
    const withIdle = (act: (member: ClassicMemberState) => Promise<unknown>) => async () => {
      const idle = this.#members.filter(({ pending }) => pending === undefined)
      if (idle.length > 0) await act(dice.pick(idle))
    }
    return [
      [3, () => this.rebalance()],
      [3, withIdle((member) => this.#join(member, true))],
      [2, withIdle((member) => this.#sync(member, this.#identity(member)))],
      [3, () => this.#heartbeat()],
      [1.5, withIdle((member) => this.#leave(member))]
    ]
  }

  /** Makes every member send the JoinGroup or SyncGroup request that a correct client would send next. */
  async rebalance(): Promise<void> {
    const { dice } = this.#fixture.conversation
    for (const member of dice.some(this.#members, this.#members.length)) {
      if (member.pending === undefined && !member.needsSync) await this.#join(member, false)
    }
    for (const member of dice.some(this.#members, this.#members.length)) {
      if (member.pending === undefined && member.needsSync) await this.#sync(member, identityOf(member))
    }
  }

  async #join(member: ClassicMemberState, mayVary: boolean): Promise<void> {
    const { conversation, groupId } = this.#fixture
    const { dice } = conversation
    const vary = <T>(usual: T, unusual: readonly T[], probability: number) =>
      dice.mostly(usual, unusual, mayVary ? probability : 0)
    const { groupInstanceId } = member
    // Simulate the restart of a static member by clearing its member id. Its subscription stays the same, because Weir
    // intentionally handles a changed subscription differently from Kafka.
    if (groupInstanceId !== null) member.memberId = vary(member.memberId, [''], 0.4)
    else member.topics = vary(member.topics, [this.#someTopics()], 0.2)
    const metadata = writeConsumerSubscription({ topics: member.topics, userData: null }, 1)
    const version = conversation.version(joinGroup, groupInstanceId === null ? 0 : STATIC_FROM.join)
    const request = {
      groupId: vary(groupId, [''], 0.03),
      groupInstanceId,
      sessionTimeoutMs: vary(LONG_TIMEOUT_MS, [1, 2e9], 0.05),
      rebalanceTimeoutMs: LONG_TIMEOUT_MS,
      protocolType: vary('consumer', ['connect', ''], 0.08),
      reason: null,
      protocols: vary(['range'], PROTOCOLS, 0.25).map((name) => ({ name, metadata }))
    }
    if (member.memberId === '' && groupInstanceId === null && version >= KNOWN_IDS_FROM) {
      const first = await member.connection.send(joinGroup, { ...request, memberId: '' }, version)
      if (first.errorCode !== ErrorCode.MEMBER_ID_REQUIRED) return
      member.memberId = first.memberId
    }
    const complete = { ...request, memberId: member.memberId }
    if (this.#state === 'Dead' || this.#state === 'Empty') {
      this.#handleJoinResponse(member, await member.connection.send(joinGroup, complete, version))
    } else {
      const started = await member.connection.start(joinGroup, complete, version)
      member.pending = {
        hasResponse: () => started.hasResponse,
        receive: async () => {
          this.#handleJoinResponse(member, await started.response())
        }
      }
    }
    await this.#settle()
  }

  #handleJoinResponse(member: ClassicMemberState, response: Received<typeof joinGroup.response>): void {
    const { errorCode, generationId, memberId, members, protocolName } = response
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_INSTANCE_ID) member.memberId = ''
    if (errorCode !== 0) return
    Object.assign(member, { generationId, memberId, protocolName, needsSync: true })
    member.followers = members.map((one) => one.memberId)
    if (!this.#generations.includes(generationId)) this.#generations.push(generationId)
  }

  /** Sends SyncGroup. The leader assigns one partition to each of the first two members. */
  async #sync(member: ClassicMemberState, identity: SenderIdentity): Promise<void> {
    const { conversation, groupId, topics } = this.#fixture
    const { dice } = conversation
    const assignments = member.followers.slice(0, topics.length).map((memberId, index) => ({
      memberId,
      assignment: writeConsumerAssignment(
        { assignedPartitions: [{ topic: topics[index]!.name, partitions: [0] }], userData: null },
        1
      )
    }))
    const started = await member.connection.start(
      syncGroup,
      {
        groupId,
        ...identity,
        generationId: identity.generationIdOrMemberEpoch,
        assignments,
        protocolType: dice.mostly('consumer', ['connect', null], 0.04),
        protocolName: dice.mostly(member.protocolName, ['other', null], 0.04)
      },
      conversation.version(syncGroup, member.groupInstanceId === null ? 0 : STATIC_FROM.others)
    )
    member.needsSync = false
    member.pending = {
      hasResponse: () => started.hasResponse,
      receive: async () => {
        await started.response()
      }
    }
    await this.#settle()
  }

  #heartbeat(): Promise<unknown> {
    const {
      conversation: { dice },
      groupId
    } = this.#fixture
    const identity = this.#identity(dice.pick(this.#members))
    return this.#fixture.caller().send(heartbeat, {
      groupId: dice.mostly(groupId, ['', `${groupId}-none`], 0.05),
      ...identity,
      generationId: identity.generationIdOrMemberEpoch
    })
  }

  async #leave(member: ClassicMemberState): Promise<void> {
    const {
      conversation: { dice },
      groupId
    } = this.#fixture
    const members = [member, ...dice.some(this.#members, 0, 1).filter((other) => other.pending === undefined)]
      .map((one) => this.#identity(one))
      .map(({ memberId, groupInstanceId }) => ({ memberId, groupInstanceId }))
    await this.#fixture.caller().send(leaveGroup, {
      groupId: dice.mostly(groupId, ['', `${groupId}-none`], 0.05),
      memberId: members[0]!.memberId,
      members
    })
    await this.#settle()
  }

  /** Waits until the group has stopped changing, and receives the responses that have arrived. */
  async #settle(): Promise<void> {
    const { conversation, groupId } = this.#fixture
    this.#state = (await conversation.admin.poll(describeGroups, { groups: [groupId] })).groups[0]!.groupState
    for (const member of this.#members) {
      if (member.pending?.hasResponse() !== true) continue
      await member.pending.receive()
      member.pending = undefined
    }
  }

  #identity(member: ClassicMemberState): SenderIdentity {
    return this.#fixture.withRandomError(identityOf(member), this.#generations)
  }

  #someTopics(): readonly string[] {
    return this.#fixture.conversation.dice.some(this.#fixture.topics).map(({ name }) => name)
  }
}

function identityOf({ generationId, groupInstanceId, memberId }: ClassicMemberState): SenderIdentity {
  return { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId }
}
