// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoreStepTopic {
  'name'?: (string);
  'topicId'?: (string);
  'replicationFactor'?: (number);
  'startOffsets'?: (number | string | Long)[];
  'endOffsets'?: (number | string | Long)[];
}

export interface RestoreStepTopic__Output {
  'name': (string);
  'topicId': (string);
  'replicationFactor': (number);
  'startOffsets': (number)[];
  'endOffsets': (number)[];
}
