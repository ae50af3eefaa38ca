// Rejects requests with oversized lists before any of their items are processed.
//
// A request that is small enough to decode in one event loop iteration never exceeds these limits. Within them,
// split-calls.ts divides a request into parts that the controller accepts.

import { fault, type ErrorName, type Fault } from '../../../src/lib/base/error-code.ts'
import type { Api } from '../../../src/lib/kafka/api.ts'
import { SLICE_ELEMENTS } from '../../../src/lib/kafka/message-codec.ts'
import { alterClientQuotas, createAcls, deleteAcls } from '../../../src/lib/kafka/messages/access-messages.ts'
import { describeQuorum, updateFeatures } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  alterConfigs,
  incrementalAlterConfigs,
  listConfigResources
} from '../../../src/lib/kafka/messages/config-messages.ts'
import { joinGroup, leaveGroup, syncGroup } from '../../../src/lib/kafka/messages/group-messages.ts'
import { shareAcknowledge, shareFetch } from '../../../src/lib/kafka/messages/share-fetch-messages.ts'
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  describeShareGroupOffsets
} from '../../../src/lib/kafka/messages/share-group-messages.ts'
import {
  alterPartitionReassignments,
  createPartitions,
  createTopics,
  deleteTopics,
  electLeaders
} from '../../../src/lib/kafka/messages/topic-messages.ts'
import type { Received, Shape } from '../../../src/lib/kafka/schema.ts'
import { SESSION_PARTITIONS_MAX } from '../../../src/lib/kafka/share-protocol.ts'
import { RESOURCE_SETTINGS_MAX } from '../../../src/lib/metadata/item-limit.ts'

/** The maximum length of the lists that are short in every real request. */
const ITEMS_MAX = SLICE_ELEMENTS
/** The maximum number of topics or other resources. Tools such as MirrorMaker 2 list all topics of a cluster. */
const RESOURCES_MAX = 50_000
/** The maximum number of ACLs, filters or quota entities. Kafka writes at most this many records for one request. */
const RULES_MAX = 10_000
/** The maximum number of partitions that a request assigns replicas to. */
const PARTITIONS_MAX = 50_000
const REPLICAS_MAX = 3 * PARTITIONS_MAX
const ELECTIONS_MAX = 100_000
/**
 * A request may always list this many members, even if group.max.size is lower. An existing group can exceed
 * group.max.size after the setting is reduced.
 */
const MEMBERS_MAX_FLOOR = 10_000

type ListLimit = readonly [what: string, count: number, max: number, error?: ErrorName]
type NullableLists = readonly ({ readonly length: number } | null)[]

function row<Req extends Shape>({ key }: Api<Req>, limits: (request: Received<Req>) => Iterable<ListLimit>) {
  return [key, limits as (request: unknown) => Iterable<ListLimit>] as const
}

const total = (lists: NullableLists) => lists.reduce((sum, list) => sum + (list?.length ?? 0), 0)
const longest = (lists: NullableLists) => lists.reduce((max, list) => Math.max(max, list?.length ?? 0), 0)

function* settingLimits(resources: readonly { readonly configs: readonly unknown[] }[]): Iterable<ListLimit> {
  yield ['resources', resources.length, RESOURCES_MAX]
  const settings = resources.map(({ configs }) => configs)
  yield ['settings for one resource', longest(settings), RESOURCE_SETTINGS_MAX]
}

function* assignmentLimits<P>(
  topics: readonly (readonly P[] | null)[],
  replicasOf: (partition: P) => readonly number[] | null
): Iterable<ListLimit> {
  yield ['topics', topics.length, RESOURCES_MAX]
  yield ['partitions', total(topics), PARTITIONS_MAX]
  const replicas = topics.flatMap((partitions) => partitions?.map(replicasOf) ?? [])
  yield ['replicas for one partition', longest(replicas), ITEMS_MAX]
  yield ['replicas', total(replicas), REPLICAS_MAX]
}

