// Original file: src/proto/weir/v1/groups.proto

import type { ResetPartition as _weir_v1_ResetPartition, ResetPartition__Output as _weir_v1_ResetPartition__Output } from '../../weir/v1/ResetPartition.ts';
import type { GroupMember as _weir_v1_GroupMember, GroupMember__Output as _weir_v1_GroupMember__Output } from '../../weir/v1/GroupMember.ts';
import type { Long } from '@grpc/proto-loader';

export interface ResetOffsetsResponse {
  'partitions'?: (_weir_v1_ResetPartition)[];
  'members'?: (_weir_v1_GroupMember)[];
  'replayed'?: (number | string | Long);
  '_replayed'?: "replayed";
}

export interface ResetOffsetsResponse__Output {
  'partitions': (_weir_v1_ResetPartition__Output)[];
  'members': (_weir_v1_GroupMember__Output)[];
  'replayed'?: (number);
  '_replayed'?: "replayed";
}
