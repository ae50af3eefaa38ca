// Original file: src/proto/weir/v1/internal/replica.proto

import type { TransactionMarker as _weir_v1_TransactionMarker, TransactionMarker__Output as _weir_v1_TransactionMarker__Output } from '../../weir/v1/TransactionMarker.ts';

export interface WriteMarkersRequest {
  'partitions'?: (_weir_v1_TransactionMarker)[];
}

export interface WriteMarkersRequest__Output {
  'partitions': (_weir_v1_TransactionMarker__Output)[];
}
