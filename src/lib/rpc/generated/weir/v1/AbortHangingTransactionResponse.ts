// Original file: src/proto/weir/v1/transactions.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';

export interface AbortHangingTransactionResponse {
  'status'?: (_weir_v1_Status | null);
}

export interface AbortHangingTransactionResponse__Output {
  'status': (_weir_v1_Status__Output | null);
}
