// The fixture for coordinator tests. It provides topics, a group, a transactional id, and a user who may lack some
// permissions. It also sends the offset management and group administration requests, which are the same for both group
// protocols.

import {
  consumerGroupDescribe,
  deleteGroups,
  describeGroups,
  findCoordinator,
  listGroups,
  offsetCommit,
  offsetDelete,
  offsetFetch
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import { createPartitions, deleteTopics } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import type { Connection, Conversation } from '../conversation.ts'
import { createTopic, grant, ONE_SEGMENT, UNKNOWN_TOPIC_ID, type Permission, type CreatedTopic } from './setup.ts'

/** The fields that identify the sender of a group request. */
export interface SenderIdentity {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly generationIdOrMemberEpoch: number
}

export type WeightedAction = readonly [weight: number, run: () => Promise<unknown>]

export const NO_MEMBER: SenderIdentity = { memberId: '', groupInstanceId: null, generationIdOrMemberEpoch: -1 }
/** A generation or member epoch that no group reaches. */
export const FUTURE_EPOCH = 1_000_000
/** A timeout that is longer than any conversation. */
export const LONG_TIMEOUT_MS = 600_000

export class GroupFixture {
  readonly conversation: Conversation
  readonly groupId: string
  readonly transactionalId: string
  readonly topics: CreatedTopic[] = []
  /** The topics that have been deleted, plus one topic that never existed. */
  readonly #missing: CreatedTopic[]
  readonly #user: Connection
  #lastOffset = 0

  private constructor(conversation: Conversation, user: Connection) {
    this.conversation = conversation
    this.groupId = conversation.name('group')
    this.transactionalId = conversation.name('txn')
    this.#missing = [{ name: conversation.name('none'), topicId: UNKNOWN_TOPIC_ID, partitions: 1 }]
    this.#user = user
  }

  static async create(conversation: Conversation): Promise<GroupFixture> {
    const { dice } = conversation
    const isRestricted = dice.chance(0.35)
    const fixture = new GroupFixture(conversation, isRestricted ? conversation.connect('alice') : conversation.admin)
    for (const name of ['a', 'b']) {
      fixture.topics.push(await createTopic(conversation, conversation.name(name), dice.int(1, 3), ONE_SEGMENT))
    }
    const rights: Permission[] = [
      ...(['READ', 'DESCRIBE', 'DELETE'] as const).map((one): Permission => ['GROUP', fixture.groupId, one]),
      ...(['WRITE', 'DESCRIBE'] as const).map((one): Permission => ['TRANSACTIONAL_ID', fixture.transactionalId, one]),
      ...fixture.topics.flatMap(({ name }) =>
        (['READ', 'WRITE', 'DESCRIBE'] as const).map((one): Permission => ['TOPIC', name, one])
      )
    ]
    const share = dice.pick([0.3, 0.6, 0.8])
    if (isRestricted)
      await grant(
        conversation,
        'alice',
        rights.filter(() => dice.chance(share))
      )
    return fixture
  }

  /** Returns a random connection. Use it only for requests that the broker responds to immediately. */
  caller(): Connection {
    return this.conversation.dice.chance(0.4) ? this.#user : this.conversation.admin
  }

  someGroupId(): string {
    return this.conversation.dice.mostly(this.groupId, this.#otherGroupIds, 0.06)
  }

  /** Returns distinct random topics and partitions, a few of which do not exist. */
  somePartitions(): (CreatedTopic & { readonly indexes: readonly number[] })[] {
    const { dice } = this.conversation
    return dice
      .some(this.topics)
      .map((topic) => dice.mostly(topic, this.#missing, 0.12))
      .filter(({ name }, index, all) => all.findIndex((other) => other.name === name) === index)
      .map((topic) => ({
        ...topic,
        indexes: [
          ...dice.some(Array.from({ length: topic.partitions }, (_, index) => index)),
          ...dice.mostly([], [[9], [-1]], 0.08)
        ]
      }))
  }

  someOffsets() {
    const { dice } = this.conversation
    return this.somePartitions().map(({ name, topicId, indexes }) => ({
      name,
      topicId,
      partitions: indexes.map((partitionIndex) => ({
        partitionIndex,
        committedOffset: dice.mostly(++this.#lastOffset, [-1, 0, -7], 0.08),
        committedLeaderEpoch: dice.mostly(-1, [0, 3, -5]),
        committedMetadata: dice.chance(0.02) ? 'x'.repeat(4097) : dice.pick(['', null, 'note'])
      }))
    }))
  }

  /** Returns `identity`, occasionally with one wrong field. `epochs` lists the group's earlier epochs. */
  withRandomError(identity: SenderIdentity, epochs: readonly number[]): SenderIdentity {
    const { dice } = this.conversation
    if (dice.chance(0.2)) {
      return { ...identity, generationIdOrMemberEpoch: dice.pick([FUTURE_EPOCH, ...epochs.slice(-3, -1)]) }
    }
    return {
      ...identity,
      ...dice.mostly<Partial<SenderIdentity>>({}, [
        { memberId: 'stranger' },
        { memberId: '' },
        { groupInstanceId: 'stranger' },
        { groupInstanceId: null },
        { generationIdOrMemberEpoch: -1 }
      ])
    }
  }

  offsetActions(sender: () => SenderIdentity): WeightedAction[] {
    const { dice } = this.conversation
    return [
      [
        3,
        () =>
          this.caller().send(offsetCommit, {
            groupId: this.someGroupId(),
            ...sender(),
            retentionTimeMs: dice.pick([-1, LONG_TIMEOUT_MS]),
            topics: this.someOffsets()
          })
      ],
      [3, () => this.#fetchOffsets(dice.chance(0.5) ? sender() : undefined)],
      [
        1,
        () =>
          this.caller().send(offsetDelete, {
            groupId: this.someGroupId(),
            topics: this.somePartitions().map(({ name, indexes }) => ({
              name,
              partitions: indexes.map((partitionIndex) => ({ partitionIndex }))
            }))
          })
      ]
    ]
  }

  adminActions(): WeightedAction[] {
    const { dice } = this.conversation
    const groupIds = () => [this.groupId, ...dice.some(this.#otherGroupIds, 0, 1)]
    return [
      [
        1,
        () => this.caller().send(describeGroups, { groups: groupIds(), includeAuthorizedOperations: dice.chance(0.5) })
      ],
      [
        1,
        () =>
          this.caller().send(consumerGroupDescribe, {
            groupIds: groupIds(),
            includeAuthorizedOperations: dice.chance(0.5)
          })
      ],
      [
        1,
        () =>
          this.caller().send(listGroups, {
            statesFilter: dice.some(['Stable', 'empty', 'PreparingRebalance', 'Reconciling', 'unknown'], 0, 2),
            typesFilter: dice.some(['classic', 'Consumer', 'unknown'], 0, 1)
          })
      ],
      [
        0.5,
        () =>
          this.caller().send(deleteGroups, {
            groupsNames: [dice.mostly(this.groupId, [this.conversation.name('other')])]
          })
      ],
      [
        0.5,
        () => {
          const keys = [this.groupId, this.transactionalId]
          return this.caller().send(findCoordinator, {
            keyType: dice.int(0, 1),
            key: dice.pick(keys),
            coordinatorKeys: dice.some(keys)
          })
        }
      ]
    ]
  }

  /** Picks a topic, and either adds a partition to it or deletes and re-creates the topic. */
  async changeTopic(): Promise<void> {
    const { admin, dice } = this.conversation
    const index = dice.int(0, this.topics.length - 1)
    const topic = this.topics[index]!
    if (dice.chance(0.4)) {
      const partitions = topic.partitions + 1
      await admin.send(createPartitions, {
        topics: [{ name: topic.name, count: partitions, assignments: null }],
        timeoutMs: 30_000,
        validateOnly: false
      })
      this.topics[index] = { ...topic, partitions }
      return
    }
    await admin.send(deleteTopics, { topicNames: [topic.name], timeoutMs: 30_000 }, 5)
    this.#missing.push(topic)
    this.topics[index] = await createTopic(this.conversation, topic.name, dice.int(1, 3), ONE_SEGMENT)
  }

  get #otherGroupIds(): readonly string[] {
    return [this.conversation.name('other')]
  }

  #fetchOffsets(sender: SenderIdentity | undefined): Promise<unknown> {
    const { dice } = this.conversation
    const version = this.conversation.version(offsetFetch)
    const topics =
      version > 1 && dice.chance(0.3)
        ? null
        : this.somePartitions().map(({ name, topicId, indexes }) => ({ name, topicId, partitionIndexes: indexes }))
    const group = { groupId: this.someGroupId(), topics }
    const member = { memberId: sender?.memberId ?? null, memberEpoch: sender?.generationIdOrMemberEpoch ?? -1 }
    return this.caller().send(
      offsetFetch,
      { ...group, groups: [{ ...group, ...member }], requireStable: dice.chance(0.5) },
      version
    )
  }
}
