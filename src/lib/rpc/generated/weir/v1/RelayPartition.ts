// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface RelayPartition {
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'epoch'?: (number | string | Long);
  '_epoch'?: "epoch";
}

export interface RelayPartition__Output {
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'epoch'?: (number);
  '_epoch'?: "epoch";
}
