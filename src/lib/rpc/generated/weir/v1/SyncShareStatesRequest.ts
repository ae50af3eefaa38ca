// Original file: src/proto/weir/v1/internal/replica.proto

import type { ShareStateUpdate as _weir_v1_ShareStateUpdate, ShareStateUpdate__Output as _weir_v1_ShareStateUpdate__Output } from '../../weir/v1/ShareStateUpdate.ts';

export interface SyncShareStatesRequest {
  'group'?: (string);
  'partitions'?: (_weir_v1_ShareStateUpdate)[];
}

export interface SyncShareStatesRequest__Output {
  'group': (string);
  'partitions': (_weir_v1_ShareStateUpdate__Output)[];
}
