// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ComparedReplica {
  'broker'?: (number);
  'eligible'?: (boolean);
  'condition'?: (string);
  'lastEpoch'?: (number);
  'endOffset'?: (number | string | Long);
}

export interface ComparedReplica__Output {
  'broker': (number);
  'eligible': (boolean);
  'condition': (string);
  'lastEpoch': (number);
  'endOffset': (number);
}
