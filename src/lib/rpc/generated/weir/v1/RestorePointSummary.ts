// Original file: src/proto/weir/v1/backups.proto

import type { Long } from '@grpc/proto-loader';

export interface RestorePointSummary {
  'sequence'?: (number | string | Long);
  'timeMs'?: (number | string | Long);
}

export interface RestorePointSummary__Output {
  'sequence': (number);
  'timeMs': (number);
}
