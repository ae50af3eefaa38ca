// Collects the input of `assessTopic`. Only the reports of the replicas are required, and they need nothing but the
// DESCRIBE permission on the topic and one running broker.

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { leaderReport } from '../admin/replica-description.ts'
import { observeReplicas, type ReplicaObservation } from '../admin/replica-observer.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type {
  ActiveProducer,
  Admin,
  DataLoss,
  DataLossQuery,
  HealthReport,
  JobLoss,
  JobLossQuery,
  PartitionListing,
  PartitionMove,
  SkippedCheck,
  TopicPartition,
  TransactionListing
} from '../types.ts'
import { observeBucket, type BucketObservation } from './bucket-observer.ts'
import { lastDeletion, lastLeaderChange, type PastChange } from './history-lookup.ts'
import { observeCopy, type CopyObservation } from './mirror-observer.ts'
import { OptionalChecks } from './optional-checks.ts'

/** Open transactions are looked up in at most this many partitions, because each needs its own requests. */
const BLOCKED_PARTITIONS_MAX = 10

/** The transaction that starts at the last stable offset of a partition. */
export interface BlockingTransaction {
  readonly producer: ActiveProducer
  /** Undefined if no coordinator lists an open transaction of the producer. */
  readonly listing: TransactionListing | undefined
}

export interface TopicObservation {
  readonly topic: string
  readonly partition: number | undefined
  readonly nowMs: number
  /** An error if the topic or partition does not exist, or if the caller may not describe it. */
  readonly replicas: ReplicaObservation | WeirError
  readonly health: HealthReport | undefined
  /** By partition. */
  readonly moves: ReadonlyMap<number, PartitionMove>
  /** The controller's view of the unhealthy partitions, by partition. */
  readonly unhealthy: ReadonlyMap<number, PartitionListing>
  /** The unacknowledged losses, including those of earlier topics of the same name. */
  readonly losses: readonly DataLoss[]
  readonly jobLosses?: readonly JobLoss[]
  /** By partition. A partition is missing if its transaction could not be determined. */
  readonly transactions: ReadonlyMap<number, BlockingTransaction>
  /** The last leader change or, if the topic does not exist, its deletion. */
  readonly lastChange: PastChange | undefined
  /** Set if a mirror copies the topic. */
  readonly copy?: CopyObservation | undefined
  readonly bucket?: BucketObservation | undefined
  readonly skipped: readonly SkippedCheck[]
}

const SUBJECT_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED
])

export async function observeTopic(
  client: ClusterClient,
  admin: Admin,
  topic: string,
  partition: number | undefined
): Promise<TopicObservation> {
  const checks = new OptionalChecks(client)
  const partitions = partition === undefined ? undefined : [partition]
  const [replicas, health] = await Promise.all([
    observeReplicas(client, { topic, partitions, includeStorage: true }).catch((error: unknown) => {
      if (error instanceof WeirError && SUBJECT_ERRORS.has(error.code)) return error
      throw error
    }),
    checks.health()
  ])
  const [losses, jobLosses] = await Promise.all([
    findLosses(checks, admin, health, { topic, partition }),
    findJobLosses(checks, admin, health, { topic, partition })
  ])
  const observed = { topic, partition, replicas, health, losses, jobLosses, skipped: checks.skipped }
  if (replicas instanceof WeirError) {
    const isUnknown = replicas.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    const lastChange = isUnknown ? await lastDeletion(checks, admin, topic) : undefined
    return {
      ...observed,
      nowMs: client.ports.clock.wallMs(),
      moves: new Map(),
      unhealthy: new Map(),
      transactions: new Map(),
      lastChange
    }
  }
  const isInSync = replicas.partitions.every(({ isr, replicas: assigned }) => isr.length === assigned.length)
  const [listed = [], listings = [], transactions, lastChange, copy, bucket] = await Promise.all([
    isInSync ? [] : checks.askController('partition moves', () => admin.listMoves([topic])),
    isInSync && !health?.observation.metadata?.cluster.health.logConflicts
      ? []
      : checks.askController('the comparison of the logs', () => admin.listPartitions([topic], true)),
    findBlockingTransactions(checks, admin, replicas),
    lastLeaderChange(checks, admin, topic, partition),
    observeCopy(checks, admin, topic),
    observeBucket(checks, admin, health)
  ])
  const moves = new Map(listed.map((move) => [move.partition, move]))
  const unhealthy = new Map(listings.map((listing) => [listing.partition, listing]))
  return { ...observed, nowMs: client.ports.clock.wallMs(), moves, unhealthy, transactions, lastChange, copy, bucket }
}

