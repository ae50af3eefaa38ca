// Original file: src/proto/weir/v1/transactions.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { TransactionListing as _weir_v1_TransactionListing, TransactionListing__Output as _weir_v1_TransactionListing__Output } from '../../weir/v1/TransactionListing.ts';
import type { TransactionPartition as _weir_v1_TransactionPartition, TransactionPartition__Output as _weir_v1_TransactionPartition__Output } from '../../weir/v1/TransactionPartition.ts';

export interface TransactionDescription {
  'status'?: (_weir_v1_Status | null);
  'listing'?: (_weir_v1_TransactionListing | null);
  'producerEpoch'?: (number);
  'timeoutMs'?: (number);
  'partitions'?: (_weir_v1_TransactionPartition)[];
}

export interface TransactionDescription__Output {
  'status': (_weir_v1_Status__Output | null);
  'listing': (_weir_v1_TransactionListing__Output | null);
  'producerEpoch': (number);
  'timeoutMs': (number);
  'partitions': (_weir_v1_TransactionPartition__Output)[];
}
