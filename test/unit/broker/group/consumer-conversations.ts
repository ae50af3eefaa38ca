// Scripted request sequences ("conversations") that each test one rule of the consumer protocol (KIP-848).

import {
  consumerGroupDescribe,
  consumerGroupHeartbeat,
  deleteGroups,
  describeGroups,
  offsetDelete
} from '../../../../src/lib/kafka/messages/group-messages.ts'
import type { Received, Sent } from '../../../../src/lib/kafka/schema.ts'
import type { KafkaClient } from '../../../support/kafka-client.ts'
import { subscription, type Conversation, type Member, type Recorder } from './conversation-recorder.ts'

type Heartbeat = Sent<typeof consumerGroupHeartbeat.request>
type Partitions = NonNullable<Heartbeat['topicPartitions']>

/** A member that accepts every assignment it receives. */
class ConsumerMember {
  readonly member: Member
  readonly #recorder: Recorder
  epoch = 0
  owned: Partitions = []

  constructor(recorder: Recorder, member: Member, id: string) {
    this.#recorder = recorder
    this.member = member
    member.memberId = id
  }

  static async of(recorder: Recorder, id: string, instance: string | null = null): Promise<ConsumerMember> {
    return new ConsumerMember(recorder, await recorder.member(id, instance), id)
  }

  get client(): KafkaClient {
    return this.member.client
  }

  join(changed: Partial<Heartbeat> = {}): Promise<Received<typeof consumerGroupHeartbeat.response>> {
    return this.beat({
      memberEpoch: 0,
      rebalanceTimeoutMs: 30_000,
      subscribedTopicNames: ['talk'],
      topicPartitions: [],
      ...changed
    })
  }

  async beat(changed: Partial<Heartbeat> = {}): Promise<Received<typeof consumerGroupHeartbeat.response>> {
    const { groupInstanceId: instanceId, memberId, name } = this.member
    const response = await this.#recorder.send(this.client, name, consumerGroupHeartbeat, {
      groupId: this.#recorder.group,
      memberId,
      memberEpoch: this.epoch,
      instanceId,
      ...changed
    })
    if (response.errorCode !== 0) return response
    this.epoch = response.memberEpoch
    this.member.generationId = response.memberEpoch
    if (response.assignment !== null) this.owned = response.assignment.topicPartitions
    return response
  }

  /** Acknowledges the last assignment by reporting its partitions as owned. */
  confirm(): Promise<unknown> {
    return this.beat({ topicPartitions: this.owned })
  }
}

const describe = (recorder: Recorder, { client, member: { name } }: ConsumerMember) =>
  recorder.send(client, name, consumerGroupDescribe, { groupIds: [recorder.group], includeAuthorizedOperations: false })

