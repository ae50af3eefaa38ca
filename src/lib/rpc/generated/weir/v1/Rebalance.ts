// Original file: src/proto/weir/v1/groups.proto

import type { Long } from '@grpc/proto-loader';

export interface Rebalance {
  'started'?: (number | string | Long);
  'durationMs'?: (number | string | Long);
  'cause'?: (string);
  'memberId'?: (string);
  'members'?: (number);
}

export interface Rebalance__Output {
  'started': (number);
  'durationMs': (number);
  'cause': (string);
  'memberId': (string);
  'members': (number);
}
