// Original file: proto/link.proto

import type { Long } from '@grpc/proto-loader';

export interface LogEnd {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'lastEpoch'?: (number);
  'endOffset'?: (number | string | Long);
}

export interface LogEnd__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'lastEpoch': (number);
  'endOffset': (number);
}
