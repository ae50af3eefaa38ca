// Original file: src/proto/weir/v1/internal/replica.proto

import type { MarkerResult as _weir_v1_MarkerResult, MarkerResult__Output as _weir_v1_MarkerResult__Output } from '../../weir/v1/MarkerResult.ts';

export interface WriteMarkersResponse {
  'partitions'?: (_weir_v1_MarkerResult)[];
}

export interface WriteMarkersResponse__Output {
  'partitions': (_weir_v1_MarkerResult__Output)[];
}
