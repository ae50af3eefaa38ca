// Original file: src/proto/weir/v1/groups.proto

import type { Long } from '@grpc/proto-loader';

export interface AssignedPartition {
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'topicId'?: (string);
  '_topicId'?: "topicId";
}

export interface AssignedPartition__Output {
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'topicId'?: (string);
  '_topicId'?: "topicId";
}
