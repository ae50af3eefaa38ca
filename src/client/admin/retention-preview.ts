// Asks the brokers what a configuration change would delete, and adds up their responses by topic.

import { ErrorCode, WeirError, weirError } from '../../lib/base/error-code.ts'
import { getOrCreate, groupByKey } from '../../lib/base/maps.ts'
import { sumHolds } from '../../lib/rpc/cleanup-holds.ts'
import type { PreviewRetentionRequest, ReplicaRetention } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { nodeTarget, type ClusterClient } from '../cluster/cluster-client.ts'
import { asWeirError } from '../errors.ts'
import type { Admin, ConfigChange, RetentionPreview, TopicRetentionPreview, UnfinishedJobs } from '../types.ts'
import { describeHold } from './hold-owners.ts'
import { countUnfinishedJobs, describeQueue, jobsOfQueue } from './queue-admin.ts'

/** A broker that takes longer is reported as missing. */
const BROKER_TIMEOUT_MS = 5_000

const GROUP_HOLD = 'share.hold.enable'

/** The errors that concern the request itself, and not the broker that returned them. */
const REQUEST_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_CONFIG,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED
])

/** Returns true for the settings that determine what retention deletes. */
export function affectsRetention(key: string): boolean {
  const others = ['queue.hold.enable', GROUP_HOLD, 'remote.storage.enable', 'remote.log.delete.on.disable']
  return others.includes(key) || /^(log\.)?(retention\.\w+|cleanup\.(policy|paused))$/.test(key)
}

export async function previewRetention(
  cluster: ClusterClient,
  brokers: readonly { readonly id: number; readonly address: string; readonly fenced: boolean }[],
  request: PreviewRetentionRequest
): Promise<RetentionPreview> {
  const timeoutMs = Math.min(cluster.timeoutMs, BROKER_TIMEOUT_MS)
  const responses = await Promise.all(
    brokers.map(async ({ id, address, fenced }) =>
      fenced
        ? weirError('BROKER_NOT_AVAILABLE', `broker ${id} is fenced`)
        : cluster
            .callAt(nodeTarget('broker', { id, address }), methods.data.previewRetention, request, timeoutMs)
            .catch(errorAsResponse)
    )
  )
  const errors = responses.filter((response) => response instanceof WeirError)
  // A single broker may not know a new topic yet.
  const failure = errors.find(({ code }) =>
    code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ? errors.length === brokers.length : REQUEST_ERRORS.has(code)
  )
  if (failure !== undefined) throw failure
  const replicas = responses.flatMap((response) => (response instanceof WeirError ? [] : response.replicas))
  const unfinishedJobs = request.topic === '' ? undefined : await countDeletedJobs(cluster, request.topic, replicas)
  return {
    topics: sumByTopic(replicas),
    ...(unfinishedJobs && { unfinishedJobs }),
    missingBrokers: brokers.filter((_, index) => responses[index] instanceof WeirError).map(({ id }) => id)
  }
}

/** Counts the jobs that a queue would lose without its hold. This is an upper bound, because other queues may hold them. */
export async function previewGroupChange(
  cluster: ClusterClient,
  admin: Pick<Admin, 'describeConfigs' | 'previewRetention'>,
  group: string,
  { set, unset }: ConfigChange
): Promise<RetentionPreview> {
  const nothing = { topics: [], missingBrokers: [] }
  const value = set?.[GROUP_HOLD]
  if (value === undefined && unset?.includes(GROUP_HOLD) !== true) return nothing
  const hold = (await admin.describeConfigs({ scope: 'group', name: group })).find(({ key }) => key === GROUP_HOLD)
  if (!/false/i.test(value ?? hold?.defaultValue ?? '')) return nothing
  const queue = await describeQueue(cluster, group).catch(errorAsResponse)
  if (queue instanceof WeirError) {
    if (queue.code === ErrorCode.GROUP_ID_NOT_FOUND) return nothing
    throw queue
  }
  const previews: RetentionPreview[] = []
  for (const name of queue.topics)
    previews.push(await admin.previewRetention({ scope: 'topic', name }, { set: { 'queue.hold.enable': 'false' } }))
  const jobs = jobsOfQueue(
    group,
    previews.flatMap(({ unfinishedJobs }) => unfinishedJobs ?? [])
  )
  return {
    topics: [],
    missingBrokers: [...new Set(previews.flatMap(({ missingBrokers }) => missingBrokers))],
    ...((jobs.queues.length > 0 || jobs.unknown !== undefined) && { unfinishedJobs: asUpperBound(jobs) })
  }
}

function asUpperBound(jobs: UnfinishedJobs): UnfinishedJobs {
  return { ...jobs, queues: jobs.queues.map((one) => ({ ...one, exact: false })) }
}

async function countDeletedJobs(
  cluster: ClusterClient,
  topic: string,
  replicas: readonly ReplicaRetention[]
): Promise<UnfinishedJobs | undefined> {
  const ends = new Map<number, number>()
  for (const { compactionEnd, logStartOffset, partition } of replicas) {
    const offset = compactionEnd ?? logStartOffset ?? 0
    if (offset > (ends.get(partition) ?? 0)) ends.set(partition, offset)
  }
  const jobs = await countUnfinishedJobs(
    cluster,
    topic,
    Array.from(ends, ([partition, offset]) => ({ partition, offset }))
  )
  if (jobs.queues.length === 0) return jobs.unknown === undefined ? undefined : jobs
  // Compaction spares the last job of each key.
  const compacts = replicas.some(({ compactionEnd }) => typeof compactionEnd === 'number')
  return compacts ? asUpperBound(jobs) : jobs
}

function errorAsResponse(error: unknown): WeirError {
  const converted = asWeirError(error)
  if (converted instanceof WeirError) return converted
  throw converted
}

/** Replicas have different segment boundaries, so this counts the replica of each partition that loses the most. */
function sumByTopic(replicas: readonly ReplicaRetention[]): TopicRetentionPreview[] {
  const topics = new Map<string, Map<number, ReplicaRetention>>()
  for (const replica of replicas) {
    const partitions = getOrCreate(topics, replica.topic, () => new Map<number, ReplicaRetention>())
    if (replica.records > (partitions.get(replica.partition)?.records ?? 0)) partitions.set(replica.partition, replica)
  }
  const held = groupByKey(
    replicas.filter(({ holds }) => holds.length > 0),
    ({ topic }) => topic
  )
  return [...topics]
    .map(([topic, partitions]) => ({
      topic,
      partitions: partitions.size,
      records: [...partitions.values()].reduce((sum, { records }) => sum + records, 0),
      sizeBytes: [...partitions.values()].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      ...(held.has(topic) && {
        holds: sumHolds(held.get(topic)!.flatMap(({ holds }) => holds)).map((hold) => describeHold(topic, hold))
      })
    }))
    .sort((a, b) => (a.topic < b.topic ? -1 : 1))
}
