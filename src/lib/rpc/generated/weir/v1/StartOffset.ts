// Original file: src/proto/weir/v1/records.proto

import type { Long } from '@grpc/proto-loader';

export interface StartOffset {
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'topicId'?: (string);
}

export interface StartOffset__Output {
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'topicId': (string);
}
