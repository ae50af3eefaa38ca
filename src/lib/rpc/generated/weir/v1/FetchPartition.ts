// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface FetchPartition {
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'leaderEpoch'?: (number);
  'maxBytes'?: (number);
  'topicId'?: (string);
  '_leaderEpoch'?: "leaderEpoch";
  '_topicId'?: "topicId";
}

export interface FetchPartition__Output {
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'leaderEpoch'?: (number);
  'maxBytes': (number);
  'topicId'?: (string);
  '_leaderEpoch'?: "leaderEpoch";
  '_topicId'?: "topicId";
}
