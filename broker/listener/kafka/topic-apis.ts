// Handlers for CreateTopics, DeleteTopics and CreatePartitions, which are forwarded to the active controller.

import { hiddenTopicIdFault } from '../../../src/lib/access/visible-topics.ts'
import { err, errFrom, ErrorCode, fault, ok, type Result } from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import { ADMIN_KEYS, checkTopicConfigs, describeValues, normalizeSetting } from '../../../src/lib/config/admin-keys.ts'
import { publishedLayers, topicLayers } from '../../../src/lib/config/resolver.ts'
import { createPartitions, createTopics, deleteTopics } from '../../../src/lib/kafka/messages/topic-messages.ts'
import { NO_UUID, type Received, type Sent } from '../../../src/lib/kafka/schema.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { TopicCollisions, topicNameFault } from '../../../src/lib/metadata/topic-name.ts'
import { resultOf, type AdminCaller, type AdminCalls } from '../../cluster/admin-calls.ts'
import { adminCaller, errorFields, type AdminDependencies } from './admin-requests.ts'
import { configEntries } from './describe-config-apis.ts'
import type { ApiHandler } from './dispatch.ts'
import { pacedHandler, type MapPaced } from './paced-handler.ts'
import { repeatedNames } from './paced-lists.ts'

type KafkaNewTopic = Received<typeof createTopics.request>['topics'][number]
type KafkaCreateTopicResult = Sent<typeof createTopics.response>['topics'][number]
type ControllerNewTopic = Parameters<AdminCalls['createTopics']>[0]['topics'][number]

/** The partition count or replication factor that selects the cluster default. */
const USE_DEFAULT = -1
/**
 * The cost of processing one topic with its settings, relative to an ordinary list item. It determines how often the
 * handler yields to the event loop.
 */
const TOPIC_WEIGHT = 20

export function topicHandlers(deps: AdminDependencies): readonly ApiHandler[] {
  return [
    pacedHandler(createTopics, async ({ topics, timeoutMs, validateOnly }, { client }, mapPaced) => {
      const created = await create(deps, topics, adminCaller(client, timeoutMs), validateOnly, mapPaced)
      return { topics: created, throttleTimeMs: throttleTimeFor(created) }
    }),
    pacedHandler(deleteTopics, async ({ topics, topicNames, timeoutMs }, { client }, mapPaced) => {
      const requested = [...topicNames.map((name) => ({ name, topicId: NO_UUID })), ...topics]
      const responses = await remove(deps, requested, adminCaller(client, timeoutMs), mapPaced)
      return { responses, throttleTimeMs: throttleTimeFor(responses) }
    }),
    pacedHandler(createPartitions, async ({ topics, timeoutMs, validateOnly }, { client }, mapPaced) => {
      const results = await addPartitions(deps, topics, adminCaller(client, timeoutMs), validateOnly, mapPaced)
      return { results, throttleTimeMs: throttleTimeFor(results) }
    })
  ]
}

/** The throttle time reported to clients after THROTTLING_QUOTA_EXCEEDED. */
const THROTTLED_MS = 1_000

function throttleTimeFor(results: readonly { readonly errorCode: number }[]): number {
  return results.some(({ errorCode }) => errorCode === ErrorCode.THROTTLING_QUOTA_EXCEEDED) ? THROTTLED_MS : 0
}

// ---- create -----------------------------------------------------------------------------------------------

async function create(
  deps: AdminDependencies,
  topics: readonly KafkaNewTopic[],
  caller: AdminCaller,
  validateOnly: boolean,
  mapPaced: MapPaced
): Promise<KafkaCreateTopicResult[]> {
  const byName = new StringMap<Result<ControllerNewTopic>>()
  const existing = new TopicCollisions(deps.image().topicIdByName.keys())
  await mapPaced(
    topics,
    (topic) => {
      byName.set(
        topic.name,
        byName.has(topic.name)
          ? err('INVALID_REQUEST', `duplicate topic ${topic.name} in request`)
          : validateTopic(deps, caller, topic, existing)
      )
    },
    ({ assignments, configs }) => TOPIC_WEIGHT + assignments.length + configs.length
  )
  const valid = [...byName.values()].flatMap((topic) => (topic.ok ? topic.value : []))
  const result = await resultOf(
    deps.calls.createTopics({ topics: valid, validateOnly, requestId: deps.random.id() }, caller)
  )
  const configsOf = configDescriber(deps.image())
  let next = 0
  return mapPaced(
    byName,
    ([name, topic]) => {
      if (!topic.ok) return { name, configs: [], ...errorFields(topic.fault) }
      const showsConfigs = deps.access.isAuthorized(caller.principal, 'describeTopicConfigs', name)
      const created = createdAs(result, next++, showsConfigs ? () => configsOf(topic.value) : undefined)
      // With validateOnly, Kafka still returns a topic id, although no topic is created.
      const hasId = validateOnly && created.errorCode === 0
      return { name, configs: [], ...created, ...(hasId ? { topicId: deps.random.id() } : {}) }
    },
    TOPIC_WEIGHT
  )
}

