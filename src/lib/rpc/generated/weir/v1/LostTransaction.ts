// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface LostTransaction {
  'producerId'?: (number | string | Long);
  'firstOffset'?: (number | string | Long);
}

export interface LostTransaction__Output {
  'producerId': (number);
  'firstOffset': (number);
}
