// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface SkippedDeadLetter {
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'reason'?: (string);
}

export interface SkippedDeadLetter__Output {
  'partition': (number);
  'offset': (number);
  'reason': (string);
}
