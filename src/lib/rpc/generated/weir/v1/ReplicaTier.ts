// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface ReplicaTier {
  'localStartOffset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'sizeBytes'?: (number | string | Long);
}

export interface ReplicaTier__Output {
  'localStartOffset': (number);
  'endOffset': (number);
  'sizeBytes': (number);
}
