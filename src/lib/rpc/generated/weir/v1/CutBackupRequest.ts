// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface CutBackupRequest {
  'attempt'?: (string);
  'step'?: (string);
  'metadataOffset'?: (number | string | Long);
  'mayBePartial'?: (boolean);
  'copies'?: (string)[];
  'fromOffsets'?: (number | string | Long)[];
}

export interface CutBackupRequest__Output {
  'attempt': (string);
  'step': (string);
  'metadataOffset': (number);
  'mayBePartial': (boolean);
  'copies': (string)[];
  'fromOffsets': (number)[];
}
