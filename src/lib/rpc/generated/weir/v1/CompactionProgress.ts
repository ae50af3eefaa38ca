// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface CompactionProgress {
  'compactedOffset'?: (number | string | Long);
  'dirtyBytes'?: (number | string | Long);
  'running'?: (boolean);
  'failure'?: (string);
}

export interface CompactionProgress__Output {
  'compactedOffset': (number);
  'dirtyBytes': (number);
  'running': (boolean);
  'failure': (string);
}
