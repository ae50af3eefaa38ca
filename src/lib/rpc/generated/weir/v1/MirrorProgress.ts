// Original file: src/proto/weir/v1/mirrors.proto

import type { Long } from '@grpc/proto-loader';

export interface MirrorProgress {
  'copiedOffsets'?: (number | string | Long);
  'lagOffsets'?: (number | string | Long);
  'lagMs'?: (number | string | Long);
  'sizeBytes'?: (number | string | Long);
  'bytesPerSecond'?: (number | string | Long);
  'etaMs'?: (number | string | Long);
}

export interface MirrorProgress__Output {
  'copiedOffsets': (number);
  'lagOffsets': (number);
  'lagMs': (number);
  'sizeBytes': (number);
  'bytesPerSecond': (number);
  'etaMs': (number);
}
