// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface MirroredGroupOffset {
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'lastCopiedOffset'?: (number | string | Long);
  '_lastCopiedOffset'?: "lastCopiedOffset";
}

export interface MirroredGroupOffset__Output {
  'partition': (number);
  'offset': (number);
  'lastCopiedOffset'?: (number);
  '_lastCopiedOffset'?: "lastCopiedOffset";
}
