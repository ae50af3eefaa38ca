// The columns that `weir topic describe` and `weir partition list` show for each partition.

import type { PartitionDescription } from '../../client/types.ts'
import type { Cell } from './table.ts'

/** The last column is shown only if a partition has eligible leader replicas. */
export function partitionHeaders(partitions: readonly PartitionDescription[]): string[] {
  const hasEligible = partitions.some(({ eligible }) => eligible !== undefined)
  return ['partition', 'leader', 'epoch', 'replicas', 'in sync', ...(hasEligible ? ['eligible'] : [])]
}

export function partitionCells({
  partition,
  leader,
  leaderEpoch,
  replicas,
  isr,
  eligible
}: PartitionDescription): Cell[] {
  return [partition, leader === -1 ? 'none' : leader, leaderEpoch, replicas.join(), isr.join(), eligible?.join()]
}
