// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface PlannedMove {
  'topic'?: (string);
  'partition'?: (number);
  'before'?: (number)[];
  'after'?: (number)[];
  'sizeBytes'?: (number | string | Long);
}

export interface PlannedMove__Output {
  'topic': (string);
  'partition': (number);
  'before': (number)[];
  'after': (number)[];
  'sizeBytes': (number);
}
