// Original file: src/proto/weir/v1/internal/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';

export interface MarkerResult {
  'status'?: (_weir_v1_Status | null);
}

export interface MarkerResult__Output {
  'status': (_weir_v1_Status__Output | null);
}
