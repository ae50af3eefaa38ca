// Generates request sequences in which several members of a share group fetch and acknowledge records.
//
// A fetch that does not wait has a predictable result only if the broker has loaded the partition's delivery state. A
// separate session therefore loads each partition first, and stays open so that the state is not unloaded.

import { deleteRecords } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { deleteTopics } from '../../../../src/lib/kafka/messages/topic-messages.ts'
import {
  alterShareGroupOffsets,
  describeShareGroupOffsets,
  shareGroupHeartbeat
} from '../../../../src/lib/kafka/messages/share-group-messages.ts'
import { AcknowledgeTypeCode, ShareAcquireMode, ShareSessionEpoch } from '../../../../src/lib/kafka/share-protocol.ts'
import type { Conversation, Generator } from '../conversation.ts'
import { GroupFixture, type WeightedAction } from './group-fixture.ts'
import { createTopic, ONE_SEGMENT, UNKNOWN_TOPIC_ID, type CreatedTopic } from './setup.ts'
import {
  FETCH_NOTHING,
  inPartition,
  isSamePartition,
  LONG_WAIT_MS,
  ScriptedShareSession,
  type AcknowledgedTopics,
  type AcknowledgeFields,
  type AcknowledgementBatch,
  type FetchFields,
  type SharePartitionId
} from './share-session.ts'
import { configureGroup, indexesOf, joinAll, produceBatch } from './share-setup.ts'
import { ScriptedTransactionalProducer } from './transactional-producer.ts'

const { ACCEPT, GAP, REJECT, RELEASE, RENEW } = AcknowledgeTypeCode

/**
 * - `whole`: fetches get everything that is available, from several partitions.
 * - `transactions`: the same, with a transactional producer.
 * - `batches`, `records`: fetches have a soft or a strict limit. They read one partition, because the order in which a
 *   broker tries partitions is arbitrary.
 */
type FetchStyle = 'whole' | 'transactions' | 'batches' | 'records'

/** Requests that every broker must reject. */
const INVALID: readonly Partial<AcknowledgeFields>[] = [
  { groupId: null },
  { memberId: null },
  { memberId: '' },
  { memberId: 'm'.repeat(37) },
  { memberId: 'stranger', shareSessionEpoch: 1 },
  { memberId: 'stranger', shareSessionEpoch: ShareSessionEpoch.CLOSE },
  { shareSessionEpoch: 1_000 },
  { shareSessionEpoch: -2 }
]

export const SHARE_DELIVERY: Generator = {
  name: 'share-delivery',
  weight: 3.5,
  async run(c) {
    const { dice } = c
    const fixture = await GroupFixture.create(c)
    const style = dice.pick(['whole', 'transactions', 'batches', 'records'])
    const reset = dice.mostly('earliest', ['latest', 'by_duration:P9000D'], 0.25)
    await configureGroup(c, fixture.groupId, {
      'share.auto.offset.reset': reset,
      'share.delivery.count.limit': dice.mostly('10', ['2', '3', '5'], 0.4),
      'share.isolation.level': dice.mostly('read_committed', ['read_uncommitted'], 0.3),
      'share.record.lock.duration.ms': '60000',
      'share.renew.acknowledge.enable': String(dice.chance(0.85))
    })
    const consumers = new ShareConsumers(fixture, style, reset === 'latest')
    await consumers.load(fixture.topics)
    const producer = style === 'transactions' ? new ScriptedTransactionalProducer(fixture) : undefined
    await producer?.initialize()
    await c.repeat(25, 50, [
      ...consumers.actions(),
      ...(producer?.writeActions() ?? []),
      [1.5, () => c.admin.send(describeShareGroupOffsets, { groups: [{ groupId: fixture.groupId, topics: null }] })]
    ])
  }
}

class ShareConsumers {
  readonly #c: Conversation
  readonly #fixture: GroupFixture
  readonly #style: FetchStyle
  readonly #startsAtLatest: boolean
  readonly #loader: ScriptedShareSession
  readonly #sessions: readonly ScriptedShareSession[]
  /** Partitions that do not exist. */
  readonly #missing: SharePartitionId[] = []

