// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface ListShareJobsRequest {
  'group'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'state'?: (string);
  'limit'?: (number);
}

export interface ListShareJobsRequest__Output {
  'group': (string);
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'offset': (number);
  'state': (string);
  'limit': (number);
}
