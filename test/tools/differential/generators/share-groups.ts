// Generates request sequences for the membership and the offsets of share groups, and for their collisions with groups
// of the other kinds.
//
// Kafka's assignor depends on the hashes of random ids. Only the first member therefore subscribes to the fixture's
// topics. The others subscribe to a topic with one partition, which all of its subscribers get.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import {
  consumerGroupHeartbeat,
  deleteGroups,
  heartbeat,
  joinGroup,
  leaveGroup,
  listGroups
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  describeShareGroupOffsets,
  shareGroupDescribe,
  shareGroupHeartbeat
} from '../../../../src/lib/kafka/messages/share-group-messages.ts'
import type { Received, Sent } from '../../../../src/lib/kafka/schema.ts'
import type { Generator } from '../conversation.ts'
import { FUTURE_EPOCH, GroupFixture, LONG_TIMEOUT_MS, NO_MEMBER, type WeightedAction } from './group-fixture.ts'
import { createTopic, grant, type CreatedTopic } from './setup.ts'
import { configureGroup, joinAll, produceBatch } from './share-setup.ts'
import { ScriptedTransactionalProducer } from './transactional-producer.ts'

type HeartbeatFields = Sent<typeof shareGroupHeartbeat.request>

interface ShareMemberState {
  readonly memberId: string
  /** The epochs since the member has joined. Empty while it is not in the group. */
  epochs: number[]
}

/** Requests that every broker must reject. */
const INVALID: readonly Partial<HeartbeatFields>[] = [
  { groupId: '' },
  { groupId: ' ' },
  { memberId: '' },
  { memberId: ' ' },
  { memberId: 'm'.repeat(37) },
  { rackId: '' },
  { memberEpoch: -2 },
  { memberEpoch: 0, subscribedTopicNames: null },
  { memberEpoch: 0, subscribedTopicNames: [] },
  { memberEpoch: FUTURE_EPOCH },
  { memberEpoch: FUTURE_EPOCH, memberId: 'stranger' },
  { memberEpoch: -1, memberId: 'stranger' }
]

export const SHARE_GROUPS: Generator = {
  name: 'share-groups',
  weight: 2.5,
  async run(c) {
    const { dice } = c
    const fixture = await GroupFixture.create(c)
    const common = await createTopic(c, c.name('common'), 1)
    if (dice.chance(0.7)) await grant(c, 'alice', [['TOPIC', common.name, 'DESCRIBE']])
    if (dice.chance(0.2)) await configureGroup(c, fixture.groupId, { 'share.heartbeat.interval.ms': '7000' })
    await produceBatch(c, fixture.topics[0]!.name, 0, 4)
    const group = new ScriptedShareGroup(fixture, common)
    const producer = dice.chance(0.2) ? new ScriptedTransactionalProducer(fixture) : undefined
    await producer?.initialize()
    // Usually the id belongs to a share group. Otherwise the first request decides the kind of the group.
    if (dice.chance(0.85)) await group.initialize()
    const others = [
      ...fixture.offsetActions(() => NO_MEMBER),
      ...(producer?.offsetActions(() => NO_MEMBER) ?? []),
      ...fixture.adminActions().map(([weight, run]): WeightedAction => [2 * weight, () => group.disturb(run)]),
      ...otherProtocolActions(fixture)
    ]
    await c.repeat(20, 45, [
      ...group.memberActions(),
      ...group.offsetActions(),
      ...describeActions(fixture),
      ...others.map(([weight, run]): WeightedAction => [weight / 4, run]),
      [0.7, () => group.disturb(() => fixture.caller().send(deleteGroups, { groupsNames: [fixture.groupId] }))],
      [0.7, () => fixture.changeTopic().then(() => group.initialize())]
    ])
  }
}

class ScriptedShareGroup {
  readonly #fixture: GroupFixture
  readonly #common: CreatedTopic
  readonly #members: readonly ShareMemberState[]
  /** False if Kafka may have to create delivery states before it assigns their partitions. */
  #isInitialized = false

