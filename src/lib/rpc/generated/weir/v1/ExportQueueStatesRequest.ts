// Original file: src/proto/weir/v1/queues.proto

import type { KnownQueueState as _weir_v1_KnownQueueState, KnownQueueState__Output as _weir_v1_KnownQueueState__Output } from '../../weir/v1/KnownQueueState.ts';

export interface ExportQueueStatesRequest {
  'partitions'?: (_weir_v1_KnownQueueState)[];
}

export interface ExportQueueStatesRequest__Output {
  'partitions': (_weir_v1_KnownQueueState__Output)[];
}
