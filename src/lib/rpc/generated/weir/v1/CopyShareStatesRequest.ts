// Original file: src/proto/weir/v1/internal/replica.proto

import type { ShareStateUpdate as _weir_v1_ShareStateUpdate, ShareStateUpdate__Output as _weir_v1_ShareStateUpdate__Output } from '../../weir/v1/ShareStateUpdate.ts';
import type { Long } from '@grpc/proto-loader';

export interface CopyShareStatesRequest {
  'mirror'?: (string);
  'managerEpoch'?: (number | string | Long);
  'metadataOffset'?: (number | string | Long);
  'startedMs'?: (number | string | Long);
  'group'?: (string);
  'coordinatorEpoch'?: (number);
  'partitions'?: (_weir_v1_ShareStateUpdate)[];
}

export interface CopyShareStatesRequest__Output {
  'mirror': (string);
  'managerEpoch': (number);
  'metadataOffset': (number);
  'startedMs': (number);
  'group': (string);
  'coordinatorEpoch': (number);
  'partitions': (_weir_v1_ShareStateUpdate__Output)[];
}
