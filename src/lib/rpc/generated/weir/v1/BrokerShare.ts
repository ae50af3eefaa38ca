// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface BrokerShare {
  'replicas'?: (number);
  'leaders'?: (number);
  'sizeBytes'?: (number | string | Long);
  'leaderBytesPerSecond'?: (number | string | Long);
}

export interface BrokerShare__Output {
  'replicas': (number);
  'leaders': (number);
  'sizeBytes': (number);
  'leaderBytesPerSecond': (number);
}
