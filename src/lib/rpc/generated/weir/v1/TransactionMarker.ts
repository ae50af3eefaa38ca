// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface TransactionMarker {
  'topic'?: (string);
  'partition'?: (number);
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
  'coordinatorEpoch'?: (number);
  'isCommitted'?: (boolean);
  'raisesEpoch'?: (boolean);
  'topicId'?: (string);
  'joinedEpoch'?: (number);
  '_topicId'?: "topicId";
  '_joinedEpoch'?: "joinedEpoch";
}

export interface TransactionMarker__Output {
  'topic': (string);
  'partition': (number);
  'producerId': (number);
  'producerEpoch': (number);
  'coordinatorEpoch': (number);
  'isCommitted': (boolean);
  'raisesEpoch': (boolean);
  'topicId'?: (string);
  'joinedEpoch'?: (number);
  '_topicId'?: "topicId";
  '_joinedEpoch'?: "joinedEpoch";
}
