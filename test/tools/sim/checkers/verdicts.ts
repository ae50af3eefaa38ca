// Compares what the cluster says about itself with what the simulator knows. To check another verdict, add a function to
// `VERDICTS`, and what it needs to `Evidence`.

import type { HealthReport } from '../../../../src/client/admin/health-types.ts'
import { dataLosses, partitionLosses } from '../../../../src/lib/metadata/data-loss.ts'
import { eligibleOf, type MetadataImage, type PartitionImage } from '../../../../src/lib/metadata/image.ts'
import { jobLosses } from '../../../../src/lib/metadata/job-loss.ts'
import { isReassigning } from '../../../../src/lib/metadata/reassignment.ts'
import type { DataLosses } from './data-losses.ts'
import type { JobLosses } from './job-losses.ts'
import type { BrokerNode } from './observed-cluster.ts'
import { hasReturned, isDamaged, nameOf, type PartitionName } from './partition-history.ts'

export interface Evidence {
  readonly image: MetadataImage
  readonly brokers: readonly BrokerNode[]
  readonly losses: Pick<DataLosses, 'detectable' | 'isUndetectable' | 'wasPossible'>
  /** Absent unless a queue has caught up. */
  readonly jobs?: Pick<JobLosses, 'findUnrecorded' | 'wasPossible'> | undefined
  /** Absent if faults may still be active. */
  readonly settled?: {
    readonly health: Pick<HealthReport, 'healthy' | 'problems'> & Partial<Pick<HealthReport, 'notices'>>
    /** The names of the partitions in which a reader has missed a record that was acknowledged with acks=all. */
    readonly incomplete: ReadonlySet<string>
  }
}

/** Each function describes a verdict that contradicts the truth, or returns undefined. */
const VERDICTS: readonly ((evidence: Evidence) => string | undefined)[] = [
  findUnreportedLoss,
  findFalseHealth,
  findImpossibleLoss,
  findImpossibleCorruption,
  findStuckElection,
  findStuckMove,
  findUnrecordedJobLoss,
  findImpossibleJobLoss
]

export function findFalseVerdict(evidence: Evidence): string | undefined {
  return VERDICTS.map((find) => find(evidence)).find((problem) => problem !== undefined)
}

function findUnreportedLoss({ image, losses, settled }: Evidence): string | undefined {
  const unread = partitionsOf(image).filter(
    (one) => settled?.incomplete.has(nameOf(one)) === true && !losses.isUndetectable(one)
  )
  const lost = [...losses.detectable, ...unread].find(
    ({ index, topicId }) => image.topics.has(topicId) && partitionLosses(image, topicId, index).length === 0
  )
  return lost && `V1: ${nameOf(lost)} has lost committed records, but no loss is reported`
}

function findFalseHealth({ brokers, image, settled }: Evidence): string | undefined {
  if (settled === undefined) return undefined
  const { healthy, notices = [], problems } = settled.health
  const replicas = brokers.flatMap(({ broker }) => [...(broker?.replicas.partitions() ?? [])])
  const truths = {
    'data-loss': dataLosses(image).some(({ acknowledged }) => !acknowledged),
    'job-loss': jobLosses(image).some(({ acknowledged }) => !acknowledged),
    leaderless: partitionsOf(image).some(({ state }) => state.leader === -1),
    'records-corrupt': replicas.some(({ log }) => (log.corruptRanges?.length ?? 0) > 0)
  }
  // Lost jobs do not make a cluster unhealthy.
  const findings = [...(healthy ? [] : problems), ...notices.filter(({ code }) => code === 'job-loss')]
  for (const [code, isTrue] of Object.entries(truths)) {
    const isReported = findings.some((finding) => finding.code === code)
    if (isTrue && !isReported) return `V1: the health check does not report ${code}`
    if (isReported && !isTrue) return `V2: the health check reports ${code} without a cause`
  }
  return undefined
}

function findImpossibleLoss({ image, losses }: Evidence): string | undefined {
  const loss = dataLosses(image).find((one) => !losses.wasPossible(one))
  return loss && `V2: a loss is reported, but none was possible: ${JSON.stringify(loss)}`
}

export function findUnrecordedJobLoss({ jobs }: Pick<Evidence, 'jobs'>): string | undefined {
  const job = jobs?.findUnrecorded()
  return job && `V5: an unfinished job was deleted, but no loss is recorded: ${job}`
}

function findImpossibleJobLoss({ image, jobs }: Evidence): string | undefined {
  const loss = jobs && jobLosses(image).find((one) => !jobs.wasPossible(one))
  return loss && `V6: a loss of jobs is recorded without a legitimate cause: ${JSON.stringify(loss)}`
}

function findImpossibleCorruption({ brokers, settled }: Evidence): string | undefined {
  const node = brokers.find(
    ({ disk, loggedProblems }) => loggedProblems.has('found corrupt records on disk') && disk.mayBeCorrupt !== true
  )
  return settled && node && `V2: ${node.name} has reported corrupt records, but no fault has corrupted its files`
}

function findStuckElection({ brokers, image, settled }: Evidence): string | undefined {
  if (settled === undefined) return undefined
  for (const partition of partitionsOf(image).filter(({ state }) => state.leader === -1)) {
    const node = brokers.find((one) => isServing(image, one.id) && canLead(one, partition, partition.state))
    if (node !== undefined) return `V3: ${nameOf(partition)} has no leader, although ${node.name} has all its records`
  }
  return undefined
}

/** True if the broker has all committed records of a leaderless partition, and the cluster has the means to know it. */
export function canLead(node: BrokerNode, partition: PartitionName, state: PartitionImage): boolean {
  if (hasReturned(node, partition)) return state.replicas.includes(node.id)
  return eligibleOf(state).includes(node.id) && !isDamaged(node, partition)
}

function findStuckMove({ brokers, image, settled }: Evidence): string | undefined {
  if (settled === undefined) return undefined
  const stuck = partitionsOf(image).find((partition) => {
    const { leader, removing, replicas } = partition.state
    const isReady = (id: number) =>
      isServing(image, id) && !brokers.some((node) => node.id === id && isDamaged(node, partition))
    return isReassigning(partition.state) && [leader, ...replicas.filter((id) => !removing.includes(id))].every(isReady)
  })
  return stuck && `V3: the move of ${nameOf(stuck)} does not finish: ${JSON.stringify(stuck.state)}`
}

/** Checks the registration of a clone, which is the change from `before` to `after`. */
export function findDisplacement(before: MetadataImage, after: MetadataImage, clone: BrokerNode): string | undefined {
  const original = before.brokers.get(clone.id)
  const isDisplaced = original?.fenced === false && original.address !== after.brokers.get(clone.id)?.address
  if (!isDisplaced || clone.disk.isOutdated !== true || after.offset !== before.offset + 1) return undefined
  return `V4: ${clone.name} has displaced a serving broker with an older copy of its directory`
}

function isServing({ brokers }: MetadataImage, id: number): boolean {
  const broker = brokers.get(id)
  return broker?.fenced === false && !broker.draining
}

function partitionsOf({ topics }: MetadataImage): readonly (PartitionName & { readonly state: PartitionImage })[] {
  return [...topics.values()].flatMap(({ id: topicId, name: topic, partitions }) =>
    partitions.map((state, index) => ({ topicId, topic, index, state }))
  )
}
