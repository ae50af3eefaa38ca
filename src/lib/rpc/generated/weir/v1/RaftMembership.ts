// Original file: src/proto/weir/v1/internal/raft.proto

import type { RaftMember as _weir_v1_RaftMember, RaftMember__Output as _weir_v1_RaftMember__Output } from '../../weir/v1/RaftMember.ts';
import type { Long } from '@grpc/proto-loader';

export interface RaftMembership {
  'index'?: (number | string | Long);
  'origin'?: (number | string | Long);
  'members'?: (_weir_v1_RaftMember)[];
}

export interface RaftMembership__Output {
  'index': (number);
  'origin': (number);
  'members': (_weir_v1_RaftMember__Output)[];
}
