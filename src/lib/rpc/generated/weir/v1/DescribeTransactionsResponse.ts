// Original file: src/proto/weir/v1/transactions.proto

import type { TransactionDescription as _weir_v1_TransactionDescription, TransactionDescription__Output as _weir_v1_TransactionDescription__Output } from '../../weir/v1/TransactionDescription.ts';

export interface DescribeTransactionsResponse {
  'transactions'?: (_weir_v1_TransactionDescription)[];
}

export interface DescribeTransactionsResponse__Output {
  'transactions': (_weir_v1_TransactionDescription__Output)[];
}
