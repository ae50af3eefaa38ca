// Original file: proto/node.proto

import type { Long } from '@grpc/proto-loader';

export interface JoinStatus {
  'clusterId'?: (string);
  'featureLevel'?: (number);
  'enabled'?: (boolean);
  'origin'?: (number | string | Long);
}

export interface JoinStatus__Output {
  'clusterId': (string);
  'featureLevel': (number);
  'enabled': (boolean);
  'origin': (number);
}
