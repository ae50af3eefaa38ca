// A group copier between a scripted source and a real group coordinator. Mirror `m` copies the topics `t` and `u`.

import type { BrokerCalls } from '../../../../../broker/cluster/broker-calls.ts'
import { copyGroups } from '../../../../../broker/features/mirror/groups/group-copy-service.ts'
import { GroupCopier } from '../../../../../broker/features/mirror/groups/group-copier.ts'
import type { LetterTopics } from '../../../../../broker/features/queue/dead/letter-topics.ts'
import { valueOf } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { describeConfigs } from '../../../../../src/lib/kafka/messages/config-messages.ts'
import {
  describeGroups,
  findCoordinator,
  listGroups,
  offsetFetch
} from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { listOffsets } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { describeShareGroupOffsets } from '../../../../../src/lib/kafka/messages/share-group-messages.ts'
import { NO_SECRETS, type TopicMirror } from '../../../../../src/lib/metadata/mirror.ts'
import type { CopyGroupsRequest } from '../../../../../src/lib/rpc/messages.ts'
import { FakeKafka, PLAIN_SOURCE } from '../../../../support/fake-kafka.ts'
import { CoordinatorFixture } from '../../group/coordinator-fixture.ts'

export interface ScriptedGroup {
  /** The offset in partition 0 of each topic. */
  readonly offsets: Readonly<Record<string, number>>
  readonly isQueue?: boolean
  readonly isUnlisted?: boolean
  readonly state?: string
  readonly type?: string
  readonly lag?: number
  readonly errorCode?: number
  readonly partitionError?: number
}

const SOURCE_TOPIC_ID = 'a'.repeat(32)

export class GroupCopyFixture extends CoordinatorFixture {
  readonly kafka = new FakeKafka()
  readonly atSource = new Map<string, ScriptedGroup>()
  readonly sent: CopyGroupsRequest[] = []
  copyEnd = 100
  sourceEnd = 200
  settingsError = 0
  readonly #copier = new GroupCopier(
    {
      clock: this.time,
      timers: this.time,
      logger: this.logger,
      random: seededRandom(1),
      letters: {} as LetterTopics,
      image: () => this.image,
      internalTopics: { ensure: () => Promise.resolve() },
      adminCalls: { alterConfigs: () => Promise.reject(new Error('no setting has changed')) },
      brokerCalls: {
        callLeaders: (_method: unknown, partitions: readonly unknown[]) =>
          Promise.resolve(partitions.map(() => ({ status: null, offset: this.copyEnd }))),
        call: (_id: number, _method: unknown, request: CopyGroupsRequest) => {
          this.sent.push(request)
          return copyGroups(this.groups, request)
        }
      } as unknown as BrokerCalls
    },
    'm',
    1
  )

  override async start(): Promise<this> {
    if (this.image.mirrors.size === 0) this.#setUp()
    return super.start()
  }

  setState(topic: string, state: TopicMirror['state']): void {
    const origin = {
      name: 'm',
      sourceTopicId: SOURCE_TOPIC_ID,
      startOffsets: [0, 0],
      generation: 0,
      promotedEpochs: []
    }
    this.apply([{ kind: 'topicMirror', topicId: this.topicId(topic), ...origin, state }])
  }

  async round() {
    await this.time.advance(1)
    const source = this.kafka.open({ clock: this.time, timers: this.time, random: seededRandom(1) })
    return this.time.result(this.#copier.copy(source)).finally(() => source.close())
  }

  /** Sets group `g` at the source, and resolves with its progress after one round. */
  async copy(offsets: ScriptedGroup['offsets'], more: Partial<ScriptedGroup> = {}) {
    this.atSource.set('g', { offsets, ...more })
    return (await this.round()).groups[0]!
  }

  async fetch(groupId = 'g') {
    return valueOf(await this.groups.fetchOffsets({ groupId, memberId: null, memberEpoch: -1, partitions: null }))
  }

  async offsets(groupId = 'g'): Promise<Record<string, number>> {
    return Object.fromEntries((await this.fetch(groupId)).map(({ offset, topic }) => [topic, offset]))
  }

  #setUp(): void {
    const filters = { topics: { include: [], exclude: [] }, groups: { include: [], exclude: ['excluded*'] } }
    const settings = { ...filters, copyAcls: false, bytesPerSecond: 0, replicationFactor: 0 }
    const source = {
      source: PLAIN_SOURCE,
      secrets: NO_SECRETS,
      sourceClusterId: this.kafka.clusterId,
      sourceVersion: 0
    }
    const topicId = this.topicId('__consumer_offsets')
    this.apply([
      { kind: 'featureLevel', level: 3 },
      { kind: 'mirror', name: 'm', id: 1, state: 'active', ...source, settings },
      { kind: 'mirrorManager', name: 'm', brokerId: 1, epoch: 1 },
      {
        ...this.image.topics.get(topicId)!.partitions[0]!,
        kind: 'partition',
        topicId,
        partition: 0,
        leaderEpoch: 1,
        partitionEpoch: 1
      }
    ])
    for (const topic of ['t', 'u', 'local']) {
      this.setTopic(topic, 2)
      this.kafka.topics.set(topic, { topicId: SOURCE_TOPIC_ID, leaders: [1, 1] })
      if (topic !== 'local') this.setState(topic, 'copying')
    }
    this.#script()
  }

  /** Returns the fields of a group in all responses. */
  #describe(groupId: string) {
    const {
      errorCode = 0,
      isQueue,
      lag = -1,
      offsets,
      partitionError = 0,
      state,
      type = 'classic'
    }: ScriptedGroup = this.atSource.get(groupId) ?? { offsets: {} }
    const common = {
      partitionIndex: 0,
      committedLeaderEpoch: 77,
      leaderEpoch: 77,
      metadata: 'note',
      lag,
      errorCode: partitionError
    }
    const topics = Object.entries(offsets).map(([name, offset]) => ({
      name,
      topicName: name,
      topicId: SOURCE_TOPIC_ID,
      partitions: [{ ...common, committedOffset: offset, startOffset: offset }]
    }))
    const protocol = { protocolType: 'consumer', protocolData: '', groupType: isQueue ? 'share' : type }
    return { groupId, errorCode, topics, ...protocol, groupState: state ?? 'Empty', members: [] }
  }

  #script(): void {
    const { kafka } = this
    const all = (groups: readonly { readonly groupId: string }[]) =>
      groups.map(({ groupId }) => this.#describe(groupId))
    kafka.on(listGroups, () => ({
      errorCode: 0,
      groups: [...this.atSource].flatMap(([id, { isUnlisted }]) => (isUnlisted ? [] : [this.#describe(id)]))
    }))
    kafka.on(describeGroups, ({ groups }) => ({ groups: groups.map((id) => this.#describe(id)) }))
    kafka.on(findCoordinator, () => ({ errorCode: 0, nodeId: 1, host: 'kafka1', port: 9092 }))
    kafka.on(offsetFetch, ({ groupId, groups }) => ({ ...this.#describe(groupId), groups: all(groups) }))
    kafka.on(describeShareGroupOffsets, ({ groups }) => ({ groups: all(groups) }))
    kafka.on(describeConfigs, ({ resources }) => ({
      results: resources.map((resource) => ({ ...resource, errorCode: this.settingsError, configs: [] }))
    }))
    kafka.on(listOffsets, ({ topics }) => ({
      topics: topics.map(({ name }) => ({
        name,
        partitions: [{ partitionIndex: 0, errorCode: 0, offset: this.sourceEnd }]
      }))
    }))
  }
}
