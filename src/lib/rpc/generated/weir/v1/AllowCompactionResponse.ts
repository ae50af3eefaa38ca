// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface AllowCompactionResponse {
  'endOffset'?: (number | string | Long);
  'purgedOffset'?: (number | string | Long);
  '_purgedOffset'?: "purgedOffset";
}

export interface AllowCompactionResponse__Output {
  'endOffset': (number);
  'purgedOffset'?: (number);
  '_purgedOffset'?: "purgedOffset";
}
