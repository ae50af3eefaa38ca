// Original file: src/proto/weir/v1/groups.proto

import type { JoinGroup as _weir_v1_JoinGroup, JoinGroup__Output as _weir_v1_JoinGroup__Output } from '../../weir/v1/JoinGroup.ts';

export interface JoinRequest {
  'join'?: (_weir_v1_JoinGroup | null);
  'confirm'?: (number);
  'heartbeat'?: (number);
  'request'?: "join"|"confirm"|"heartbeat";
}

export interface JoinRequest__Output {
  'join'?: (_weir_v1_JoinGroup__Output | null);
  'confirm'?: (number);
  'heartbeat'?: (number);
  'request'?: "join"|"confirm"|"heartbeat";
}
