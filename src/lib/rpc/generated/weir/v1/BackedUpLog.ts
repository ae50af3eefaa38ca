// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface BackedUpLog {
  'key'?: (string);
  'leaderEpoch'?: (number);
  'endOffset'?: (number | string | Long);
  'lastEpoch'?: (number);
}

export interface BackedUpLog__Output {
  'key': (string);
  'leaderEpoch': (number);
  'endOffset': (number);
  'lastEpoch': (number);
}
