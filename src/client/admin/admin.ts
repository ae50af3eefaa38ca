// Implements the admin API. Each mutating request carries an id, which lets the cluster recognize a retry after a lost
// response.

import { ErrorCode, weirError, WeirError } from '../../lib/base/error-code.ts'
import { listAllMoves } from '../../lib/base/move-pages.ts'
import { retry } from '../../lib/base/retry.ts'
import { NetworkError, type Method } from '../../lib/ports.ts'
import { LOG_CONDITIONS } from '../../lib/base/log-condition.ts'
import type { MovePlan as WirePlan, NewTopic as WireTopic, PartitionMetadata } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { newCredential } from '../../lib/os/scram.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { accessAdmin } from './access-admin.ts'
import { downloadBackup } from './backup-download.ts'
import { canStop } from './can-stop.ts'
import { toClusterDescription } from './cluster-description.ts'
import { call, mutate, singleResult, deadlineOf, throwIfFailed, type AdminPart } from './admin-caller.ts'
import { asWeirError } from '../errors.ts'
import { previewGroupChange, previewRetention } from './retention-preview.ts'
import { groupAdmin } from './group-admin.ts'
import { assessHealth } from './health-assessment.ts'
import { HealthObserver } from './health-observer.ts'
import { bucketAdmin } from './bucket-admin.ts'
import { listHistory } from './history-admin.ts'
import { hostAdmin } from './host-admin.ts'
import { mirrorAdmin } from './mirror-admin.ts'
import { toMovePlan } from './move-plan.ts'
import { callLeader } from '../cluster/leader-call.ts'
import { resolvePositions } from '../consumer/offset-lookup.ts'
import { jobAdmin } from './job-admin.ts'
import { countUnfinishedJobs, deleteQueue, describeQueue, listQueues, redriveQueue } from './queue-admin.ts'
import { quorumAdmin } from './quorum-admin.ts'
import { describeReplicas } from './replica-description.ts'
import { transactionAdmin } from './transaction-admin.ts'
import { observeUpgrade, rethrowConfigError, unfinishedUpgradeError } from './upgrade-status.ts'
import { nodeTarget, type ClusterClient } from '../cluster/cluster-client.ts'
import type {
  Admin,
  ConfigResource,
  DecommissionOptions,
  DiagnosisAdmin,
  MovePlan,
  NewTopic,
  PartitionDescription,
  DrainOptions
} from '../types.ts'
import { deletedTopicAdmin } from './deleted-topic-admin.ts'
import { scheduleAdmin } from './schedule-admin.ts'

/** After a broker has restarted, calls to it fail until the connection's reconnect backoff has passed. */
const RECONNECT_WITHIN_MS = 2_000
const RECONNECT_RETRY_MS = 50
const TOPIC_SCOPE = 0
const BROKER_SCOPE = 1
const GROUP_SCOPE = 2
const WAIT_POLL_MS = 20
/** The timeout of one attempt to get a plan. Planning and queuing the moves of a large cluster takes seconds. */
const PLAN_ATTEMPT_MS = 20_000
const MECHANISMS = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const

/** Returns the admin API without argument checks. */
export function createAdmin(cluster: ClusterClient, diagnosis: DiagnosisAdmin): Admin {
  return {
    ...topicAdmin(cluster),
    ...deletedTopicAdmin(cluster),
    ...scheduleAdmin(cluster),
    ...configAdmin(cluster),
    ...partitionAdmin(cluster),
    ...moveAdmin(cluster),
    ...brokerAdmin(cluster),
    ...hostAdmin(cluster),
    ...userAdmin(cluster),
    ...clusterAdmin(cluster),
    ...groupAdmin(cluster),
    ...quorumAdmin(cluster),
    ...transactionAdmin(cluster),
    ...accessAdmin(cluster),
    ...mirrorAdmin(cluster),
    ...bucketAdmin(cluster),
    ...diagnosis,
    pauseQueue: (group) => setPaused(cluster, group, true),
    resumeQueue: (group) => setPaused(cluster, group, false),
    ...jobAdmin(cluster),
    countUnfinishedJobs: (topic, before) => countUnfinishedJobs(cluster, topic, before),
    listQueues: () => listQueues(cluster),
    describeQueue: (group) => describeQueue(cluster, group),
    redriveQueue: (group, options) => redriveQueue(cluster, group, options),
    deleteQueue: (group) => deleteQueue(cluster, group)
  }
}

