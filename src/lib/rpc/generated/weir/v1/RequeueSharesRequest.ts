// Original file: src/proto/weir/v1/internal/replica.proto

import type { RequeuedShare as _weir_v1_RequeuedShare, RequeuedShare__Output as _weir_v1_RequeuedShare__Output } from '../../weir/v1/RequeuedShare.ts';

export interface RequeueSharesRequest {
  'partitions'?: (_weir_v1_RequeuedShare)[];
}

export interface RequeueSharesRequest__Output {
  'partitions': (_weir_v1_RequeuedShare__Output)[];
}
