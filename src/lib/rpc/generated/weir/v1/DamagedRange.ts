// Original file: src/proto/weir/v1/common.proto

import type { Long } from '@grpc/proto-loader';

export interface DamagedRange {
  'topic'?: (string);
  'partition'?: (number);
  'firstOffset'?: (number | string | Long);
  'lastOffset'?: (number | string | Long);
  'noGoodCopy'?: (boolean);
}

export interface DamagedRange__Output {
  'topic': (string);
  'partition': (number);
  'firstOffset': (number);
  'lastOffset': (number);
  'noGoodCopy': (boolean);
}
