// Lists the data of a cluster as lines of text. Two clusters store the same data if their listings are equal.

import { fault, throwIf } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import { JOB_STATES } from '../../../src/lib/base/job-state.ts'
import type { TopicPartition, Weir } from '../../../src/client/types.ts'
import { formatRecordLine } from '../../../src/cli/records/record-json.ts'
import type { Peer } from '../../../src/lib/ports.ts'
import {
  baseOffset,
  baseSequence,
  batchBytes,
  codecOf,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  recordCount,
  timestampType
} from '../../../src/lib/records/batch.ts'
import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import type { Status } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { errorOf, faultOf, statusOf } from '../../../src/lib/rpc/status-codec.ts'
import { until } from '../../support/ledger.ts'

const TIMEOUT_MS = 60_000
const FORM_BATCHES = 1
/** Samples from format version 5 on have a deferred job. Its due time varies, because it uses the monotonic clock. */
const DEFERRAL_PRECISION_MS = 3_600_000

/** The header fields of a stored batch that must survive an upgrade. */
export interface StoredBatch {
  readonly offset: number
  readonly records: number
  readonly leaderEpoch: number
  readonly codec: number
  readonly timestamps: string
  readonly producerId: number
  readonly producerEpoch: number
  readonly sequence: number
}

/**
 * Lists the data of a cluster: explicitly set topic and broker settings, replica assignments, batches, records and
 * producers. Instead of the internal topics, it lists the groups, transactions, jobs and schemas that they store.
 */
export async function storedLines(weir: Weir): Promise<string[]> {
  const { clusterId, featureLevel = 1 } = await weir.admin.describeCluster()
  const topics = (await weir.admin.listTopics()).filter(({ internal }) => !internal)
  const parts = await Promise.all([
    brokerLines(weir),
    coordinatorLines(weir),
    queueLines(weir),
    accessLines(weir),
    lossLines(weir),
    ...(featureLevel >= FEATURE_LEVELS.jobQueues
      ? [jobLines(weir, featureLevel >= FEATURE_LEVELS.queueHolds ? DEFERRAL_PRECISION_MS : 1)]
      : []),
    ...(featureLevel >= FEATURE_LEVELS.schemaRegistry ? [schemaLines(weir)] : []),
    ...(featureLevel >= FEATURE_LEVELS.queueHolds ? [holdLines(weir)] : []),
    ...(featureLevel >= FEATURE_LEVELS.schemaContracts ? [contractLines(weir)] : []),
    ...(featureLevel >= FEATURE_LEVELS.topicRestore ? topics.map(({ name }) => restoreLines(weir, name)) : []),
    ...topics.map(({ name }) => topicLines(weir, name))
  ])
  return [`cluster ${clusterId}`, ...parts.flat()].sort()
}

async function brokerLines(weir: Weir): Promise<string[]> {
  const { brokers } = await weir.admin.describeCluster()
  const names = ['', ...brokers.map(({ id }) => String(id))]
  const lines = await Promise.all(
    names.map(async (name) => {
      const values = await weir.admin.describeConfigs({ scope: 'broker', name })
      return values
        .filter(({ source }) => source === (name === '' ? 'cluster' : 'broker'))
        .map(({ key, value }) => `broker ${name === '' ? 'default' : name} ${key}=${value}`)
    })
  )
  return [...brokers.map(({ id }) => `broker ${id} is registered`), ...lines.flat()]
}

async function coordinatorLines({ admin }: Weir): Promise<string[]> {
  const groups = await Promise.all((await admin.listGroups()).map(({ group }) => admin.describeGroup(group)))
  const transactions = await Promise.all(
    (await admin.listTransactions()).map(({ transactionalId }) => admin.describeTransaction(transactionalId))
  )
  return [
    ...groups.flatMap(({ group, partitions }) =>
      partitions.map(({ topic, partition, offset }) => `offset ${group} ${topic}:${partition} ${offset}`)
    ),
    ...transactions.map(
      (one) =>
        `transaction ${one.transactionalId} ${JSON.stringify(one, [
          'state',
          'producerId',
          'producerEpoch',
          'timeoutMs'
        ])}`
    )
  ]
}

