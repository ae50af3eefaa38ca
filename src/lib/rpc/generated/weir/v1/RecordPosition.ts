// Original file: src/proto/weir/v1/records.proto

import type { Long } from '@grpc/proto-loader';

export interface RecordPosition {
  'partition'?: (number);
  'offset'?: (number | string | Long);
}

export interface RecordPosition__Output {
  'partition': (number);
  'offset': (number);
}
