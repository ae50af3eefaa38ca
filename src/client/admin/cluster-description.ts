// Converts the response of DescribeCluster to the SDK's type.

import type { DescribeClusterResponse } from '../../lib/rpc/messages.ts'
import type { ClusterDescription } from '../types.ts'

export function toClusterDescription({ health, ...cluster }: DescribeClusterResponse): ClusterDescription {
  return {
    ...cluster,
    health: health ?? { topics: 0, partitions: 0, leaderless: 0, underReplicated: 0, underMinIsr: 0 }
  }
}