async function queueLines({ admin }: Weir): Promise<string[]> {
  const queues = await Promise.all((await admin.listQueues()).map(({ group }) => admin.describeQueue(group)))
  const fields = ['deadLetterTopic', 'partitions', 'topic', 'partition', 'startOffset', 'ready', 'dead']
  return queues.map((queue) => `queue ${queue.group} ${JSON.stringify(queue, fields)}`)
}

async function jobLines({ admin }: Weir, precisionMs: number): Promise<string[]> {
  const fields = ['topic', 'partition', 'offset', 'state', 'attempts', 'lastError', 'dueAt']
  const lines: string[] = []
  for (const { group } of await admin.listQueues()) {
    for (const state of JOB_STATES) {
      const { jobs } = await admin.listJobs(group, { state })
      for (const job of jobs) {
        const dueAt = job.dueAt && Math.round(job.dueAt / precisionMs) * precisionMs
        lines.push(`job ${group} ${JSON.stringify({ ...job, dueAt }, fields)}`)
      }
    }
  }
  return lines
}

async function schemaLines({ schemas }: Weir): Promise<string[]> {
  const fields = ['subject', 'version', 'id', 'type', 'schema', 'references', 'name', 'deleted']
  const lines = (await schemas.listSchemas({ deleted: true })).map((one) => `schema ${JSON.stringify(one, fields)}`)
  for (const subject of await schemas.listSubjects()) {
    const scope = { subject, defaultToGlobal: true }
    lines.push(`subject ${subject} ${(await schemas.getConfig(scope)).compatibility} ${await schemas.getMode(scope)}`)
  }
  return lines
}

async function holdLines({ admin }: Weir): Promise<string[]> {
  const fields = ['topic', 'partition', 'group', 'fromOffset', 'toOffset', 'cause']
  const lines = (await admin.listJobLosses()).losses.map((loss) => `job loss ${JSON.stringify(loss, fields)}`)
  for (const { group } of await admin.listQueues()) {
    const values = await admin.describeConfigs({ scope: 'group', name: group })
    const own = values.filter(({ source }) => source === 'group')
    lines.push(...own.map(({ key, value }) => `group ${group} ${key}=${value}`))
  }
  return lines
}

async function contractLines({ schemas }: Weir): Promise<string[]> {
  const lines = (await schemas.listSchemas()).map(
    ({ guid, metadata, ruleSet, subject, version }) =>
      `contract ${subject} ${version} ${JSON.stringify({ guid, metadata, ruleSet })}`
  )
  for (const subject of await schemas.listSubjects()) {
    const config = await schemas.getConfig({ subject, defaultToGlobal: true })
    const { compatibilityGroup, defaultMetadata, validateNewSchemas } = config
    lines.push(`contracts ${subject} ${JSON.stringify({ compatibilityGroup, defaultMetadata, validateNewSchemas })}`)
  }
  return lines
}

async function restoreLines({ admin }: Weir, topic: string): Promise<string[]> {
  const restore = await admin.describeRestore({ topic })
  return restore.state === 'none' ? [] : [`restore ${topic} ${JSON.stringify(restore, ['state', 'archiveId'])}`]
}

async function lossLines({ admin }: Weir): Promise<string[]> {
  const fields = ['topic', 'partition', 'leaderEpoch', 'fromOffset', 'toOffset', 'brokerId', 'cause']
  return (await admin.listDataLosses()).losses.map((loss) => `loss ${JSON.stringify(loss, fields)}`)
}

async function accessLines({ admin }: Weir): Promise<string[]> {
  const stored = { user: await admin.listUsers(), quota: await admin.listQuotas() }
  return Object.entries(stored).flatMap(([kind, all]) => all.map((one) => `${kind} ${JSON.stringify(one)}`))
}

/** Lists the ACLs. Requires a secure cluster. */
export async function aclLines({ admin }: Weir): Promise<string[]> {
  return (await admin.listAcls()).map((acl) => `acl ${JSON.stringify(acl)}`).sort()
}

