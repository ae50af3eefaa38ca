// Original file: src/proto/weir/v1/node.proto

import type { Long } from '@grpc/proto-loader';

export interface JoinStatus {
  'clusterId'?: (string);
  'enabled'?: (boolean);
  'origin'?: (number | string | Long);
}

export interface JoinStatus__Output {
  'clusterId': (string);
  'enabled': (boolean);
  'origin': (number);
}
