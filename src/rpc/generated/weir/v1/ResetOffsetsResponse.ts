// Original file: src/proto/weir/v1/groups.proto

import type { ResetPartition as _weir_v1_ResetPartition, ResetPartition__Output as _weir_v1_ResetPartition__Output } from '../../weir/v1/ResetPartition.ts';
import type { GroupMember as _weir_v1_GroupMember, GroupMember__Output as _weir_v1_GroupMember__Output } from '../../weir/v1/GroupMember.ts';

export interface ResetOffsetsResponse {
  'partitions'?: (_weir_v1_ResetPartition)[];
  'members'?: (_weir_v1_GroupMember)[];
}

export interface ResetOffsetsResponse__Output {
  'partitions': (_weir_v1_ResetPartition__Output)[];
  'members': (_weir_v1_GroupMember__Output)[];
}