  constructor(fixture: GroupFixture, common: CreatedTopic) {
    this.#fixture = fixture
    this.#common = common
    this.#members = fixture.conversation.dice.times(1, 4, (index) => ({ memberId: `m${index}`, epochs: [] }))
  }

  async initialize(): Promise<void> {
    const { conversation, groupId, topics } = this.#fixture
    const first = this.#members[0]!
    const response = await joinAll(conversation, groupId, first.memberId, [...topics, this.#common])
    this.#isInitialized = response.errorCode === 0
    first.epochs = this.#isInitialized ? [response.memberEpoch] : []
  }

  /** Runs an action that may delete delivery states, which it can do only while the group is empty. */
  async disturb(action: () => Promise<unknown>): Promise<void> {
    await action()
    this.#isInitialized &&= this.#active.length > 0
  }

  memberActions(): WeightedAction[] {
    const { dice } = this.#fixture.conversation
    const some = () => dice.pick(this.#members)
    const withMember = (changes: (member: ShareMemberState) => Partial<HeartbeatFields>) => () => {
      const member = some()
      return this.#heartbeat(member, changes(member))
    }
    return [
      [5, withMember(() => ({}))],
      [2, withMember((member) => ({ subscribedTopicNames: dice.mostly(this.#subscription(member), [[]], 0.1) }))],
      [0.5, withMember(() => ({ rackId: 'rack' }))],
      [1.5, withMember((member) => ({ memberEpoch: dice.pick([0, ...member.epochs.slice(-3)]) }))],
      [1.5, withMember(() => dice.pick(INVALID))],
      [1, () => this.#leave(some())],
      [1.5, () => this.#leaveAll()]
    ]
  }

  offsetActions(): WeightedAction[] {
    const fixture = this.#fixture
    const { dice } = fixture.conversation
    const groupId = () => dice.mostly(fixture.someGroupId(), [''], 0.03)
    const whenEmpty = (action: () => Promise<unknown>) => async () => {
      if (dice.chance(0.6)) await this.#leaveAll()
      await this.disturb(action)
    }
    const alter = () =>
      fixture.caller().send(alterShareGroupOffsets, {
        groupId: groupId(),
        topics: fixture.somePartitions().map(({ name, indexes }) => ({
          topicName: name,
          partitions: indexes.map((partitionIndex) => ({
            partitionIndex,
            startOffset: dice.mostly(0, [1, 1, 4, 4, 100, -1, -1, -5], 0.4)
          }))
        }))
      })
    const remove = () =>
      fixture.caller().send(deleteShareGroupOffsets, {
        groupId: groupId(),
        topics: fixture.somePartitions().map(({ name }) => ({ topicName: name }))
      })
    return [
      [2, whenEmpty(alter)],
      [1, whenEmpty(remove)]
    ]
  }

  get #active(): ShareMemberState[] {
    return this.#members.filter(({ epochs }) => epochs.length > 0)
  }

  async #heartbeat(member: ShareMemberState, changes: Partial<HeartbeatFields> = {}): Promise<void> {
    if (!this.#isInitialized) await this.initialize()
    const memberEpoch = changes.memberEpoch ?? member.epochs.at(-1) ?? 0
    const request = {
      groupId: this.#fixture.groupId,
      memberId: member.memberId,
      memberEpoch,
      subscribedTopicNames: memberEpoch === 0 ? this.#subscription(member) : null,
      ...changes
    }
    const caller = request.subscribedTopicNames === null ? this.#fixture.conversation.admin : this.#fixture.caller()
    this.#update(member, await caller.send(shareGroupHeartbeat, request))
  }

  #update(member: ShareMemberState, { errorCode, memberEpoch }: Received<typeof shareGroupHeartbeat.response>): void {
    if (errorCode === ErrorCode.NONE && !member.epochs.includes(memberEpoch)) member.epochs.push(memberEpoch)
  }

  async #leave(member: ShareMemberState): Promise<void> {
    await this.#sendLeave(member)
    // Kafka computes assignments only during a heartbeat.
    const [other] = this.#active
    if (other !== undefined) await this.#heartbeat(other)
  }

  async #leaveAll(): Promise<void> {
    for (const member of this.#active) await this.#sendLeave(member)
  }

  async #sendLeave(member: ShareMemberState): Promise<void> {
    const { conversation, groupId } = this.#fixture
    await conversation.admin.send(shareGroupHeartbeat, { groupId, memberId: member.memberId, memberEpoch: -1 })
    member.epochs = []
  }

  #subscription(member: ShareMemberState): string[] {
    const { conversation, topics } = this.#fixture
    const { dice } = conversation
    return [
      ...(member === this.#members[0] ? dice.some([...topics, this.#common]) : [this.#common]).map(({ name }) => name),
      ...dice.mostly([], [[conversation.name('none')]], 0.1)
    ]
  }
}

function describeActions(fixture: GroupFixture): WeightedAction[] {
  const { conversation, groupId } = fixture
  const { dice } = conversation
  const groupIds = () => [groupId, ...dice.mostly([], [[conversation.name('other')], ['']], 0.25)]
  const topics = () =>
    dice.chance(0.4)
      ? dice.mostly(null, [[]])
      : fixture
          .somePartitions()
          .map(({ name, indexes }) => ({
            topicName: name,
            // Kafka takes longer than the response timeout to describe a partition that its topic does not have.
            partitions: indexes.filter(
              (index) => index < (fixture.topics.find((one) => one.name === name)?.partitions ?? 9)
            )
          }))
          .filter(({ partitions }) => partitions.length > 0)
  return [
    [
      3,
      () =>
        fixture
          .caller()
          .send(shareGroupDescribe, { groupIds: groupIds(), includeAuthorizedOperations: dice.chance(0.5) })
    ],
    [
      3,
      () =>
        fixture
          .caller()
          .send(describeShareGroupOffsets, { groups: groupIds().map((id) => ({ groupId: id, topics: topics() })) })
    ],
    [
      1,
      () =>
        fixture.caller().send(listGroups, {
          statesFilter: dice.some(['Stable', 'empty'], 0, 1),
          typesFilter: dice.some(['share', 'Share', 'consumer'], 0, 2)
        })
    ]
  ]
}

/** Returns the requests of applications that use the same group id with another protocol. */
function otherProtocolActions({ conversation, groupId, topics }: GroupFixture): WeightedAction[] {
  const { admin, dice } = conversation
  const memberId = 'consumer'
  const consume = async () => {
    const subscription = { subscribedTopicNames: [topics[0]!.name], topicPartitions: [] }
    const request = { groupId, memberId, memberEpoch: 0, rebalanceTimeoutMs: LONG_TIMEOUT_MS, ...subscription }
    await admin.send(consumerGroupHeartbeat, request)
    await admin.send(consumerGroupHeartbeat, { groupId, memberId, memberEpoch: -1 })
  }
  const join = {
    groupId,
    memberId: '',
    sessionTimeoutMs: LONG_TIMEOUT_MS,
    rebalanceTimeoutMs: LONG_TIMEOUT_MS,
    protocolType: 'connect',
    protocols: [{ name: 'default', metadata: Buffer.from('metadata') }]
  }
  return [
    [4, dice.pick<() => Promise<unknown>>([consume, () => admin.send(joinGroup, join, dice.int(0, 3))])],
    [1, () => admin.send(heartbeat, { groupId, memberId: 'm0', generationId: FUTURE_EPOCH })],
    [1, () => admin.send(leaveGroup, { groupId, memberId: 'm0', members: [{ memberId: 'm0' }] })]
  ]
}
