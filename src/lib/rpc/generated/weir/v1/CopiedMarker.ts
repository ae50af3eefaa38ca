// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface CopiedMarker {
  'producerId'?: (number | string | Long);
  'producerEpoch'?: (number);
  'coordinatorEpoch'?: (number);
  'isCommitted'?: (boolean);
  'partitions'?: (number)[];
  'leaderEpoch'?: (number);
  'joinedEpochs'?: (number)[];
}

export interface CopiedMarker__Output {
  'producerId': (number);
  'producerEpoch': (number);
  'coordinatorEpoch': (number);
  'isCommitted': (boolean);
  'partitions': (number)[];
  'leaderEpoch': (number);
  'joinedEpochs': (number)[];
}
