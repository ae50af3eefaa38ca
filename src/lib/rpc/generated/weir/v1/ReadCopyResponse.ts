// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface ReadCopyResponse {
  'found'?: (boolean);
  'batches'?: (Buffer | Uint8Array | string);
  'compactionChecked'?: (boolean);
  'logEndOffset'?: (number | string | Long);
  'corruptEndOffset'?: (number | string | Long);
  '_logEndOffset'?: "logEndOffset";
  '_corruptEndOffset'?: "corruptEndOffset";
}

export interface ReadCopyResponse__Output {
  'found': (boolean);
  'batches': (Buffer);
  'compactionChecked': (boolean);
  'logEndOffset'?: (number);
  'corruptEndOffset'?: (number);
  '_logEndOffset'?: "logEndOffset";
  '_corruptEndOffset'?: "corruptEndOffset";
}
