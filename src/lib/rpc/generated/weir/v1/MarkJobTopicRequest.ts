// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface MarkJobTopicRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'topicId'?: (string);
}

export interface MarkJobTopicRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'topicId': (string);
}
