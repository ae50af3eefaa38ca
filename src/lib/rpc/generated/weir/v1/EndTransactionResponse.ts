// Original file: src/proto/weir/v1/transactions.proto

import type { Long } from '@grpc/proto-loader';

export interface EndTransactionResponse {
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
}

export interface EndTransactionResponse__Output {
  'producerId': (number);
  'producerEpoch': (number);
}
