// Original file: src/proto/weir/v1/internal/raft.proto

import type { RaftMembership as _weir_v1_RaftMembership, RaftMembership__Output as _weir_v1_RaftMembership__Output } from '../../weir/v1/RaftMembership.ts';
import type { Long } from '@grpc/proto-loader';

export interface RaftEntry {
  'index'?: (number | string | Long);
  'term'?: (number | string | Long);
  'data'?: (Buffer | Uint8Array | string);
  'membership'?: (_weir_v1_RaftMembership | null);
  '_membership'?: "membership";
}

export interface RaftEntry__Output {
  'index': (number);
  'term': (number);
  'data': (Buffer);
  'membership'?: (_weir_v1_RaftMembership__Output | null);
  '_membership'?: "membership";
}
