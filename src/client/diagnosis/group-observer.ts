// Collects the input of `assessGroup`. A single description cannot tell a stuck consumer from a slow one, so the
// commits of a group that lags are watched for a while.

import { WeirError } from '../../lib/base/error-code.ts'
import { partitionName, type TopicPartition } from '../../lib/base/topic-partition.ts'
import { leaderReport } from '../admin/replica-description.ts'
import { observeReplicas } from '../admin/replica-observer.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { Admin, GroupDescription, GroupLag, HealthReport, SkippedCheck } from '../types.ts'
import { groupBy } from './findings.ts'
import { OptionalChecks } from './optional-checks.ts'
import { findBlockingTransactions, type BlockingTransaction } from './topic-observer.ts'

/** A consumer lags if its oldest unread record is this old. It is twice the commit interval of Kafka's clients. */
export const LAG_MS = 10_000
const SAMPLE_INTERVAL_MS = 500
/** Rates are measured over at least this long. */
const RATE_MS_MIN = 2_000
/** The last stable offset is looked up in at most this many topics, and this many partitions of each. */
const TOPICS_MAX = 10
const PARTITIONS_MAX = 1_000

export interface LagSample {
  /** The monotonic time. */
  readonly atMs: number
  readonly offset: number
  readonly highWatermark: number
}

/**
 * The progress in one partition. An offset stands still between commits, so rates are exact only when they are measured
 * from one commit to another.
 */
export interface Progress {
  readonly first: LagSample
  /** The samples in which the first and the latest change of the committed offset were seen. */
  readonly firstCommit?: LagSample
  readonly lastCommit?: LagSample
}

export interface StableOffset {
  readonly offset: number
  readonly transaction: BlockingTransaction | undefined
}

export interface GroupObservation {
  readonly group: string
  readonly nowMs: number
  readonly description: GroupDescription | WeirError
  readonly watchedMs: number
  /** The partitions that lagged when the watch began, by `partitionName`. */
  readonly progress: ReadonlyMap<string, Progress>
  /** The last stable offsets that are below the high watermark, in partitions without a commit, by `partitionName`. */
  readonly stableOffsets: ReadonlyMap<string, StableOffset>
  /** Collected only if the group could not be described. */
  readonly health: HealthReport | undefined
  readonly skipped: readonly SkippedCheck[]
}

/** Records without timestamps have no age, so any lag counts for them. */
export function isLagging({ behindMs, records }: GroupLag): boolean {
  return records > 0 && (behindMs >= LAG_MS || behindMs < 0)
}

export async function observeGroup(
  client: ClusterClient,
  admin: Admin,
  group: string,
  watchMs: number
): Promise<GroupObservation> {
  await client.start(client.nowMs + client.timeoutMs)
  const checks = new OptionalChecks(client)
  let description = await checks.settle(admin.describeGroup(group))
  const progress = new Map<string, Progress>()
  const common = { group, progress, skipped: checks.skipped }
  if (description instanceof WeirError) {
    const health = description.retriable ? await checks.health() : undefined
    return {
      ...common,
      nowMs: client.ports.clock.wallMs(),
      description,
      watchedMs: 0,
      stableOffsets: new Map(),
      health
    }
  }
  const startMs = client.nowMs
  for (const lag of description.partitions) {
    if (lag.memberId !== '' && isLagging(lag)) progress.set(partitionName(lag), { first: sampleOf(lag, startMs) })
  }
  let sampledMs = startMs
  while (client.nowMs - startMs < watchMs && !isConclusive(description, progress)) {
    await client.lifetime.sleep(Math.min(SAMPLE_INTERVAL_MS, startMs + watchMs - client.nowMs))
    const next = await checks.run('the progress of the consumers', () => admin.describeGroup(group))
    if (next === undefined) {
      progress.clear()
      break
    }
    description = next
    sampledMs = client.nowMs
    recordCommits(progress, next, sampledMs)
  }
  const silent = description.partitions.filter((lag) => {
    const watched = progress.get(partitionName(lag))
    return watched !== undefined && watched.lastCommit === undefined
  })
  const stableOffsets = await findStableOffsets(client, admin, checks, silent)
  const watchedMs = sampledMs - startMs
  return { ...common, nowMs: client.ports.clock.wallMs(), description, watchedMs, stableOffsets, health: undefined }
}

function sampleOf({ highWatermark, offset }: GroupLag, atMs: number): LagSample {
  return { atMs, offset, highWatermark }
}

function recordCommits(progress: Map<string, Progress>, { partitions }: GroupDescription, atMs: number): void {
  for (const lag of partitions) {
    const known = progress.get(partitionName(lag))
    if (known === undefined || lag.error !== undefined) continue
    if (lag.offset === (known.lastCommit ?? known.first).offset) continue
    const sample = sampleOf(lag, atMs)
    progress.set(partitionName(lag), { ...known, firstCommit: known.firstCommit ?? sample, lastCommit: sample })
  }
}

/** Returns true if every watched partition has either caught up or committed often enough to measure its rate. */
function isConclusive({ partitions }: GroupDescription, progress: ReadonlyMap<string, Progress>): boolean {
  return partitions.every((lag) => {
    const watched = progress.get(partitionName(lag))
    if (watched === undefined || !isLagging(lag)) return true
    return (watched.lastCommit?.atMs ?? 0) - (watched.firstCommit?.atMs ?? 0) >= RATE_MS_MIN
  })
}

export async function findStableOffsets(
  client: ClusterClient,
  admin: Admin,
  checks: OptionalChecks,
  candidates: readonly TopicPartition[]
): Promise<ReadonlyMap<string, StableOffset>> {
  const found = new Map<string, StableOffset>()
  const lookUp = async (ofTopic: readonly TopicPartition[]) => {
    const { topic } = ofTopic[0]!
    const partitions = ofTopic.slice(0, PARTITIONS_MAX).map(({ partition }) => partition)
    const replicas = await checks.run('open transactions', () => observeReplicas(client, { topic, partitions }))
    if (replicas === undefined) return
    const transactions = await findBlockingTransactions(checks, admin, replicas)
    for (const observed of replicas.partitions) {
      const { highWatermark = 0, lastStableOffset: offset = 0 } = leaderReport(observed) ?? {}
      const { partition } = observed
      if (offset >= highWatermark) continue
      found.set(partitionName({ topic, partition }), { offset, transaction: transactions.get(partition) })
    }
  }
  await Promise.all(
    groupBy(candidates, ({ topic }) => topic)
      .slice(0, TOPICS_MAX)
      .map(lookUp)
  )
  return found
}
