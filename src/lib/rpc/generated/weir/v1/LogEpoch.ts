// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface LogEpoch {
  'epoch'?: (number);
  'startOffset'?: (number | string | Long);
}

export interface LogEpoch__Output {
  'epoch': (number);
  'startOffset': (number);
}
