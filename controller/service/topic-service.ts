// The Admin RPCs that create, delete, describe and list topics, and add partitions.

import type { ActionName } from '../../src/lib/access/actions.ts'
import type { Access } from '../../src/lib/access/authorizer.ts'
import { runAuthorized } from '../../src/lib/access/batch-authorization.ts'
import type { Quotas } from '../../src/lib/access/quotas.ts'
import { findTopic, visibleTopics } from '../../src/lib/access/visible-topics.ts'
import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import type { ControllerConfig } from '../../src/lib/config/keys.ts'
import { isInternalTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { checkItemCount, checkSettingCount } from '../../src/lib/metadata/item-limit.ts'
import { NO_CONFIGS, topicByName, type MetadataImage, type TopicImage } from '../../src/lib/metadata/image.ts'
import { selectsTopic } from '../../src/lib/metadata/mirror-filter.ts'
import { replicationFactorRange } from '../../src/lib/metadata/reassignment.ts'
import { INTERNAL_TOPICS, topicNameFault } from '../../src/lib/metadata/topic-name.ts'
import type { Caller, Clock, Handler, Network, Random } from '../../src/lib/ports.ts'
import type {
  AddPartitionsRequest,
  CreateTopicsRequest,
  CreateTopicsResponse,
  TopicDescription
} from '../../src/lib/rpc/messages.ts'
import { checkRepeatedTopics } from '../../src/lib/metadata/repeated-names.ts'
import { statusOf } from '../../src/lib/rpc/status-codec.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { topicMetadata } from '../../src/lib/rpc/topic-metadata.ts'
import type { ActiveController } from '../active-controller.ts'
import type { BrokerSessions } from '../failover/broker-sessions.ts'
import type { Origin } from '../history/events.ts'
import type { CommandOf } from '../state/commands.ts'
import { withAudit } from './admin-audit.ts'
import { AutoCreationPause } from './auto-creation-pause.ts'
import type { Forwarder } from './forwarder.ts'
import { checkAddedPartitions } from './ordering-guards.ts'
import { requestedBy, viaOf } from './request-origin.ts'

/** The maximum time to wait for brokers to apply a change. */
const CATCH_UP_MS = 1_000
export const MUTATIONS = 'controller_mutation_rate'

export interface TopicServiceDependencies {
  readonly controller: ActiveController
  readonly sessions: BrokerSessions
  readonly clock: Clock
  readonly random: Random
  readonly network: Network
  readonly forwarder: Forwarder
  readonly config: ControllerConfig
  readonly access: Access
  readonly quotas: Quotas
}

export const CREATE_TOPICS = withAudit(methods.admin.createTopics, ({ topics }, response) =>
  topics.map(({ name, ...request }, index) => ({
    original: { topics: [topics[index]] },
    resource: `TOPIC:${name}`,
    request,
    status: response?.topics[index]?.status
  }))
)

export const DELETE_TOPICS = withAudit(methods.admin.deleteTopics, ({ names, purge }, response) =>
  names.map((name, index) => ({
    original: { names: [names[index]] },
    ...(purge === true && { request: { purge } }),
    resource: `TOPIC:${name}`,
    status: response?.topics[index]?.status
  }))
)

export const ADD_PARTITIONS = withAudit(methods.admin.addPartitions, ({ topics }, response) =>
  topics.map(({ name, ...request }, index) => ({
    original: { topics: [topics[index]] },
    resource: `TOPIC:${name}`,
    request,
    status: response?.topics[index]?.status
  }))
)

export function topicService(deps: TopicServiceDependencies): readonly Handler[] {
  const { access, controller, forwarder, quotas } = deps
  const pause = new AutoCreationPause(deps.clock)
  const awaitBrokers = () => waitForBrokers(deps)
  /** Charges the mutation quota for each added or deleted partition. Compares the current metadata with `before`. */
  const chargeChanges = (principal: Principal, before: MetadataImage, results: readonly WireTopicResult[]) => {
    const countIn = (image: MetadataImage, name: string) => topicByName(image, name)?.partitions.length ?? 0
    for (const { fault: error, name } of results) {
      if (error !== undefined) continue
      quotas.record({ principal }, MUTATIONS, Math.abs(countIn(controller.image, name) - countIn(before, name)))
    }
  }
  return [
    forwarder.idempotent(CREATE_TOPICS, async (request, caller, origin) => {
      const { principal } = caller
      const { requestId } = request
      checkItemCount(request.topics)
      const topics = await runAuthorized(request.topics, {
        authorize: ({ name, configs }) =>
          checkTopicChange(deps, { principal, requestId }, 'createTopic', name) ??
          checkSettingCount(configs.length) ??
          pause.check(caller) ??
          checkReservedName(caller, name) ??
          checkMirroredName(controller.latestImage, caller, name),
        denied: ({ name }, error) => ({
          name,
          status: statusOf(error),
          topicId: '',
          partitions: 0,
          replicationFactor: 0
        }),
        run: async (allowed) => {
          const created = createTopics(deps, { ...request, topics: allowed }, origin)
          const hasMore = request.hasMore === true && !request.validateOnly && viaOf(caller) === 'kafka'
          return (await (hasMore ? pause.during(created) : created)).topics
        }
      })
      if (!request.validateOnly) await awaitBrokers()
      quotas.record(
        { principal },
        MUTATIONS,
        topics.reduce((sum, { partitions }) => sum + partitions, 0)
      )
      return { topics }
    }),
    forwarder.idempotent(DELETE_TOPICS, async ({ names, purge, requestId }, caller, origin) => {
      const { principal } = caller
      checkItemCount(names)
      const grace = purge === true ? undefined : gracePeriod(deps)
      const before = controller.image
      const results = await runAuthorized(names, {
        authorize: (name) => checkTopicChange(deps, { principal, requestId }, 'deleteTopic', name),
        denied: (name, error) => ({ name, fault: error }),
        run: (allowed) => controller.submit({ kind: 'deleteTopics', names: allowed, grace }, requestId, origin)
      })
      chargeChanges(principal, before, results)
      await awaitBrokers()
      return { topics: results.map(topicStatus) }
    }),
    forwarder.idempotent(ADD_PARTITIONS, async (request, caller, origin) => {
      const { principal } = caller
      const { requestId } = request
      checkItemCount(request.topics)
      const unsafe = await checkAddedPartitions(deps, principal, request)
      const before = controller.image
      const results = await runAuthorized(request.topics, {
        authorize: (topic) =>
          checkTopicChange(deps, { principal, requestId }, 'addPartitions', topic.name) ?? unsafe.get(topic),
        denied: ({ name }, error) => ({ name, fault: error }),
        run: (allowed) => addPartitions(deps, { ...request, topics: allowed }, origin)
      })
      chargeChanges(principal, before, results)
      if (!request.validateOnly) await awaitBrokers()
      return { topics: results.map(topicStatus) }
    }),
    forwarder.active(methods.admin.describeTopics, async ({ names }, { principal }) => {
      checkItemCount(names)
      const image = await controller.read()
      checkRepeatedTopics(image, names)
      return { topics: names.map((name) => describeTopic(access, principal, image, name)) }
    }),
    forwarder.active(methods.admin.listTopics, async (_request, { principal }) => {
      const image = await controller.read()
      return {
        topics: visibleTopics(access, principal, image)
          .map(({ name, id, partitions }) => ({
            name,
            topicId: id,
            partitions: partitions.length,
            ...replicationFactorRange(partitions),
            internal: isInternalTopic(image, name)
          }))
          .sort((a, b) => (a.name < b.name ? -1 : 1))
      }
    })
  ]
}

/** Returns an error if `principal` is not authorized for `action` or has exceeded its mutation quota. */
export function checkTopicChange(
  { access, controller, quotas }: TopicServiceDependencies,
  { principal, requestId }: { readonly principal: Principal; readonly requestId: string },
  action: ActionName,
  name: string
): Fault | undefined {
  // A retry only gets the stored response, and its first attempt may be what has exceeded the quota.
  const isRetry = controller.latestImage.requests.has(requestId)
  return access.authorize(principal, action, name) ?? (isRetry ? undefined : checkMutationQuota({ quotas }, principal))
}

export function checkMutationQuota(
  { quotas }: Pick<TopicServiceDependencies, 'quotas'>,
  principal: Principal
): Fault | undefined {
  if (quotas.delayMs({ principal }, MUTATIONS) === 0) return undefined
  return fault('THROTTLING_QUOTA_EXCEEDED', `user ${principal.name} has exceeded the ${MUTATIONS} quota`, 'retry later')
}

export function gracePeriod({ clock, config }: Pick<TopicServiceDependencies, 'clock' | 'config'>) {
  return { nowMs: clock.wallMs(), graceMs: config['delete.topic.grace.ms'] }
}

/**
 * Waits until the connected brokers have applied the current metadata, so that a client can produce to a new topic as
 * soon as it receives the response.
 */
export async function waitForBrokers({
  controller,
  sessions
}: Pick<TopicServiceDependencies, 'controller' | 'sessions'>): Promise<void> {
  const { image } = controller
  const active = [...image.brokers.values()].filter(({ id, fenced }) => !fenced && sessions.isConnected(id))
  await sessions.waitForOffset(
    image.offset,
    active.map(({ id }) => id),
    CATCH_UP_MS
  )
}

/** Returns the inputs for placing new topics that are not part of the metadata. */
export function placementOptions(
  deps: Pick<TopicServiceDependencies, 'config' | 'random' | 'sessions'>
): CommandOf<'alterMirror'>['placement'] {
  return {
    seed: deps.random.uint32(),
    partitionsMax: deps.config['max.partitions'],
    limits: deps.sessions.limits(),
    defaults: {
      partitions: deps.config['num.partitions'],
      replicationFactor: deps.config['default.replication.factor']
    }
  }
}

/** The name is checked too, because a client with a node's certificate can auto-create ordinary topics. */
function isForBrokers({ cause }: Partial<Origin>, name: string): boolean {
  return cause === 'internal-topic' && INTERNAL_TOPICS.has(name)
}

/** A client that arrives before the copy does must not cause a name clash. */
function checkMirroredName(image: MetadataImage, caller: Caller, name: string): Fault | undefined {
  if (viaOf(caller) !== 'auto-creation' || image.topicIdByName.has(name) || topicNameFault(name)) return undefined
  if (isForBrokers(requestedBy(caller), name)) return undefined
  const mirror = [...image.mirrors.values()].find((one) => selectsTopic(one, name))
  return (
    mirror &&
    fault(
      'POLICY_VIOLATION',
      `topic ${name} is not created automatically, because mirror ${mirror.name} selects it`,
      'create it explicitly'
    )
  )
}

/** A client could create such a topic with too few replicas, and nobody could delete it again. */
function checkReservedName(caller: Caller, name: string): Fault | undefined {
  if (INTERNAL_TOPICS.get(name)?.isCreatedOnlyByBrokers !== true || viaOf(caller) === 'auto-creation') return undefined
  return fault('INVALID_TOPIC_EXCEPTION', `topic ${name} is reserved: the brokers create it on first use`)
}

async function createTopics(
  deps: TopicServiceDependencies,
  request: CreateTopicsRequest,
  origin: Partial<Origin>
): Promise<CreateTopicsResponse> {
  const results = await deps.controller.submit(
    {
      kind: 'createTopics',
      validateOnly: request.validateOnly,
      ...placementOptions(deps),
      topics: request.topics.map(({ name, partitions, replicationFactor, configs, assignment }) => ({
        name,
        isInternal: isForBrokers(origin, name),
        topicId: deps.random.id(),
        partitions,
        replicationFactor,
        configs,
        assignment: assignment.map(({ brokers }) => brokers)
      }))
    },
    request.requestId,
    origin
  )
  return {
    topics: results.map(({ name, fault: error, topicId, partitions, replicationFactor }) => ({
      name,
      status: statusOf(error),
      topicId,
      partitions,
      replicationFactor
    }))
  }
}

function addPartitions(
  { config, controller, random, sessions }: TopicServiceDependencies,
  request: AddPartitionsRequest,
  origin: Partial<Origin>
) {
  const { requestId, topics, validateOnly } = request
  return controller.submit(
    {
      kind: 'addPartitions',
      validateOnly,
      partitionsMax: config['max.partitions'],
      seed: random.uint32(),
      limits: sessions.limits(),
      topics: topics.map(({ name, total, assignment }) => ({
        name,
        total,
        assignment: assignment.map(({ brokers }) => brokers)
      }))
    },
    requestId,
    origin
  )
}

interface WireTopicResult {
  readonly name: string
  readonly fault: Fault | undefined
}

function topicStatus({ name, fault: error }: WireTopicResult) {
  return { name, status: statusOf(error) }
}

function describeTopic(access: Access, principal: Principal, image: MetadataImage, name: string): TopicDescription {
  const found = findTopic(access, principal, image, name)
  if (!found.ok) {
    const status = statusOf(found.fault)
    return { topic: { status, name, topicId: '', partitions: [], internal: isInternalTopic(image, name) }, configs: [] }
  }
  const topic = found.value
  const showsConfigs = access.isAuthorized(principal, 'describeTopicConfigs', name)
  const configs = (showsConfigs ? image.configs.topics.get(topic.id) : undefined) ?? NO_CONFIGS
  return {
    topic: topicMetadata(topic, isInternalTopic(image, name)),
    configs: [...configs].map(([key, value]) => ({ key, value })),
    ...describeCopy(image, topic)
  }
}

function describeCopy(image: MetadataImage, { mirror }: TopicImage): Partial<TopicDescription> {
  if (mirror === undefined || mirror.state === 'promoted') return {}
  const isPaused = mirror.state === 'copying' && image.mirrors.get(mirror.name)?.state === 'paused'
  return { mirror: mirror.name, mirrorState: isPaused ? 'paused' : mirror.state }
}