function createdAs(
  result: Result<Awaited<ReturnType<AdminCalls['createTopics']>>>,
  index: number,
  configs: (() => KafkaCreateTopicResult['configs']) | undefined
) {
  if (!result.ok) return errorFields(result.fault)
  const { status, topicId, partitions, replicationFactor } = result.value.topics[index]!
  const outcome = { ...errorFields(status), topicId: topicId === '' ? NO_UUID : topicId }
  if (status?.code !== 0) return outcome
  return configs !== undefined
    ? { ...outcome, numPartitions: partitions, replicationFactor, configs: configs() }
    : { ...outcome, topicConfigErrorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED }
}

/**
 * Returns a function that lists the full configuration of a new topic, with its own values exactly as the client sent
 * them. Topics share the entries for their other settings, because a response may have millions of entries.
 */
function configDescriber(image: MetadataImage): (topic: ControllerNewTopic) => KafkaCreateTopicResult['configs'] {
  const [brokerId = -1] = image.brokers.keys()
  const shared = new Map<string, ReturnType<typeof configEntries>>()
  return ({ name, configs }) => {
    const own = new StringMap(configs.map(({ key, value }) => [key, value]))
    const entries = getOrCreate(shared, [isInternalTopic(image, name) ? name : '', ...own.keys()].join(), () =>
      configEntries(
        describeValues(
          ADMIN_KEYS.topic,
          topicLayers(isInternalTopic(image, name), own, publishedLayers(image, brokerId))
        )
      )
    )
    return entries.map((entry) => (own.has(entry.name) ? { ...entry, value: own.get(entry.name)! } : entry))
  }
}

/**
 * Validates and converts a topic. As in Kafka, if there are several errors, those about authorization, the name or the
 * configuration are reported first.
 */
function validateTopic(
  { access, image }: AdminDependencies,
  { principal }: AdminCaller,
  topic: KafkaNewTopic,
  existing: TopicCollisions
): Result<ControllerNewTopic> {
  const converted = toNewTopic(topic)
  if (converted.ok) return converted
  const { name, configs } = topic
  return errFrom(
    access.authorize(principal, 'createTopic', name) ??
      topicNameFault(name) ??
      (image().topicIdByName.has(name) ? fault('TOPIC_ALREADY_EXISTS', `topic ${name} already exists`) : undefined) ??
      existing.check(name) ??
      checkTopicConfigs(
        new StringMap(
          configs.flatMap(({ name: key, value }) =>
            value === null ? [] : [[key, normalizeSetting('topic', key, value)]]
          )
        )
      ) ??
      converted.fault
  )
}

function toNewTopic({
  name,
  numPartitions,
  replicationFactor,
  assignments,
  configs
}: KafkaNewTopic): Result<ControllerNewTopic> {
  const unset = configs.find(({ value }) => value === null)
  if (unset !== undefined)
    return err('INVALID_CONFIG', `${unset.name} must not be null: omit the setting to use its default`)
  if (
    assignments.some(
      ({ brokerIds }) =>
        ![USE_DEFAULT, assignments.length].includes(numPartitions) ||
        ![USE_DEFAULT, brokerIds.length].includes(replicationFactor)
    )
  ) {
    return err(
      'INVALID_REQUEST',
      `partition count ${numPartitions} and replication factor ${replicationFactor} do not match the assignment`,
      'set both to -1 when specifying an assignment'
    )
  }
  if (replicationFactor === 0 || replicationFactor < USE_DEFAULT) {
    return err(
      'INVALID_REPLICATION_FACTOR',
      `invalid replication factor ${replicationFactor}: must be at least 1, or -1 for the default`
    )
  }
  if (numPartitions === 0 || numPartitions < USE_DEFAULT) {
    return err(
      'INVALID_PARTITIONS',
      `invalid partition count ${numPartitions}: must be at least 1, or -1 for the default`
    )
  }
  const inOrder = [...assignments].sort((a, b) => a.partitionIndex - b.partitionIndex)
  if (inOrder.some(({ partitionIndex }, index) => partitionIndex !== index)) {
    return err('INVALID_REPLICA_ASSIGNMENT', 'partitions in a replica assignment must be numbered consecutively from 0')
  }
  return ok({
    name,
    partitions: Math.max(numPartitions, 0),
    replicationFactor: Math.max(replicationFactor, 0),
    configs: configs.map(({ name: key, value }) => ({ key, value: value ?? '' })),
    assignment: inOrder.map(({ brokerIds }) => ({ brokers: [...brokerIds] }))
  })
}

