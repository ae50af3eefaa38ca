// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface SharePage {
  'kind'?: (number);
  'number'?: (number | string | Long);
  'content'?: (Buffer | Uint8Array | string);
}

export interface SharePage__Output {
  'kind': (number);
  'number': (number);
  'content': (Buffer);
}
