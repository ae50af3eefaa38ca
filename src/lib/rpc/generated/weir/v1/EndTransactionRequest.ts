// Original file: src/proto/weir/v1/transactions.proto

import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from '../../weir/v1/Transaction.ts';

export interface EndTransactionRequest {
  'transaction'?: (_weir_v1_Transaction | null);
  'commit'?: (boolean);
}

export interface EndTransactionRequest__Output {
  'transaction': (_weir_v1_Transaction__Output | null);
  'commit': (boolean);
}
