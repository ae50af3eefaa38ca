// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface GroupCopyOffset {
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'metadata'?: (string);
}

export interface GroupCopyOffset__Output {
  'partition': (number);
  'offset': (number);
  'metadata': (string);
}
