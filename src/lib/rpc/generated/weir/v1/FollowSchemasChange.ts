// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface FollowSchemasChange {
  'managerEpoch'?: (number | string | Long);
  'step'?: (string);
  'sourceVersion'?: (number);
  '_sourceVersion'?: "sourceVersion";
}

export interface FollowSchemasChange__Output {
  'managerEpoch': (number);
  'step': (string);
  'sourceVersion'?: (number);
  '_sourceVersion'?: "sourceVersion";
}
