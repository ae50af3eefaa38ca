// Original file: proto/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface ShareStateUpdate {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'owner'?: (number | string | Long);
  'sequence'?: (number | string | Long);
  'state'?: (Buffer | Uint8Array | string);
}

export interface ShareStateUpdate__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'owner': (number);
  'sequence': (number);
  'state': (Buffer);
}
