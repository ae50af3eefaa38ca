// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface MissingRecords {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
  'recordEpoch'?: (number);
  'leaderHighWatermark'?: (number | string | Long);
  'discarded'?: (boolean);
  '_discarded'?: "discarded";
}

export interface MissingRecords__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'fromOffset': (number);
  'toOffset': (number);
  'recordEpoch': (number);
  'leaderHighWatermark': (number);
  'discarded'?: (boolean);
  '_discarded'?: "discarded";
}
