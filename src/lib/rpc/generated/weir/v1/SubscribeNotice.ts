// Original file: src/proto/weir/v1/records.proto

import type { Long } from '@grpc/proto-loader';

export interface SubscribeNotice {
  'reason'?: (string);
  'message'?: (string);
  'previousOffset'?: (number | string | Long);
}

export interface SubscribeNotice__Output {
  'reason': (string);
  'message': (string);
  'previousOffset': (number);
}
