// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface CopyHole {
  'offset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
}

export interface CopyHole__Output {
  'offset': (number);
  'endOffset': (number);
}
