// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface TrimPartitionRequest {
  'topic'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'beforeOffset'?: (number | string | Long);
  'topicId'?: (string);
  '_leaderEpoch'?: "leaderEpoch";
  '_topicId'?: "topicId";
}

export interface TrimPartitionRequest__Output {
  'topic': (string);
  'partition': (number);
  'leaderEpoch'?: (number);
  'beforeOffset': (number);
  'topicId'?: (string);
  '_leaderEpoch'?: "leaderEpoch";
  '_topicId'?: "topicId";
}
