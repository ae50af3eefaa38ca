// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface RecordJobLossRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'topicId'?: (string);
  'partition'?: (number);
  'group'?: (string);
  'fromOffset'?: (number | string | Long);
  'toOffset'?: (number | string | Long);
  'cause'?: (string);
}

export interface RecordJobLossRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'topicId': (string);
  'partition': (number);
  'group': (string);
  'fromOffset': (number);
  'toOffset': (number);
  'cause': (string);
}
