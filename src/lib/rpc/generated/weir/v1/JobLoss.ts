// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface JobLoss {
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'group'?: (string);
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
  'cause'?: (string);
  'acknowledged'?: (boolean);
}

export interface JobLoss__Output {
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'group': (string);
  'fromOffset': (number);
  'toOffset': (number);
  'cause': (string);
  'acknowledged': (boolean);
}
