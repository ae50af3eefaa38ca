// Original file: src/proto/weir/v1/groups.proto

import type { CommittedPartition as _weir_v1_CommittedPartition, CommittedPartition__Output as _weir_v1_CommittedPartition__Output } from '../../weir/v1/CommittedPartition.ts';

export interface CommitOffsetsResponse {
  'partitions'?: (_weir_v1_CommittedPartition)[];
}

export interface CommitOffsetsResponse__Output {
  'partitions': (_weir_v1_CommittedPartition__Output)[];
}
