// Original file: src/proto/weir/v1/transactions.proto

import type { Long } from '@grpc/proto-loader';

export interface TransactionListing {
  'transactionalId'?: (string);
  'state'?: (string);
  'producerId'?: (number | string | Long);
  'startTime'?: (number | string | Long);
}

export interface TransactionListing__Output {
  'transactionalId': (string);
  'state': (string);
  'producerId': (number);
  'startTime': (number);
}
