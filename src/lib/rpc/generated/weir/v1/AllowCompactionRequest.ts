// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface AllowCompactionRequest {
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'endOffset'?: (number | string | Long);
}

export interface AllowCompactionRequest__Output {
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'endOffset': (number);
}