  constructor(fixture: GroupFixture, style: FetchStyle, startsAtLatest: boolean) {
    const { conversation: c, groupId, topics } = fixture
    this.#c = c
    this.#fixture = fixture
    this.#style = style
    this.#startsAtLatest = startsAtLatest
    this.#loader = new ScriptedShareSession(c.admin, groupId, 'loader')
    this.#sessions = c.dice.times(1, 3, (index) => {
      const user = fixture.caller() === c.admin ? 'admin' : 'alice'
      return new ScriptedShareSession(c.connect(user), groupId, `m${index}`)
    })
    this.#missing.push(...[9, -1].map((partitionIndex) => ({ topicId: topics[0]!.topicId, partitionIndex })))
    // An unknown id usually ends the comparison, because Kafka fails with an internal error.
    if (c.dice.chance(0.2)) this.#missing.push({ topicId: UNKNOWN_TOPIC_ID, partitionIndex: 0 })
  }

  async load(topics: readonly CreatedTopic[]): Promise<void> {
    const c = this.#c
    const loader = this.#loader
    const { groupId } = this.#fixture
    const ids = this.#readable(topics)
    for (const { name, partitionIndex } of ids) await produceBatch(c, name, partitionIndex, 3)
    const isReset = c.dice.chance(0.25)
    if (isReset) {
      const partitionsOf = (topic: CreatedTopic) =>
        ids
          .filter(({ topicId }) => topicId === topic.topicId)
          .map(({ partitionIndex }) => ({ partitionIndex, startOffset: c.dice.int(0, 2) }))
      await c.admin.send(alterShareGroupOffsets, {
        groupId,
        topics: topics
          .map((topic) => ({ topicName: topic.name, partitions: partitionsOf(topic) }))
          .filter(({ partitions }) => partitions.length > 0)
      })
    }
    await joinAll(c, groupId, 'loader', topics)
    const isEmpty = this.#startsAtLatest && !isReset
    for (const id of ids) {
      await loader.fetch({ shareSessionEpoch: 0, topics: inPartition(id), maxWaitMs: isEmpty ? 200 : LONG_WAIT_MS })
      if (!isEmpty) await loader.acknowledge({ topics: this.#acknowledgements(loader, [ACCEPT], true) })
    }
    await c.admin.send(shareGroupHeartbeat, { groupId, memberId: 'loader', memberEpoch: -1 })
  }

  actions(): WeightedAction[] {
    const { dice } = this.#c
    const some = (run: (session: ScriptedShareSession) => Promise<void>) => async () => {
      const session = dice.pick(this.#sessions)
      if (session.epoch === 0 && dice.chance(0.9)) await this.#fetch(session)
      await run(session)
    }
    return [
      [this.#style === 'transactions' ? 1 : 7, () => this.#produce()],
      [7, some((session) => this.#fetch(session))],
      [5, some((session) => this.#acknowledge(session))],
      [1, some((session) => this.#renew(session))],
      [2, some((session) => this.#acknowledgeWrongly(session))],
      [1, some((session) => this.#sendInvalid(session))],
      [1, some((session) => this.#close(session))],
      [0.5, some((session) => this.#forget(session))],
      [0.2, () => this.#deleteRecords()],
      [0.2, () => this.#recreateTopic()]
    ]
  }

  #readable(topics: readonly CreatedTopic[] = this.#fixture.topics) {
    const all = topics.flatMap((topic) => indexesOf(topic).map((partitionIndex) => ({ ...topic, partitionIndex })))
    return this.#style === 'batches' || this.#style === 'records' ? all.slice(0, 1) : all
  }

  #somePartition() {
    const all = this.#readable()
    return this.#c.dice.mostly(all[0]!, all, 0.4)
  }

  #produce(): Promise<unknown> {
    const { name, partitionIndex } = this.#somePartition()
    return produceBatch(this.#c, name, partitionIndex, this.#c.dice.int(1, 4))
  }

  #fetch(session: ScriptedShareSession): Promise<void> {
    const { dice } = this.#c
    // Whether Kafka delivers a released record again in the same response depends on timing.
    const acks = session.epoch > 0 && dice.chance(0.5) ? this.#acknowledgements(session, [ACCEPT, ACCEPT, REJECT]) : []
    const reopens = acks.length === 0 && session.held.length === 0 && dice.chance(0.1)
    const added = dice.mostly(dice.some(this.#readable(), 0, 6), [[dice.pick(this.#missing)]], 0.08)
    const topics = acks.length > 0 ? acks : byTopic(session.epoch === 0 || reopens ? this.#readable() : added)
    const isStrict = this.#style === 'records'
    const limits: Partial<FetchFields> = isStrict
      ? { shareAcquireMode: ShareAcquireMode.RECORD_LIMIT, maxRecords: dice.int(1, 4) }
      : this.#style === 'batches'
        ? dice.mostly<Partial<FetchFields>>({ maxRecords: dice.int(1, 5) }, [{ maxBytes: 1 }], 0.2)
        : { batchSize: dice.pick([1, 500]) }
    return session.fetch(
      {
        topics,
        ...limits,
        ...dice.mostly<Partial<FetchFields>>({}, [{ maxRecords: 0 }, { maxBytes: 0 }], 0.05),
        ...(reopens && { shareSessionEpoch: 0 })
      },
      isStrict ? 2 : undefined
    )
  }

  #acknowledge(session: ScriptedShareSession): Promise<void> {
    return this.#send(session, { topics: this.#acknowledgements(session, [ACCEPT, RELEASE, RELEASE, REJECT, GAP]) })
  }

  #renew(session: ScriptedShareSession): Promise<void> {
    const { dice } = this.#c
    const topics = this.#acknowledgements(session, [RENEW, RENEW, ACCEPT])
    return this.#send(session, { topics, isRenewAck: dice.chance(0.85) }, dice.mostly(2, [1]))
  }

  #acknowledgeWrongly(session: ScriptedShareSession): Promise<void> {
    const { dice } = this.#c
    const held = this.#sessions.flatMap((one) => one.held)
    if (held.length === 0 && dice.chance(0.8)) return this.#fetch(session)
    const { offset, ...id } = held.length > 0 ? dice.pick(held) : { ...this.#somePartition(), offset: dice.int(0, 5) }
    const batch = (first: number, last: number, ...acknowledgeTypes: number[]) => ({
      firstOffset: offset + first,
      lastOffset: offset + last,
      acknowledgeTypes
    })
    const batches = dice.pick([
      [batch(0, 0, ACCEPT)],
      [batch(-1, 1, ACCEPT)],
      [batch(-2, -1, RELEASE)],
      [batch(0, 1_000, ACCEPT)],
      [batch(1_000, 1_000, ACCEPT)],
      [batch(1, 0, ACCEPT)],
      [batch(0, 0)],
      [batch(0, 0, 9)],
      [batch(0, 2, ACCEPT, ACCEPT)],
      [batch(0, 0, ACCEPT), batch(0, 0, ACCEPT)],
      [batch(1, 1, ACCEPT), batch(0, 0, ACCEPT)],
      [batch(0, 0, ACCEPT), batch(1_000, 1_000, ACCEPT)]
    ])
    return this.#send(session, { topics: inPartition(dice.mostly(id, this.#missing), batches) })
  }

  #sendInvalid(session: ScriptedShareSession): Promise<void> {
    const { dice } = this.#c
    const accept = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [ACCEPT] }]
    if (dice.chance(0.1)) return session.fetch({ isRenewAck: true }, 2)
    const opening = { shareSessionEpoch: ShareSessionEpoch.OPEN, topics: inPartition(this.#somePartition(), accept) }
    return this.#send(session, dice.pick([...INVALID, opening]))
  }

  async #close(session: ScriptedShareSession): Promise<void> {
    const { dice } = this.#c
    if (dice.chance(0.3)) await session.disconnect()
    else {
      const topics = dice.chance(0.5) ? this.#acknowledgements(session, [ACCEPT, RELEASE]) : []
      await this.#send(session, { topics, shareSessionEpoch: ShareSessionEpoch.CLOSE })
    }
    // Kafka releases the member's records in the background.
    await this.#c.sleep(30)
  }

  #forget(session: ScriptedShareSession): Promise<void> {
    const id = this.#somePartition()
    // Kafka does not release the records of a forgotten partition when the session closes.
    const partitions = session.held.some((one) => isSamePartition(one, id)) ? [] : [id.partitionIndex]
    return session.fetch({ ...FETCH_NOTHING, forgottenTopicsData: [{ topicId: id.topicId, partitions }] })
  }

  /** Sends acknowledgements in either of the two APIs. */
  #send(session: ScriptedShareSession, fields: Partial<AcknowledgeFields>, version?: number): Promise<void> {
    return this.#c.dice.chance(0.6)
      ? session.acknowledge(fields, version)
      : session.fetch({ ...FETCH_NOTHING, ...fields }, version)
  }

  /** Acknowledges some or all of the records that a member holds, with one type for each range or for each offset. */
  #acknowledgements(
    { held }: ScriptedShareSession,
    types: readonly number[],
    isComplete = this.#c.dice.chance(0.5)
  ): AcknowledgedTopics {
    const { dice } = this.#c
    const partitions: (SharePartitionId & { acknowledgementBatches: AcknowledgementBatch[] })[] = []
    const chosen = held.filter(() => isComplete || dice.chance(0.7)).sort((a, b) => a.offset - b.offset)
    const isUniform = dice.chance(0.6)
    for (const { offset, ...id } of chosen) {
      if (!partitions.some((one) => isSamePartition(one, id))) partitions.push({ ...id, acknowledgementBatches: [] })
      const batches = partitions.find((one) => isSamePartition(one, id))!.acknowledgementBatches
      const previous = batches.at(-1)?.lastOffset === offset - 1 ? batches.pop() : undefined
      batches.push({
        firstOffset: previous?.firstOffset ?? offset,
        lastOffset: offset,
        acknowledgeTypes: [...(previous?.acknowledgeTypes ?? []), ...(previous && isUniform ? [] : [dice.pick(types)])]
      })
    }
    return byTopic(partitions)
  }

  /** Deletes all records of a partition. Kafka may notice that only during a fetch, which then returns nothing. */
  async #deleteRecords(): Promise<void> {
    const { name, partitionIndex, topicId } = this.#somePartition()
    await this.#c.admin.send(deleteRecords, {
      topics: [{ name, partitions: [{ partitionIndex, offset: -1 }] }],
      timeoutMs: 30_000
    })
    await this.#loader.fetch({ shareSessionEpoch: 0, topics: inPartition({ topicId, partitionIndex }) })
    await this.#c.sleep(30)
  }

  async #recreateTopic(): Promise<void> {
    const { topics } = this.#fixture
    const { name, topicId } = topics[0]!
    await this.#c.admin.send(deleteTopics, { topicNames: [name], timeoutMs: 30_000 }, 5)
    this.#missing.push({ topicId, partitionIndex: 0 })
    topics[0] = await createTopic(this.#c, name, 1, ONE_SEGMENT)
    await this.load([topics[0]])
  }
}

function byTopic(
  partitions: readonly (SharePartitionId & { readonly acknowledgementBatches?: readonly AcknowledgementBatch[] })[]
): AcknowledgedTopics {
  return [...new Set(partitions.map(({ topicId }) => topicId))].map((topicId) => ({
    topicId,
    partitions: partitions
      .filter((one) => one.topicId === topicId)
      .map(({ acknowledgementBatches = [], partitionIndex }) => ({ partitionIndex, acknowledgementBatches }))
  }))
}
