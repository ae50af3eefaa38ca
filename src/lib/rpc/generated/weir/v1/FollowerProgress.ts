// Original file: src/proto/weir/v1/data.proto

import type { Long } from '@grpc/proto-loader';

export interface FollowerProgress {
  'brokerId'?: (number);
  'acknowledgedOffset'?: (number | string | Long);
  'sinceCaughtUpMs'?: (number | string | Long);
  'throttled'?: (boolean);
  'disconnected'?: (boolean);
  'rebuildWait'?: (string);
  '_rebuildWait'?: "rebuildWait";
}

export interface FollowerProgress__Output {
  'brokerId': (number);
  'acknowledgedOffset': (number);
  'sinceCaughtUpMs': (number);
  'throttled': (boolean);
  'disconnected': (boolean);
  'rebuildWait'?: (string);
  '_rebuildWait'?: "rebuildWait";
}
