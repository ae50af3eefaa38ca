// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface ConfirmJobMarksRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'partitions'?: (number)[];
}

export interface ConfirmJobMarksRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'partitions': (number)[];
}
