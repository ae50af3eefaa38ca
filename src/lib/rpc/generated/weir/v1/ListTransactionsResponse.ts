// Original file: src/proto/weir/v1/transactions.proto

import type { TransactionListing as _weir_v1_TransactionListing, TransactionListing__Output as _weir_v1_TransactionListing__Output } from '../../weir/v1/TransactionListing.ts';

export interface ListTransactionsResponse {
  'transactions'?: (_weir_v1_TransactionListing)[];
}

export interface ListTransactionsResponse__Output {
  'transactions': (_weir_v1_TransactionListing__Output)[];
}
