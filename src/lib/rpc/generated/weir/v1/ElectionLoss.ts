// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ElectionLoss {
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
}

export interface ElectionLoss__Output {
  'fromOffset': (number);
  'toOffset': (number);
}
