// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface ReplicaLoad {
  'topicId'?: (string);
  'partition'?: (number);
  'sizeBytes'?: (number | string | Long);
  'producedBytesPerSecond'?: (number | string | Long);
  'fetchedBytesPerSecond'?: (number | string | Long);
}

export interface ReplicaLoad__Output {
  'topicId': (string);
  'partition': (number);
  'sizeBytes': (number);
  'producedBytesPerSecond': (number);
  'fetchedBytesPerSecond': (number);
}
