// Original file: src/proto/weir/v1/admin.proto

import type { AffectedPartition as _weir_v1_AffectedPartition, AffectedPartition__Output as _weir_v1_AffectedPartition__Output } from '../../weir/v1/AffectedPartition.ts';

export interface StopReason {
  'code'?: (string);
  'message'?: (string);
  'permanent'?: (boolean);
  'partitions'?: (_weir_v1_AffectedPartition)[];
}

export interface StopReason__Output {
  'code': (string);
  'message': (string);
  'permanent': (boolean);
  'partitions': (_weir_v1_AffectedPartition__Output)[];
}
