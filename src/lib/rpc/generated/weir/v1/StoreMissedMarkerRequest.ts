// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface StoreMissedMarkerRequest {
  'brokerId'?: (number);
  'topicId'?: (string);
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
  'coordinatorEpoch'?: (number);
  'isCommitted'?: (boolean);
  'partitions'?: (number)[];
  'leaderEpoch'?: (number);
  'joinedEpochs'?: (number)[];
}

export interface StoreMissedMarkerRequest__Output {
  'brokerId': (number);
  'topicId': (string);
  'producerId': (number);
  'producerEpoch': (number);
  'coordinatorEpoch': (number);
  'isCommitted': (boolean);
  'partitions': (number)[];
  'leaderEpoch': (number);
  'joinedEpochs': (number)[];
}
