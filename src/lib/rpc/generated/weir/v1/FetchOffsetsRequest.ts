// Original file: src/proto/weir/v1/groups.proto

import type { GroupPartition as _weir_v1_GroupPartition, GroupPartition__Output as _weir_v1_GroupPartition__Output } from '../../weir/v1/GroupPartition.ts';

export interface FetchOffsetsRequest {
  'group'?: (string);
  'partitions'?: (_weir_v1_GroupPartition)[];
}

export interface FetchOffsetsRequest__Output {
  'group': (string);
  'partitions': (_weir_v1_GroupPartition__Output)[];
}
