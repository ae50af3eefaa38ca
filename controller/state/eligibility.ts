// Defines the eligible leader replicas of each partition (KIP-966), from feature level 3 on.
//
// A leader commits nothing while its partition has eligible replicas. Any replica that leaves the ISR may therefore
// become eligible, whatever the leader's min.insync.replicas is.

import { supports } from '../../src/lib/base/features.ts'
import { eligibleOf, type MetadataImage, type PartitionImage } from '../../src/lib/metadata/image.ts'

export function tracksEligibility(image: MetadataImage): boolean {
  return supports(image, 'diskFaults')
}

/** Returns the replicas that have every committed record, unless their disk is faulty. */
export function completeReplicas(partition: PartitionImage): readonly number[] {
  return partition.replicas.filter((id) => partition.isr.includes(id) || eligibleOf(partition).includes(id))
}
