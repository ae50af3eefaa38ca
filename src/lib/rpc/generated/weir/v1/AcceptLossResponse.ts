// Original file: src/proto/weir/v1/data.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { LostRange as _weir_v1_LostRange, LostRange__Output as _weir_v1_LostRange__Output } from '../../weir/v1/LostRange.ts';
import type { LostTransaction as _weir_v1_LostTransaction, LostTransaction__Output as _weir_v1_LostTransaction__Output } from '../../weir/v1/LostTransaction.ts';

export interface AcceptLossResponse {
  'status'?: (_weir_v1_Status | null);
  'ranges'?: (_weir_v1_LostRange)[];
  'abortedTransactions'?: (_weir_v1_LostTransaction)[];
  'unusableCopies'?: (number)[];
  'compacted'?: (boolean);
}

export interface AcceptLossResponse__Output {
  'status': (_weir_v1_Status__Output | null);
  'ranges': (_weir_v1_LostRange__Output)[];
  'abortedTransactions': (_weir_v1_LostTransaction__Output)[];
  'unusableCopies': (number)[];
  'compacted': (boolean);
}
