// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface LostRange {
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
}

export interface LostRange__Output {
  'fromOffset': (number);
  'toOffset': (number);
}
