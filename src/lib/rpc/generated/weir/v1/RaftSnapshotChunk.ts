// Original file: src/proto/weir/v1/internal/raft.proto

import type { RaftMembership as _weir_v1_RaftMembership, RaftMembership__Output as _weir_v1_RaftMembership__Output } from '../../weir/v1/RaftMembership.ts';
import type { Long } from '@grpc/proto-loader';

export interface RaftSnapshotChunk {
  'index'?: (number | string | Long);
  'term'?: (number | string | Long);
  'position'?: (number | string | Long);
  'totalBytes'?: (number | string | Long);
  'data'?: (Buffer | Uint8Array | string);
  'done'?: (boolean);
  'membership'?: (_weir_v1_RaftMembership | null);
  '_membership'?: "membership";
}

export interface RaftSnapshotChunk__Output {
  'index': (number);
  'term': (number);
  'position': (number);
  'totalBytes': (number);
  'data': (Buffer);
  'done': (boolean);
  'membership'?: (_weir_v1_RaftMembership__Output | null);
  '_membership'?: "membership";
}
