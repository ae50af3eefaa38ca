// Original file: src/proto/weir/v1/mirrors.proto

import type { Long } from '@grpc/proto-loader';

export interface MirrorDifference {
  'offset'?: (number | string | Long);
  'reason'?: (string);
}

export interface MirrorDifference__Output {
  'offset': (number);
  'reason': (string);
}
