// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface ConnectionDescription {
  'brokerId'?: (number);
  'timeMs'?: (number | string | Long);
  'principal'?: (string);
}

export interface ConnectionDescription__Output {
  'brokerId': (number);
  'timeMs': (number);
  'principal': (string);
}
