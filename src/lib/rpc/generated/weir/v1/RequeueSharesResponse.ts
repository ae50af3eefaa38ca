// Original file: src/proto/weir/v1/internal/replica.proto

import type { RequeueResult as _weir_v1_RequeueResult, RequeueResult__Output as _weir_v1_RequeueResult__Output } from '../../weir/v1/RequeueResult.ts';

export interface RequeueSharesResponse {
  'partitions'?: (_weir_v1_RequeueResult)[];
}

export interface RequeueSharesResponse__Output {
  'partitions': (_weir_v1_RequeueResult__Output)[];
}
