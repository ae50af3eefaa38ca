// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface JobCountEnd {
  'partition'?: (number);
  'offset'?: (number | string | Long);
}

export interface JobCountEnd__Output {
  'partition': (number);
  'offset': (number);
}
