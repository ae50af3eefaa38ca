// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface KnownQueueState {
  'group'?: (string);
  'topic'?: (string);
  'partition'?: (number);
  'digest'?: (number | string | Long);
  'pageDigests'?: (number | string | Long)[];
  'isProbe'?: (boolean);
}

export interface KnownQueueState__Output {
  'group': (string);
  'topic': (string);
  'partition': (number);
  'digest': (number);
  'pageDigests': (number)[];
  'isProbe': (boolean);
}
