// Original file: src/proto/weir/v1/admin.proto

import type { LeaderlessPartition as _weir_v1_LeaderlessPartition, LeaderlessPartition__Output as _weir_v1_LeaderlessPartition__Output } from '../../weir/v1/LeaderlessPartition.ts';

export interface DecommissionBrokerResponse {
  'remaining'?: (number);
  'forgotten'?: (boolean);
  'leaderless'?: (number);
  'firstLeaderless'?: (_weir_v1_LeaderlessPartition)[];
}

export interface DecommissionBrokerResponse__Output {
  'remaining': (number);
  'forgotten': (boolean);
  'leaderless': (number);
  'firstLeaderless': (_weir_v1_LeaderlessPartition__Output)[];
}