async function findLosses(
  checks: OptionalChecks,
  admin: Admin,
  health: HealthReport | undefined,
  query: DataLossQuery
): Promise<readonly DataLoss[]> {
  const cluster = health?.observation.metadata?.cluster
  if (cluster !== undefined && !cluster.health.dataLosses) return []
  return (await checks.askController('lost records', () => admin.listDataLosses(query)))?.losses ?? []
}

export async function findJobLosses(
  checks: OptionalChecks,
  admin: Admin,
  health: HealthReport | undefined,
  query: JobLossQuery
): Promise<readonly JobLoss[]> {
  const cluster = health?.observation.metadata?.cluster
  if (cluster !== undefined && !cluster.health.jobLosses) return []
  return (await checks.askController('lost jobs', () => admin.listJobLosses(query)))?.losses ?? []
}

/** Finds the transactions that hold back the last stable offset, in the partitions where they hide the most records. */
export async function findBlockingTransactions(
  checks: OptionalChecks,
  admin: Admin,
  { partitions, topic }: ReplicaObservation
): Promise<ReadonlyMap<number, BlockingTransaction>> {
  const blocked = partitions
    .flatMap((observed) => {
      const { highWatermark = 0, lastStableOffset = 0 } = leaderReport(observed) ?? {}
      const hidden = highWatermark - lastStableOffset
      return hidden > 0 ? [{ partition: observed.partition, lastStableOffset, hidden }] : []
    })
    .sort((a, b) => b.hidden - a.hidden)
    .slice(0, BLOCKED_PARTITIONS_MAX)
  const found = new Map<number, BlockingTransaction>()
  if (blocked.length === 0) return found
  // List the transactions first. One that is open in the partition both before and after the listing must be in it.
  const listings = await checks.run('the transactional ids of open transactions', () => admin.listTransactions())
  if (listings === undefined) return found
  await Promise.all(
    blocked.map(async ({ lastStableOffset, partition }) => {
      const describe = () => admin.describeProducers({ topic, partition })
      const findProducer = async () =>
        (await checks.run('the producers of open transactions', describe))?.find(
          ({ transactionOffset }) => transactionOffset !== undefined && transactionOffset <= lastStableOffset
        )
      const producer = await findProducer()
      if (producer === undefined) return
      const listing = listings.find(({ producerId, startTime }) => producerId === producer.producerId && startTime >= 0)
      if (listing === undefined || !(await isElsewhere(checks, admin, listing, { topic, partition }))) {
        found.set(partition, { producer, listing })
      } else if ((await findProducer()) !== undefined) {
        // The producer has moved on to another transaction, and the one in this partition is still open.
        found.set(partition, { producer, listing: undefined })
      }
    })
  )
  return found
}

/** Returns true if the transactional id has an open transaction that does not include the partition. */
async function isElsewhere(
  checks: OptionalChecks,
  admin: Admin,
  { transactionalId }: TransactionListing,
  { partition, topic }: TopicPartition
): Promise<boolean> {
  const describe = () => admin.describeTransaction(transactionalId)
  const { partitions = [], state } = (await checks.run('the partitions of open transactions', describe)) ?? {}
  return state === 'Ongoing' && !partitions.some((one) => one.topic === topic && one.partition === partition)
}
