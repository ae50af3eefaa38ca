// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface RequestPermitsRequest {
  'group'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'grant'?: (number | string | Long);
  'wanted'?: (number);
  'used'?: (number);
}

export interface RequestPermitsRequest__Output {
  'group': (string);
  'topicId': (string);
  'partition': (number);
  'grant': (number);
  'wanted': (number);
  'used': (number);
}
