// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface RedriveRange {
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
}

export interface RedriveRange__Output {
  'partition': (number);
  'offset': (number);
  'endOffset': (number);
}
