// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface AllowCompactionResponse {
  'endOffset'?: (number | string | Long);
}

export interface AllowCompactionResponse__Output {
  'endOffset': (number);
}
