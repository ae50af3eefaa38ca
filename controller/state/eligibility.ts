// Maintains the eligible leader replicas of each partition (KIP-966), from feature level 3 on.
//
// A leader commits nothing while its partition has eligible replicas. Any replica that leaves the ISR may therefore
// become eligible, whatever the leader's min.insync.replicas is. The list is kept only while the ISR is small, because
// a leader needs a request to the controller to clear it.

import { getOrCreate } from '../../src/base/maps.ts'
import { topicSetting } from '../../src/config/resolver.ts'
import { DISK_FAULT_LEVEL } from '../../src/metadata/feature-level.ts'
import { eligibleOf, partitionOf, type MetadataImage, type PartitionImage } from '../../src/metadata/image.ts'
import { replicationFactor } from '../../src/metadata/reassignment.ts'
import type { MetadataRecord, PartitionChangeRecord } from '../../src/metadata/records.ts'

/** The number of replicas among which one has every committed record even if a disk is faulty. */
export const SAFE_COPIES = 2

export function tracksEligibility(image: MetadataImage): boolean {
  return image.featureLevel >= DISK_FAULT_LEVEL
}

/** Returns the replicas that have every committed record, unless their disk is faulty. */
export function completeReplicas(partition: PartitionImage): readonly number[] {
  return partition.replicas.filter((id) => partition.isr.includes(id) || eligibleOf(partition).includes(id))
}

/** Returns a function that adds the resulting eligible replicas to an ISR change that does not set them itself. */
export function eligibilityRule(image: MetadataImage): (change: PartitionChangeRecord) => PartitionChangeRecord {
  const minIsrs = new Map<string, number>()
  return (change) => {
    const { isr, partition, topicId } = change
    if (isr === undefined || change.eligible !== undefined || !tracksEligibility(image)) return change
    const old = partitionOf(image, topicId, partition)!
    const minIsr = getOrCreate(minIsrs, topicId, () => topicSetting(image, topicId, 'min.insync.replicas'))
    const replicas = change.replicas ?? old.replicas
    const isLarge = isr.length >= Math.max(SAFE_COPIES, Math.min(minIsr, replicationFactor(old)))
    const eligible = isLarge ? [] : completeReplicas(old).filter((id) => replicas.includes(id) && !isr.includes(id))
    return eligible.length === 0 && old.eligible === undefined ? change : { eligible, ...change }
  }
}

/** Applies `eligibilityRule` to the records of a command, which may change each partition only once. */
export function withEligibility(image: MetadataImage, records: readonly MetadataRecord[]): readonly MetadataRecord[] {
  const complete = eligibilityRule(image)
  return records.map((record) => (record.kind === 'partitionChange' ? complete(record) : record))
}
