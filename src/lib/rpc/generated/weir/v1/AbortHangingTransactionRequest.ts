// Original file: src/proto/weir/v1/transactions.proto

import type { Long } from '@grpc/proto-loader';

export interface AbortHangingTransactionRequest {
  'topic'?: (string);
  'partition'?: (number);
  'producerId'?: (number | string | Long);
}

export interface AbortHangingTransactionRequest__Output {
  'topic': (string);
  'partition': (number);
  'producerId': (number);
}
