// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoreLossChange {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
  'firstLostOffset'?: (number | string | Long);
}

export interface RestoreLossChange__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'fromOffset': (number);
  'toOffset': (number);
  'firstLostOffset': (number);
}
