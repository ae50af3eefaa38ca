// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface CommittedPosition {
  'firstOffset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'leaderEpoch'?: (number);
}

export interface CommittedPosition__Output {
  'firstOffset': (number);
  'endOffset': (number);
  'leaderEpoch': (number);
}
