// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface DeadLetterPosition {
  'jobOffset'?: (number | string | Long);
  'topicId'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
}

export interface DeadLetterPosition__Output {
  'jobOffset': (number);
  'topicId': (string);
  'partition': (number);
  'offset': (number);
}
