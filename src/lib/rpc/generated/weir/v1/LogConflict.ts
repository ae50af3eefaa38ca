// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface LogConflict {
  'topic'?: (string);
  'partition'?: (number);
  'brokerId'?: (number);
  'leader'?: (number);
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
}

export interface LogConflict__Output {
  'topic': (string);
  'partition': (number);
  'brokerId': (number);
  'leader': (number);
  'fromOffset': (number);
  'toOffset': (number);
}
