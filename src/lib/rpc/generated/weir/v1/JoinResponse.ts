// Original file: src/proto/weir/v1/groups.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { GroupPartition as _weir_v1_GroupPartition, GroupPartition__Output as _weir_v1_GroupPartition__Output } from '../../weir/v1/GroupPartition.ts';
import type { AssignedPartition as _weir_v1_AssignedPartition, AssignedPartition__Output as _weir_v1_AssignedPartition__Output } from '../../weir/v1/AssignedPartition.ts';

export interface JoinResponse {
  'status'?: (_weir_v1_Status | null);
  'number'?: (number);
  'memberId'?: (string);
  'revoked'?: (_weir_v1_GroupPartition)[];
  'assigned'?: (_weir_v1_AssignedPartition)[];
  'heartbeat'?: (number);
  'lost'?: (boolean);
  '_heartbeat'?: "heartbeat";
  '_lost'?: "lost";
}

export interface JoinResponse__Output {
  'status': (_weir_v1_Status__Output | null);
  'number': (number);
  'memberId': (string);
  'revoked': (_weir_v1_GroupPartition__Output)[];
  'assigned': (_weir_v1_AssignedPartition__Output)[];
  'heartbeat'?: (number);
  'lost'?: (boolean);
  '_heartbeat'?: "heartbeat";
  '_lost'?: "lost";
}