function topicAdmin(cluster: ClusterClient) {
  return {
    async createTopic(topic) {
      const [outcome] = await this.createTopics([topic], { validateOnly: topic.validateOnly ?? false })
      const { error, ...created } = outcome!
      if (error === undefined) return created
      if (error.code !== ErrorCode.TOPIC_ALREADY_EXISTS || topic.ifNotExists !== true) throw error
      const { name, topicId, partitions } = await this.describeTopic(topic.name)
      const replicationFactor = partitions.reduce((least, { replicas }) => Math.min(least, replicas.length), Infinity)
      return { name, topicId, partitions: partitions.length, replicationFactor }
    },

    async createTopics(topics, options = {}) {
      if (cluster.isBrokerless) await cluster.waitForBroker(deadlineOf(cluster))
      const response = await mutate(cluster, methods.admin.createTopics, {
        topics: topics.map(toWireTopic),
        validateOnly: options.validateOnly ?? false
      })
      return response.topics.map(({ name, status, topicId, partitions, replicationFactor }) => ({
        name,
        topicId,
        partitions,
        replicationFactor,
        error: errorOf(status)
      }))
    },

    async listTopics() {
      return (await call(cluster, methods.admin.listTopics, {})).topics.map(
        ({ name, topicId, partitions, replicationFactor, maxReplicationFactor, internal }) => ({
          name,
          topicId,
          partitions,
          replicationFactor,
          internal,
          ...(maxReplicationFactor > replicationFactor ? { maxReplicationFactor } : {})
        })
      )
    },

    async describeTopic(name) {
      const { topic, configs, mirror, mirrorState } = singleResult(
        (await call(cluster, methods.admin.describeTopics, { names: [name] })).topics
      )
      if (topic === null)
        throw weirError('UNKNOWN_SERVER_ERROR', `the response contains no description of topic ${name}`)
      throwIfFailed(topic.status)
      return {
        name: topic.name,
        topicId: topic.topicId,
        internal: topic.internal,
        partitions: topic.partitions.map(describePartition),
        configs: Object.fromEntries(configs.map(({ key, value }) => [key, value])),
        ...(mirror !== undefined && {
          mirror: { name: mirror, state: mirrorState as 'copying' | 'paused' | 'stopped' }
        })
      }
    },

    async addPartitions(name, total, options) {
      if (cluster.isBrokerless) await cluster.waitForBroker(deadlineOf(cluster))
      const response = await mutate(cluster, methods.admin.addPartitions, {
        topics: [{ name, total, assignment: [] }],
        ...(options?.force === true && { force: true }),
        validateOnly: false
      })
      throwIfFailed(singleResult(response.topics).status)
    },

    async waitForTopic(name, timeoutMs: number | string = cluster.timeoutMs) {
      const deadlineMs = cluster.nowMs + Number(timeoutMs)
      for (;;) {
        const known = await cluster.refreshTopic(name, deadlineMs).catch((error: unknown) => {
          if (error instanceof WeirError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return undefined
          throw error
        })
        if (known?.partitions.every(({ address }) => address !== '') === true) return this.describeTopic(name)
        if (cluster.nowMs >= deadlineMs) {
          const leaderless = known?.partitions.filter(({ address }) => address === '').length
          throw weirError(
            'REQUEST_TIMED_OUT',
            `topic ${name} was not ready within ${timeoutMs} ms: ` +
              (leaderless === undefined
                ? 'the topic is not in the broker metadata'
                : `${leaderless} partitions have no leader`),
            'run `weir partition list --unhealthy` to see the leaderless partitions'
          )
        }
        await cluster.lifetime.sleep(WAIT_POLL_MS)
      }
    }
  } satisfies AdminPart
}

async function setPaused(cluster: ClusterClient, group: string, isPaused: boolean): Promise<void> {
  // Any group id can have settings, so a misspelled name would go unnoticed.
  await describeQueue(cluster, group)
  const change = isPaused ? { set: { 'share.paused': 'true' } } : { unset: ['share.paused'] }
  await configAdmin(cluster).alterConfigs({ scope: 'group', name: group }, change)
}

function configAdmin(cluster: ClusterClient) {
  return {
    async describeConfigs(resource, options) {
      const request = { resources: [toWireResource(resource)], keys: [] }
      const response = await call(cluster, methods.admin.describeConfigs, request).catch(rethrowConfigError)
      const { status, values } = singleResult(response.resources)
      throwIfFailed(status)
      return options?.includeSynonyms === true ? values : values.map(({ synonyms: _synonyms, ...value }) => value)
    },

    async alterConfigs(resource, change) {
      const response = await mutate(cluster, methods.admin.alterConfigs, {
        validateOnly: change.validateOnly ?? false,
        ...(change.onWarning !== undefined && { explain: true }),
        resources: [
          { resource: toWireResource(resource), set: toConfigEntries(change.set), unset: [...(change.unset ?? [])] }
        ]
      }).catch(rethrowConfigError)
      const { status, warnings } = singleResult(response.resources)
      throwIfFailed(status)
      for (const message of warnings?.messages ?? []) change.onWarning?.(message)
    },

    async listConfigResources(scope) {
      const request = { scope: toWireResource({ scope, name: '' }).scope }
      const { names } = await call(cluster, methods.admin.listConfigResources, request)
      return names.map((name) => ({ scope, name }))
    },

    async previewRetention(resource, change): ReturnType<Admin['previewRetention']> {
      // JavaScript callers may omit the name of the cluster.
      const scope = resource.scope
      const name = (resource as Partial<ConfigResource>).name ?? ''
      if (scope === 'group') return previewGroupChange(cluster, configAdmin(cluster), name, change)
      if (scope === 'topic' && name === '') throw weirError('INVALID_TOPIC_EXCEPTION', 'the topic name is empty')
      const thisBroker = scope !== 'topic' && name !== ''
      const brokers = await cluster.fetchBrokers(deadlineOf(cluster))
      if (thisBroker && !brokers.some(({ id }) => String(id) === name)) throw brokerNotRegistered(name)
      return previewRetention(cluster, brokers, {
        topic: scope === 'topic' ? name : '',
        thisBroker,
        ...(thisBroker && { brokerId: Number(name) }),
        set: toConfigEntries(change.set),
        unset: [...(change.unset ?? [])]
      })
    }
  } satisfies AdminPart
}

function partitionAdmin(cluster: ClusterClient) {
  return {
    async listPartitions(topics = [], onlyUnhealthy = false) {
      const response = await call(cluster, methods.admin.listPartitions, { topics: [...topics], onlyUnhealthy })
      return response.partitions.flatMap(
        ({ topic, partition, conflicts, comparedLogs, displaced, awaitsAllReplicas }) =>
          partition === null
            ? []
            : [
                {
                  topic,
                  ...describePartition(partition),
                  ...(conflicts.length > 0 && { conflicts }),
                  ...(comparedLogs.length > 0 && { comparedLogs }),
                  ...(displaced.length > 0 && { displaced }),
                  ...(awaitsAllReplicas === true && { awaitsAllReplicas })
                }
              ]
      )
    },

    async electLeaders(partitions, options = {}) {
      const response = await mutate(cluster, methods.admin.electLeaders, {
        partitions: partitions.map(({ topic, partition }) => ({ topic, partition })),
        unclean: options.unclean ?? false
      })
      return response.partitions.map(({ topic, partition, status }) => ({ topic, partition, error: errorOf(status) }))
    },

    async electUncleanLeader({ partition, topic }, { broker, validateOnly = false } = {}) {
      const request = { topic, partition, broker, validateOnly }
      const { leader, loss, replicas } = await mutate(cluster, methods.admin.electUncleanLeader, request)
      const conditionOf = (name: string) => LOG_CONDITIONS.find((known) => known === name) ?? 'absent'
      return { leader, loss, replicas: replicas.map((one) => ({ ...one, condition: conditionOf(one.condition) })) }
    },

    describeReplicas(topic, partitions) {
      return describeReplicas(cluster, topic, partitions)
    },

    async describeProducers(partition) {
      const { producers } = await callLeader(
        cluster,
        partition,
        methods.data.describeProducers,
        () => ({ topic: partition.topic, partition: partition.partition }),
        deadlineOf(cluster)
      )
      return producers
    },

    async offsets(topic, position, partitions) {
      const deadlineMs = deadlineOf(cluster)
      const { length } = (await cluster.refreshTopic(topic, deadlineMs)).partitions
      const requested = partitions ?? Array.from({ length }, (_, index) => index)
      const resolved = await resolvePositions(
        cluster,
        requested.map((partition) => ({ topic, partition, position })),
        deadlineMs
      )
      return resolved.map(({ offset, timestamp }, index) => ({ partition: requested[index]!, offset, timestamp }))
    },

    async acceptLoss({ topic, partition }, offset, { validateOnly = false } = {}) {
      const { ranges, abortedTransactions, unusableCopies, compacted } = await callLeader(
        cluster,
        { topic, partition },
        methods.data.acceptLoss,
        (leaderEpoch) => ({ topic, partition, leaderEpoch, offset, validateOnly }),
        deadlineOf(cluster),
        // The leader reads and rewrites whole segments, so one attempt may take until the deadline.
        Infinity
      )
      return { ranges, abortedTransactions, unusableCopies, compacted }
    },

    async trimPartition({ topic, partition }, before) {
      const deadlineMs = deadlineOf(cluster)
      const [resolved] = await resolvePositions(cluster, [{ topic, partition, position: before }], deadlineMs)
      // Send the topic id, so that a resolved offset is not applied to a re-created topic with the same name.
      const topicId = typeof before === 'number' ? undefined : cluster.topic(topic)?.topicId
      const { logStartOffset } = await callLeader(
        cluster,
        { topic, partition },
        methods.data.trimPartition,
        (leaderEpoch) => ({ topic, topicId, partition, leaderEpoch, beforeOffset: resolved!.offset }),
        deadlineMs
      )
      return { logStartOffset }
    }
  } satisfies AdminPart
}

function moveAdmin(cluster: ClusterClient) {
  return {
    async movePartitions(moves, options = {}) {
      const response = await mutate(cluster, methods.admin.movePartitions, {
        ...(options.queue === true && { queue: true }),
        partitions: moves.map(({ topic, partition, replicas }) => ({ topic, partition, replicas }))
      })
      return response.partitions.map(({ topic, partition, status }) => ({ topic, partition, error: errorOf(status) }))
    },

    async listMoves(topics = []) {
      const moves = await listAllMoves((request) => call(cluster, methods.admin.listMoves, request), topics)
      return moves.map(({ progress, stall, ...move }) => ({
        ...move,
        ...(progress && { progress }),
        ...(stall && { stall })
      }))
    },

    planBalance() {
      return plan(cluster, methods.admin.planBalance, {})
    },

    executeBalance() {
      return plan(cluster, methods.admin.executeBalance, {})
    },

    alterReplicationFactor(topic, replicationFactor, { validateOnly = false } = {}) {
      return plan(cluster, methods.admin.alterReplicationFactor, { topic, replicationFactor, validateOnly })
    }
  } satisfies AdminPart
}

function brokerAdmin(cluster: ClusterClient) {
  return {
    canStop(id, options) {
      return canStop(cluster, this, id, options)
    },

    async drainBroker(id, { onlyIfSafe = false, persistent = false }: DrainOptions = {}) {
      const { moved, remaining } = await mutate(cluster, methods.admin.drainBroker, {
        id,
        ...(onlyIfSafe && { onlyIfSafe }),
        ...(persistent && { persistent })
      })
      return { moved, remaining }
    },

    async resumeBroker(id) {
      await mutate(cluster, methods.admin.resumeBroker, { id })
    },

    async unregisterBroker(id) {
      await mutate(cluster, methods.admin.unregisterBroker, { id })
    },

    async decommissionBroker(id, { onlyIfStarted = false, togetherWith }: DecommissionOptions = {}) {
      const reply = await mutate(cluster, methods.admin.decommissionBroker, {
        id,
        ...(onlyIfStarted && { onlyIfStarted }),
        ...(togetherWith && { togetherWith: { ids: togetherWith } })
      })
      const { remaining, forgotten, leaderless } = reply
      return {
        remaining,
        forgotten,
        leaderless,
        firstLeaderless: reply.firstLeaderless.map(({ topic, partition, isr }) => ({ topic, partition, isr }))
      }
    },

    async describeLogDir(brokerId) {
      const deadlineMs = deadlineOf(cluster)
      const broker = (await this.describeCluster()).brokers.find(({ id }) => id === brokerId)
      if (broker === undefined) throw brokerNotRegistered(brokerId)
      const retryUntilMs = broker.state === 'fenced' ? 0 : Math.min(deadlineMs, cluster.nowMs + RECONNECT_WITHIN_MS)
      return await retry({
        run: () =>
          cluster.callAt(nodeTarget('broker', broker), methods.data.describeLogDir, {}, deadlineMs - cluster.nowMs),
        pause: (_attempt, error) => {
          if (!(error instanceof NetworkError) || cluster.nowMs + RECONNECT_RETRY_MS >= retryUntilMs)
            throw asWeirError(error)
          return cluster.lifetime.sleep(RECONNECT_RETRY_MS)
        }
      })
    }
  } satisfies AdminPart
}

function userAdmin(cluster: ClusterClient) {
  return {
    async listUsers() {
      const { users } = await call(cluster, methods.admin.listUsers, {})
      return users.map(({ mechanisms, name }) => ({ name, mechanisms: mechanisms.map(({ mechanism }) => mechanism) }))
    },

    async setUser(name, password) {
      const listed = await call(cluster, methods.admin.listUsers, { user: name }).catch((error: unknown) => {
        // A caller may be allowed to alter users, but not to describe them.
        if (error instanceof WeirError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return undefined
        throw error
      })
      const current = new Map(
        listed?.users.find((user) => user.name === name)?.mechanisms.map((one) => [one.mechanism, one])
      )
      const set = await Promise.all(MECHANISMS.map((one) => newCredential(one, password, current.get(one))))
      const response = await mutate(cluster, methods.admin.alterUsers, { users: [{ user: name, set, remove: [] }] })
      throwIfFailed(singleResult(response.users).status)
    },

    async removeUser(name) {
      const remove = (await this.listUsers()).find((user) => user.name === name)?.mechanisms ?? [MECHANISMS[0]]
      const response = await mutate(cluster, methods.admin.alterUsers, {
        users: [{ user: name, set: [], remove: [...remove] }]
      })
      throwIfFailed(singleResult(response.users).status)
    }
  } satisfies AdminPart
}

function clusterAdmin(cluster: ClusterClient) {
  return {
    async describeCluster() {
      return toClusterDescription(await call(cluster, methods.admin.describeCluster, {}))
    },

    async describeHealth() {
      return assessHealth(await new HealthObserver(cluster).observe())
    },

    listHistory(query = {}) {
      return listHistory((request) => call(cluster, methods.admin.listHistory, request), query)
    },

    listDataLosses({ topic, partition, includeAcknowledged = false } = {}) {
      return call(cluster, methods.admin.listDataLosses, { topic, partition, includeAcknowledged })
    },

    async acknowledgeDataLosses(selection) {
      for (let acknowledged = 0; ;) {
        const response = await mutate(cluster, methods.admin.acknowledgeDataLosses, { all: false, ...selection })
        acknowledged += response.acknowledged
        if (response.remaining === 0) return { acknowledged }
      }
    },

    listJobLosses({ topic, partition, group, includeAcknowledged = false } = {}) {
      return call(cluster, methods.admin.listJobLosses, { topic, partition, group, includeAcknowledged })
    },

    acknowledgeJobLosses(selection) {
      return mutate(cluster, methods.admin.acknowledgeJobLosses, { all: false, ...selection })
    },

    async describeUpgrade() {
      return observeUpgrade(cluster, await this.describeCluster())
    },

    async finalizeUpgrade({ level, validateOnly = false } = {}) {
      const result = await mutate(cluster, methods.admin.finalizeUpgrade, { level, validateOnly })
      if (level !== undefined || result.level > result.previousLevel) return result
      // An active controller of the older release knows no higher level, so it reports that nothing is left to finalize.
      const status = await this.describeUpgrade()
      if (status.state === 'in-progress') throw unfinishedUpgradeError(status)
      return result
    },

    backupQuorum(options = {}) {
      return downloadBackup((request) => call(cluster, methods.admin.backupQuorum, request), options)
    },

    async transferLeadership(to) {
      const { leaderId } = await call(cluster, methods.admin.transferLeadership, { to })
      return { leaderId }
    }
  } satisfies AdminPart
}

async function plan<Req>(cluster: ClusterClient, method: Method<Req, WirePlan>, request: Req): Promise<MovePlan> {
  return toMovePlan(await cluster.callAny(method, request, deadlineOf(cluster), PLAN_ATTEMPT_MS))
}

function brokerNotRegistered(id: number | string): WeirError {
  return weirError(
    'BROKER_ID_NOT_REGISTERED',
    `broker ${id} is not registered`,
    'run `weir node list` to see the registered brokers'
  )
}

function toWireTopic(topic: NewTopic): WireTopic {
  return {
    name: topic.name,
    partitions: topic.partitions ?? 0,
    replicationFactor: topic.replicationFactor ?? 0,
    configs: toConfigEntries(topic.configs),
    assignment: (topic.assignment ?? []).map((brokers) => ({ brokers: [...brokers] }))
  }
}

function toConfigEntries(configs: Readonly<Record<string, string>> | undefined): { key: string; value: string }[] {
  return Object.entries(configs ?? {}).map(([key, value]) => ({ key, value }))
}

function toWireResource({ scope, name }: ConfigResource): { scope: 0 | 1 | 2; name: string } {
  return { scope: scope === 'topic' ? TOPIC_SCOPE : scope === 'group' ? GROUP_SCOPE : BROKER_SCOPE, name }
}

function describePartition(wire: PartitionMetadata): PartitionDescription {
  const { partition, leader, leaderEpoch, partitionEpoch, replicas, isr, eligible } = wire
  return { partition, leader, leaderEpoch, partitionEpoch, replicas, isr, ...(eligible.length > 0 && { eligible }) }
}
