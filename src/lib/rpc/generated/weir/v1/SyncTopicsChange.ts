// Original file: src/proto/weir/v1/internal/link.proto

import type { TopicToSync as _weir_v1_TopicToSync, TopicToSync__Output as _weir_v1_TopicToSync__Output } from '../../weir/v1/TopicToSync.ts';
import type { Long } from '@grpc/proto-loader';

export interface SyncTopicsChange {
  'managerEpoch'?: (number | string | Long);
  'topics'?: (_weir_v1_TopicToSync)[];
}

export interface SyncTopicsChange__Output {
  'managerEpoch': (number);
  'topics': (_weir_v1_TopicToSync__Output)[];
}
