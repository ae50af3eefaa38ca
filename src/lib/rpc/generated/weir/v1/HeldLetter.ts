// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface HeldLetter {
  'partition'?: (number);
  'offset'?: (number | string | Long);
}

export interface HeldLetter__Output {
  'partition': (number);
  'offset': (number);
}
