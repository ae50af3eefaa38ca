// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface SkewedClock {
  'kind'?: (string);
  'id'?: (number);
  'skewMs'?: (number | string | Long);
}

export interface SkewedClock__Output {
  'kind': (string);
  'id': (number);
  'skewMs': (number);
}
