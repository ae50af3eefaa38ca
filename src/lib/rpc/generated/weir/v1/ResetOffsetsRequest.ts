// Original file: src/proto/weir/v1/groups.proto

import type { GroupPartition as _weir_v1_GroupPartition, GroupPartition__Output as _weir_v1_GroupPartition__Output } from '../../weir/v1/GroupPartition.ts';
import type { Long } from '@grpc/proto-loader';

export interface ResetOffsetsRequest {
  'group'?: (string);
  'partitions'?: (_weir_v1_GroupPartition)[];
  'timestamp'?: (number | string | Long);
  'offset'?: (number | string | Long);
  'shift'?: (number | string | Long);
  'execute'?: (boolean);
  'to'?: "timestamp"|"offset"|"shift";
}

export interface ResetOffsetsRequest__Output {
  'group': (string);
  'partitions': (_weir_v1_GroupPartition__Output)[];
  'timestamp'?: (number);
  'offset'?: (number);
  'shift'?: (number);
  'execute': (boolean);
  'to'?: "timestamp"|"offset"|"shift";
}
