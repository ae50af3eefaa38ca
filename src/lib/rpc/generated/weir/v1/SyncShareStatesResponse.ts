// Original file: src/proto/weir/v1/internal/replica.proto

import type { ShareStateResult as _weir_v1_ShareStateResult, ShareStateResult__Output as _weir_v1_ShareStateResult__Output } from '../../weir/v1/ShareStateResult.ts';

export interface SyncShareStatesResponse {
  'partitions'?: (_weir_v1_ShareStateResult)[];
  'hasOpenLoss'?: (boolean);
  '_hasOpenLoss'?: "hasOpenLoss";
}

export interface SyncShareStatesResponse__Output {
  'partitions': (_weir_v1_ShareStateResult__Output)[];
  'hasOpenLoss'?: (boolean);
  '_hasOpenLoss'?: "hasOpenLoss";
}
