// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface JoinTransactionRequest {
  'transactionalId'?: (string);
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
  'topic'?: (string);
  'partition'?: (number);
  'joins'?: (boolean);
  'topicId'?: (string);
  'leaderEpoch'?: (number);
  '_topicId'?: "topicId";
  '_leaderEpoch'?: "leaderEpoch";
}

export interface JoinTransactionRequest__Output {
  'transactionalId': (string);
  'producerId': (number);
  'producerEpoch': (number);
  'topic': (string);
  'partition': (number);
  'joins': (boolean);
  'topicId'?: (string);
  'leaderEpoch'?: (number);
  '_topicId'?: "topicId";
  '_leaderEpoch'?: "leaderEpoch";
}
