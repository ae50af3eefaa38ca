// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface QueueJobCount {
  'group'?: (string);
  'jobs'?: (number | string | Long);
  'exact'?: (boolean);
}

export interface QueueJobCount__Output {
  'group': (string);
  'jobs': (number);
  'exact': (boolean);
}
