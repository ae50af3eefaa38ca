// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface ListOffsetsPartition {
  'topic'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'timestamp'?: (number | string | Long);
  'topicId'?: (string);
  '_leaderEpoch'?: "leaderEpoch";
  '_topicId'?: "topicId";
}

export interface ListOffsetsPartition__Output {
  'topic': (string);
  'partition': (number);
  'leaderEpoch'?: (number);
  'timestamp': (number);
  'topicId'?: (string);
  '_leaderEpoch'?: "leaderEpoch";
  '_topicId'?: "topicId";
}
