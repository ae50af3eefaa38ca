// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface ReplicaRetention {
  'topic'?: (string);
  'partition'?: (number);
  'records'?: (number | string | Long);
  'sizeBytes'?: (number | string | Long);
}

export interface ReplicaRetention__Output {
  'topic': (string);
  'partition': (number);
  'records': (number);
  'sizeBytes': (number);
}
