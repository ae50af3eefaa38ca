// Original file: src/proto/weir/v1/admin.proto

import type { MoveResult as _weir_v1_MoveResult, MoveResult__Output as _weir_v1_MoveResult__Output } from '../../weir/v1/MoveResult.ts';

export interface MovePartitionsResponse {
  'partitions'?: (_weir_v1_MoveResult)[];
}

export interface MovePartitionsResponse__Output {
  'partitions': (_weir_v1_MoveResult__Output)[];
}