// ---- add partitions ---------------------------------------------------------------------------------------

async function addPartitions(
  { calls, random }: AdminDependencies,
  topics: Received<typeof createPartitions.request>['topics'],
  caller: AdminCaller,
  validateOnly: boolean,
  mapPaced: MapPaced
) {
  const repeated = await repeatedNames(topics, ({ name }) => name, mapPaced)
  const single = topics.filter(({ name }) => !repeated.has(name))
  const result = await resultOf(
    calls.addPartitions(
      {
        validateOnly,
        requestId: random.id(),
        topics: await mapPaced(single, ({ name, count, assignments }) => ({
          name,
          total: count,
          assignment: (assignments ?? []).map(({ brokerIds }) => ({ brokers: [...brokerIds] }))
        }))
      },
      caller
    )
  )
  const duplicateError = (name: string) => ({
    name,
    ...errorFields(fault('INVALID_REQUEST', `duplicate topic ${name} in request`))
  })
  return [
    ...[...repeated].map(duplicateError),
    ...(await mapPaced(single.entries(), ([index, { name }]) => ({
      name,
      ...errorFields(result.ok ? result.value.topics[index]?.status : result.fault)
    })))
  ]
}

// ---- delete -----------------------------------------------------------------------------------------------

/**
 * A topic in a DeleteTopics request. `name` is null if the request lists the topic only by id. Listing the same topic
 * both by name and by id is an error, and the response then includes both the name and the id.
 */
interface NamedTopic {
  readonly name: string | null
  readonly topicId: string
}

async function remove(
  { access, calls, random, image }: AdminDependencies,
  requested: readonly NamedTopic[],
  caller: AdminCaller,
  mapPaced: MapPaced
) {
  const { topics, topicIdByName } = image()
  const rejected: (NamedTopic & ReturnType<typeof errorFields>)[] = []
  const toDelete = new Map<string, NamedTopic>()
  const repeated = new Set<string>()
  const hiddenIds = new Set<string>()
  await mapPaced(requested, ({ name, topicId }) => {
    if ((name === null) === (topicId === NO_UUID)) {
      const invalid = fault('INVALID_REQUEST', 'specify either a topic name or a topic id, but not both')
      rejected.push({ name, topicId, ...errorFields(invalid) })
      return
    }
    const nameOfId = topics.get(topicId)?.name
    if (nameOfId !== undefined && access.authorize(caller.principal, 'describeTopic', nameOfId) !== undefined) {
      hiddenIds.add(topicId)
    }
    const key = hiddenIds.has(topicId) ? topicId : (name ?? nameOfId ?? topicId)
    const before = toDelete.get(key)
    if (before !== undefined) repeated.add(key)
    toDelete.set(key, {
      name: name ?? before?.name ?? null,
      topicId: topicId === NO_UUID ? (before?.topicId ?? NO_UUID) : topicId
    })
  })
  await mapPaced(repeated, (key) => {
    rejected.push({
      ...toDelete.get(key)!,
      ...errorFields(fault('INVALID_REQUEST', `duplicate topic ${key} in request`))
    })
    toDelete.delete(key)
  })
  await mapPaced(hiddenIds, (topicId) => {
    if (toDelete.delete(topicId)) rejected.push({ name: null, topicId, ...errorFields(hiddenTopicIdFault(topicId)) })
  })
  const indexes = new Map<string, number>()
  await mapPaced(toDelete, ([key, { topicId }]) => {
    if (topicId === NO_UUID || topics.has(topicId)) indexes.set(key, indexes.size)
  })
  const names = [...indexes.keys()]
  const deleted = await resultOf(calls.deleteTopics({ names, requestId: random.id() }, caller))
  return [
    ...rejected,
    ...(await mapPaced(toDelete, ([key, { topicId }]) => {
      const index = indexes.get(key)
      if (index === undefined) return { name: null, topicId, errorCode: ErrorCode.UNKNOWN_TOPIC_ID }
      const outcome = errorFields(deleted.ok ? deleted.value.topics[index]?.status : deleted.fault)
      // A caller with DESCRIBE permission may learn that the topic does not exist, even without DELETE permission.
      if (
        outcome.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED &&
        !topicIdByName.has(key) &&
        access.isAuthorized(caller.principal, 'describeTopic', key)
      ) {
        return {
          name: key,
          topicId,
          ...errorFields(fault('UNKNOWN_TOPIC_OR_PARTITION', `topic ${key} does not exist`))
        }
      }
      return { name: key, topicId: outcome.errorCode === 0 ? (topicIdByName.get(key) ?? topicId) : topicId, ...outcome }
    }))
  ]
}
