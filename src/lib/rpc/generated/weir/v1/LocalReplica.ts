// Original file: src/proto/weir/v1/data.proto

import type { FollowerProgress as _weir_v1_FollowerProgress, FollowerProgress__Output as _weir_v1_FollowerProgress__Output } from '../../weir/v1/FollowerProgress.ts';
import type { OffsetRange as _weir_v1_OffsetRange, OffsetRange__Output as _weir_v1_OffsetRange__Output } from '../../weir/v1/OffsetRange.ts';
import type { ReplicaStorage as _weir_v1_ReplicaStorage, ReplicaStorage__Output as _weir_v1_ReplicaStorage__Output } from '../../weir/v1/ReplicaStorage.ts';
import type { Long } from '@grpc/proto-loader';

export interface LocalReplica {
  'role'?: (string);
  'logStartOffset'?: (number | string | Long);
  'lastStableOffset'?: (number | string | Long);
  'highWatermark'?: (number | string | Long);
  'logEndOffset'?: (number | string | Long);
  'ackableOffset'?: (number | string | Long);
  'stalledMs'?: (number | string | Long);
  'underMinIsr'?: (boolean);
  'followers'?: (_weir_v1_FollowerProgress)[];
  'corrupt'?: (_weir_v1_OffsetRange)[];
  'storage'?: (_weir_v1_ReplicaStorage | null);
  'stalled'?: (boolean);
  'rejectsWrites'?: (boolean);
  '_stalled'?: "stalled";
  '_rejectsWrites'?: "rejectsWrites";
}

export interface LocalReplica__Output {
  'role': (string);
  'logStartOffset': (number);
  'lastStableOffset': (number);
  'highWatermark': (number);
  'logEndOffset': (number);
  'ackableOffset': (number);
  'stalledMs': (number);
  'underMinIsr': (boolean);
  'followers': (_weir_v1_FollowerProgress__Output)[];
  'corrupt': (_weir_v1_OffsetRange__Output)[];
  'storage': (_weir_v1_ReplicaStorage__Output | null);
  'stalled'?: (boolean);
  'rejectsWrites'?: (boolean);
  '_stalled'?: "stalled";
  '_rejectsWrites'?: "rejectsWrites";
}