export const CONSUMER: readonly Conversation[] = [
  {
    title: 'a consumer joins, works and leaves',
    only: 'newest',
    play: async (recorder) => {
      const a = await ConsumerMember.of(recorder, 'a')
      await describe(recorder, a)
      await a.join()
      await describe(recorder, a)
      await a.beat()
      await a.confirm()
      await a.member.commit(4)
      await a.member.commit(4, { generationIdOrMemberEpoch: 99 })
      await a.member.commit(4, { generationIdOrMemberEpoch: 0 })
      await a.member.commit(4, { memberId: 'nobody' })
      await a.member.commit(4, { memberId: '', generationIdOrMemberEpoch: -1 })
      await a.member.fetch([0], undefined, { memberId: 'a', memberEpoch: a.epoch })
      await a.member.fetch([0], undefined, { memberId: 'a', memberEpoch: 99 })
      await a.member.fetch([0], undefined, { memberId: 'nobody', memberEpoch: 1 })
      await a.member.fetch([0])
      await recorder.send(a.client, 'a', describeGroups, { groups: [recorder.group] })
      await recorder.send(a.client, 'a', deleteGroups, { groupsNames: [recorder.group] })
      await recorder.send(a.client, 'a', offsetDelete, {
        groupId: recorder.group,
        topics: recorder.topics.map(({ name }) => ({ name, partitions: [{ partitionIndex: 0 }] }))
      })
      await a.beat({ memberEpoch: -1 })
      await describe(recorder, a)
      await a.beat({ memberEpoch: 1 })
      await a.member.fetch([0])
      await recorder.send(a.client, 'a', deleteGroups, { groupsNames: [recorder.group] })
    }
  },
  {
    title: 'invalid heartbeats',
    only: 'newest',
    play: async (recorder) => {
      const a = await ConsumerMember.of(recorder, 'a')
      await a.beat({ memberEpoch: 3 })
      await a.join({ groupId: '' })
      await a.join({ memberId: '' })
      await a.join({ rebalanceTimeoutMs: -1 })
      await a.join({ subscribedTopicNames: null })
      await a.join({ subscribedTopicNames: [] })
      await a.join({ topicPartitions: null })
      await a.join({ topicPartitions: [{ topicId: recorder.topics[0]!.topicId, partitions: [0] }] })
      await a.join({ instanceId: '' })
      await a.join({ serverAssignor: 'best' })
      await a.join({ subscribedTopicRegex: '(' })
      await a.beat({ memberEpoch: -3 })
      await a.beat({ memberEpoch: -2 })
      await a.join()
      await a.beat({ memberEpoch: 99 })
      await a.beat({ memberId: 'nobody', memberEpoch: 1 })
      await a.beat({ memberId: 'nobody', memberEpoch: -1 })
      await a.beat({ serverAssignor: 'best' })
      await a.join({ subscribedTopicNames: ['talk'] })
    }
  },
  {
    title: 'partitions move from one consumer to another',
    only: 'newest',
    play: async (recorder) => {
      const a = await ConsumerMember.of(recorder, 'a')
      const b = await ConsumerMember.of(recorder, 'b')
      await a.join({ serverAssignor: 'range' })
      await a.confirm()
      await b.join({ serverAssignor: 'range' })
      await b.beat()
      await a.beat()
      await describe(recorder, a)
      await b.beat()
      await a.confirm()
      await b.beat()
      await b.confirm()
      await describe(recorder, a)
      await a.beat({ memberEpoch: a.epoch - 1, topicPartitions: a.owned })
      await a.beat({ memberEpoch: a.epoch - 1 })
      await a.beat({ subscribedTopicNames: ['other'] })
      await a.confirm()
      await b.beat()
      await b.confirm()
      await describe(recorder, a)
      await b.beat({ memberEpoch: -1 })
      await a.beat()
    }
  },
  {
    title: 'a static consumer restarts',
    only: 'newest',
    play: async (recorder) => {
      const a = await ConsumerMember.of(recorder, 'a', 'first')
      await a.join()
      await a.confirm()
      const next = await ConsumerMember.of(recorder, 'next', 'first')
      await next.join()
      await a.beat({ memberEpoch: -2 })
      await describe(recorder, a)
      await next.join()
      await next.confirm()
      await a.beat({ memberEpoch: 1 })
      await next.beat({ instanceId: 'second' })
      await next.beat({ memberEpoch: -1 })
      await describe(recorder, a)
    }
  },
  {
    title: 'classic requests are sent to a consumer protocol group',
    only: 'newest',
    play: async (recorder) => {
      const a = await ConsumerMember.of(recorder, 'a')
      await a.join()
      await a.confirm()
      const b = await recorder.member('b', 'static')
      await b.join({ protocolType: 'connect' })
      await b.join({ metadata: Buffer.from('nonsense') })
    }
  },
  {
    title: 'classic members take over an empty consumer protocol group',
    only: 'newest',
    play: async (recorder) => {
      const request = { groupId: recorder.group, memberId: 'early', rebalanceTimeoutMs: 30_000 }
      await recorder.observe(consumerGroupHeartbeat, {
        ...request,
        memberEpoch: 0,
        subscribedTopicNames: ['talk'],
        topicPartitions: []
      })
      await recorder.observe(consumerGroupHeartbeat, { ...request, memberEpoch: -1 })
      const b = await recorder.member('b')
      await b.enter({ metadata: subscription('talk') })
      await b.sync([b])
      await b.leave()
      await recorder.send(b.client, 'b', describeGroups, { groups: [recorder.group] })
    }
  },
  {
    title: 'a classic member joins a consumer protocol group',
    only: 'newest',
    play: async (recorder) => {
      // Assignors order members by id, and the id '!' sorts before any id that a broker generates.
      const a = await ConsumerMember.of(recorder, '!')
      await a.join({ serverAssignor: 'range' })
      await a.confirm()
      const b = await recorder.member('b')
      await b.enter({ metadata: subscription('talk') })
      await b.sync()
      await b.heartbeat()
      await a.beat()
      await a.confirm()
      await b.heartbeat()
      await b.join({ metadata: subscription('talk') })
      await b.sync()
      await b.heartbeat()
      await b.commit(3)
      await b.commit(3, { generationIdOrMemberEpoch: 99 })
      await b.heartbeat({ generationId: 99 })
      await b.leave()
      await b.heartbeat()
      await a.beat()
    }
  }
]
