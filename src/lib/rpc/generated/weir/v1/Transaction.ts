// Original file: src/proto/weir/v1/common.proto

import type { Long } from '@grpc/proto-loader';

export interface Transaction {
  'transactionalId'?: (string);
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
}

export interface Transaction__Output {
  'transactionalId': (string);
  'producerId': (number);
  'producerEpoch': (number);
}
