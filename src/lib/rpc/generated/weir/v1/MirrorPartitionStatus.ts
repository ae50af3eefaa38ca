// Original file: src/proto/weir/v1/mirrors.proto

import type { Long } from '@grpc/proto-loader';

export interface MirrorPartitionStatus {
  'partition'?: (number);
  'state'?: (string);
  'reason'?: (string);
  'startOffset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'sourceEndOffset'?: (number | string | Long);
}

export interface MirrorPartitionStatus__Output {
  'partition': (number);
  'state': (string);
  'reason': (string);
  'startOffset': (number);
  'endOffset': (number);
  'sourceEndOffset': (number);
}
