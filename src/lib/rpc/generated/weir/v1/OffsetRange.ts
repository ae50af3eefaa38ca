// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface OffsetRange {
  'firstOffset'?: (number | string | Long);
  'lastOffset'?: (number | string | Long);
}

export interface OffsetRange__Output {
  'firstOffset': (number);
  'lastOffset': (number);
}
