// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface JobPosition {
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
}

export interface JobPosition__Output {
  'topic': (string);
  'partition': (number);
  'offset': (number);
}