function shareLimits(topics: readonly { readonly partitions: readonly unknown[] }[]): ListLimit[] {
  return [
    ['topics', topics.length, SESSION_PARTITIONS_MAX],
    ['partitions', total(topics.map(({ partitions }) => partitions)), SESSION_PARTITIONS_MAX]
  ]
}

/** Returns a function that checks a request against the limits and returns an error if one is exceeded. */
export function requestLimits(groupMaxSize: () => number): (api: Api, request: unknown) => Fault | undefined {
  const membersMax = () => Math.max(groupMaxSize(), MEMBERS_MAX_FLOOR)
  const limitsByKey = new Map([
    row(createTopics, function* ({ topics }) {
      yield* settingLimits(topics)
      yield* assignmentLimits(
        topics.map(({ assignments }) => assignments),
        ({ brokerIds }) => brokerIds
      )
    }),
    row(createPartitions, ({ topics }) =>
      assignmentLimits(
        topics.map(({ assignments }) => assignments),
        ({ brokerIds }) => brokerIds
      )
    ),
    row(deleteTopics, ({ topicNames, topics }) => [['topics', total([topicNames, topics]), RESOURCES_MAX]]),
    row(alterPartitionReassignments, ({ topics }) =>
      assignmentLimits(
        topics.map(({ partitions }) => partitions),
        ({ replicas }) => replicas
      )
    ),
    row(electLeaders, ({ topicPartitions }) => [
      ['partitions', total(topicPartitions?.map(({ partitions }) => partitions) ?? []), ELECTIONS_MAX]
    ]),
    row(listConfigResources, ({ resourceTypes }) => [['resource types', resourceTypes.length, ITEMS_MAX]]),
    row(alterConfigs, ({ resources }) => settingLimits(resources)),
    row(incrementalAlterConfigs, ({ resources }) => settingLimits(resources)),
    row(createAcls, ({ creations }) => [['ACLs', creations.length, RULES_MAX]]),
    row(deleteAcls, ({ filters }) => [['filters', filters.length, RULES_MAX]]),
    row(alterClientQuotas, ({ entries }) => [
      ['entities', entries.length, RULES_MAX],
      ['entity components', total(entries.map(({ entity }) => entity)), 2 * RULES_MAX],
      ['quota values', total(entries.map(({ ops }) => ops)), 4 * RULES_MAX]
    ]),
    row(describeQuorum, ({ topics }) => [
      ['topics and partitions', topics.length + total(topics.map(({ partitions }) => partitions)), ITEMS_MAX]
    ]),
    row(updateFeatures, ({ featureUpdates }) => [['features', featureUpdates.length, ITEMS_MAX]]),
    row(shareFetch, ({ forgottenTopicsData, topics }) => [...shareLimits(topics), ...shareLimits(forgottenTopicsData)]),
    row(describeShareGroupOffsets, function* ({ groups }) {
      yield ['groups', groups.length, ITEMS_MAX]
      yield* shareLimits(groups.flatMap(({ topics }) => topics ?? []))
    }),
    row(alterShareGroupOffsets, ({ topics }) => shareLimits(topics)),
    row(deleteShareGroupOffsets, ({ topics }) => [['topics', topics.length, ITEMS_MAX]]),
    row(shareAcknowledge, ({ topics }) => shareLimits(topics)),
    row(joinGroup, ({ protocols }) => [['protocols', protocols.length, ITEMS_MAX, 'INCONSISTENT_GROUP_PROTOCOL']]),
    row(syncGroup, ({ assignments }) => [['members (group.max.size)', assignments.length, membersMax()]]),
    row(leaveGroup, ({ members }) => [['members (group.max.size)', members.length, membersMax()]])
  ])
  return ({ key }, request) => {
    for (const [what, count, max, error = 'INVALID_REQUEST'] of limitsByKey.get(key)?.(request) ?? []) {
      if (count > max)
        return fault(error, `too many ${what} in one request: ${count} (limit ${max})`, 'split the request')
    }
    return undefined
  }
}
