// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface AlterShareJobRequest {
  'group'?: (string);
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'cancel'?: (boolean);
}

export interface AlterShareJobRequest__Output {
  'group': (string);
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'offset': (number);
  'cancel': (boolean);
}
