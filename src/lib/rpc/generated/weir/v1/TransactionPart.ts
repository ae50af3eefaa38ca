// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface TransactionPart {
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
  'firstOffset'?: (number | string | Long);
  'lastOffset'?: (number | string | Long);
  'markerOffset'?: (number | string | Long);
}

export interface TransactionPart__Output {
  'producerId': (number);
  'producerEpoch': (number);
  'firstOffset': (number);
  'lastOffset': (number);
  'markerOffset': (number);
}
