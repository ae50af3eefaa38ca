// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface RenewedLock {
  'id'?: (number | string | Long);
  'lockedUntilMs'?: (number | string | Long);
}

export interface RenewedLock__Output {
  'id': (number);
  'lockedUntilMs': (number);
}