export async function topicLines(weir: Weir, name: string): Promise<string[]> {
  const topic = await weir.admin.describeTopic(name)
  const partitions = await Promise.all(
    topic.partitions.map(async ({ partition, replicas }) => {
      const label = `${name}:${partition}`
      const [[start], [end], producers, batches] = await Promise.all([
        weir.admin.offsets(name, 'start', [partition]),
        weir.admin.offsets(name, 'end', [partition]),
        weir.admin.describeProducers({ topic: name, partition }),
        storedBatches(weir, name, partition)
      ])
      return [
        `partition ${label} ${JSON.stringify({ replicas, start: start!.offset, end: end!.offset })}`,
        // Omit the timestamp of a producer that has no batch in its current epoch. In that case the timestamp is only
        // the time at which the broker loaded the producer's state.
        ...producers.map(
          (producer) =>
            `producer ${label} ${JSON.stringify(
              producer.lastSequence < 0 ? { ...producer, lastTimestamp: undefined } : producer
            )}`
        ),
        ...batches.map((batch) => `batch ${label} ${JSON.stringify(batch)}`)
      ]
    })
  )
  const records = await recordsOf(weir, name)
  return [
    `topic ${name} ${JSON.stringify({ topicId: topic.topicId, configs: topic.configs })}`,
    ...partitions.flat(),
    ...records
  ]
}

async function recordsOf(weir: Weir, topic: string): Promise<string[]> {
  const lines: string[] = []
  for await (const record of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
    lines.push(`record ${formatRecordLine(record)}`)
  }
  return lines
}

/** Returns the gRPC address of a partition's leader. Waits for one, because a saturated machine can get a broker fenced. */
export async function leaderAddress(weir: Weir, topic: string, partition: number): Promise<string> {
  let address: string | undefined
  await until(async () => {
    const { partitions } = await weir.admin.describeTopic(topic)
    const { brokers } = await weir.admin.describeCluster()
    address = brokers.find(({ id }) => id === partitions[partition]?.leader)?.address
    return address === undefined ? `${topic}:${partition} has no leader` : undefined
  }, TIMEOUT_MS)
  return address!
}

/** Repeats the call while the leadership is changing, as it does soon after a start. */
export async function callLeader<Result extends { readonly status: Status | null }>(
  weir: Weir,
  { partition, topic }: TopicPartition,
  call: (leader: Peer) => Promise<Result>
): Promise<Result> {
  let result: Result | undefined
  await until(async () => {
    const leader = grpcNetwork().dial(await leaderAddress(weir, topic, partition))
    result = await call(leader).finally(() => leader.close())
    const error = errorOf(result.status)
    return error?.retriable === true ? `${topic}:${partition}: ${error.message}` : undefined
  }, TIMEOUT_MS)
  return result!
}

export async function storedBatches(weir: Weir, topic: string, partition: number): Promise<StoredBatch[]> {
  const [start] = await weir.admin.offsets(topic, 'start', [partition])
  const [end] = await weir.admin.offsets(topic, 'end', [partition])
  const batches: StoredBatch[] = []
  const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, form: FORM_BATCHES } as const
  let offset = start!.offset
  const readToEnd = async (leader: Peer): Promise<{ readonly status: Status | null }> => {
    while (offset < end!.offset) {
      const partitions = [{ topic, partition, offset, leaderEpoch: -1, maxBytes: 0 }]
      const found = (await leader.call(methods.data.fetch, { ...request, partitions }, TIMEOUT_MS)).partitions[0]!
      if (errorOf(found.status) !== undefined) return found
      if (found.nextOffset <= offset)
        return { status: statusOf(fault('OFFSET_NOT_AVAILABLE', `no batch at ${offset}`)) }
      batches.push(...headersIn(found.batches))
      offset = found.nextOffset
    }
    return { status: null }
  }
  throwIf(faultOf((await callLeader(weir, { topic, partition }, readToEnd)).status))
  return batches
}

function headersIn(bytes: Uint8Array): StoredBatch[] {
  const found: StoredBatch[] = []
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    found.push({
      offset: baseOffset(bytes, at),
      records: recordCount(bytes, at),
      leaderEpoch: partitionLeaderEpoch(bytes, at),
      codec: codecOf(bytes, at),
      timestamps: timestampType(bytes, at),
      producerId: producerId(bytes, at),
      producerEpoch: producerEpoch(bytes, at),
      sequence: baseSequence(bytes, at)
    })
  }
  return found
}
