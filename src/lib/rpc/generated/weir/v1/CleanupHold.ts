// Original file: src/proto/weir/v1/common.proto

import type { Long } from '@grpc/proto-loader';

export interface CleanupHold {
  'kind'?: (string);
  'group'?: (string);
  'sizeBytes'?: (number | string | Long);
  'localBytes'?: (number | string | Long);
  'unsubscribed'?: (boolean);
  '_unsubscribed'?: "unsubscribed";
}

export interface CleanupHold__Output {
  'kind': (string);
  'group': (string);
  'sizeBytes': (number);
  'localBytes': (number);
  'unsubscribed'?: (boolean);
  '_unsubscribed'?: "unsubscribed";
}
