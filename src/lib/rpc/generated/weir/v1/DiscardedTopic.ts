// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface DiscardedTopic {
  'topicId'?: (string);
  'deletedOffset'?: (number | string | Long);
}

export interface DiscardedTopic__Output {
  'topicId': (string);
  'deletedOffset': (number);
}
