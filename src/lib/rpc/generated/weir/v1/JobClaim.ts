// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface JobClaim {
  'id'?: (number | string | Long);
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'lockId'?: (number | string | Long);
}

export interface JobClaim__Output {
  'id': (number);
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'lockId': (number);
}
