// Original file: src/proto/weir/v1/groups.proto

import type { Long } from '@grpc/proto-loader';

export interface OffsetToCommit {
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'metadata'?: (string);
  'topicId'?: (string);
  '_topicId'?: "topicId";
}

export interface OffsetToCommit__Output {
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'metadata': (string);
  'topicId'?: (string);
  '_topicId'?: "topicId";
}
