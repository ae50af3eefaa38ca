// Original file: src/proto/weir/v1/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface DataLoss {
  'topic'?: (string);
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
  'brokerId'?: (number);
  'cause'?: (string);
  'acknowledged'?: (boolean);
  'detail'?: (string);
  '_detail'?: "detail";
}

export interface DataLoss__Output {
  'topic': (string);
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'fromOffset': (number);
  'toOffset': (number);
  'brokerId': (number);
  'cause': (string);
  'acknowledged': (boolean);
  'detail'?: (string);
  '_detail'?: "detail";
}
