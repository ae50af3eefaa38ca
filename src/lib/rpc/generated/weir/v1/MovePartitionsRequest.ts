// Original file: src/proto/weir/v1/admin.proto

import type { PartitionMove as _weir_v1_PartitionMove, PartitionMove__Output as _weir_v1_PartitionMove__Output } from '../../weir/v1/PartitionMove.ts';

export interface MovePartitionsRequest {
  'partitions'?: (_weir_v1_PartitionMove)[];
  'requestId'?: (string);
  'queue'?: (boolean);
  '_queue'?: "queue";
}

export interface MovePartitionsRequest__Output {
  'partitions': (_weir_v1_PartitionMove__Output)[];
  'requestId': (string);
  'queue'?: (boolean);
  '_queue'?: "queue";
}
