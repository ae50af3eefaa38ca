// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface JobRequest {
  'group'?: (string);
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
}

export interface JobRequest__Output {
  'group': (string);
  'topic': (string);
  'partition': (number);
  'offset': (number);
}
