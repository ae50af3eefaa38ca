// Original file: src/proto/weir/v1/internal/raft.proto

import type { Long } from '@grpc/proto-loader';

export interface ClockReading {
  'machineId'?: (number);
  'timeMs'?: (number | string | Long);
}

export interface ClockReading__Output {
  'machineId': (number);
  'timeMs': (number);
}
