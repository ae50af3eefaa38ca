// Original file: src/proto/weir/v1/internal/raft.proto

import type { Long } from '@grpc/proto-loader';

export interface ClusterTime {
  'timeMs'?: (number | string | Long);
  'agreed'?: (boolean);
  'unopposed'?: (boolean);
  '_unopposed'?: "unopposed";
}

export interface ClusterTime__Output {
  'timeMs': (number);
  'agreed': (boolean);
  'unopposed'?: (boolean);
  '_unopposed'?: "unopposed";
}
