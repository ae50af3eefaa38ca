// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface LagPartition {
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
}

export interface LagPartition__Output {
  'topic': (string);
  'partition': (number);
  'offset': (number);
}
