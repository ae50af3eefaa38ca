// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface MoveProgress {
  'totalBytes'?: (number | string | Long);
  'remainingBytes'?: (number | string | Long);
  'bytesPerSecond'?: (number | string | Long);
  'inflowBytesPerSecond'?: (number | string | Long);
  'etaMs'?: (number | string | Long);
  '_etaMs'?: "etaMs";
}

export interface MoveProgress__Output {
  'totalBytes': (number);
  'remainingBytes': (number);
  'bytesPerSecond': (number);
  'inflowBytesPerSecond': (number);
  'etaMs'?: (number);
  '_etaMs'?: "etaMs";
}
