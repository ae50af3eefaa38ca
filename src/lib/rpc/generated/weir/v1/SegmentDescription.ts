// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface SegmentDescription {
  'baseOffset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'sizeBytes'?: (number | string | Long);
  'firstTimestamp'?: (number | string | Long);
  'newestTimestamp'?: (number | string | Long);
}

export interface SegmentDescription__Output {
  'baseOffset': (number);
  'endOffset': (number);
  'sizeBytes': (number);
  'firstTimestamp': (number);
  'newestTimestamp': (number);
}
