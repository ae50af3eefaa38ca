// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface TopicToResume {
  'topicId'?: (string);
  'startOffsets'?: (number | string | Long)[];
}

export interface TopicToResume__Output {
  'topicId': (string);
  'startOffsets': (number)[];
}
