// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface ActiveProducer {
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
  'lastSequence'?: (number);
  'lastTimestamp'?: (number | string | Long);
  'transactionOffset'?: (number | string | Long);
  '_transactionOffset'?: "transactionOffset";
}

export interface ActiveProducer__Output {
  'producerId': (number);
  'producerEpoch': (number);
  'lastSequence': (number);
  'lastTimestamp': (number);
  'transactionOffset'?: (number);
  '_transactionOffset'?: "transactionOffset";
}
