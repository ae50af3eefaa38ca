// Original file: src/proto/weir/v1/queues.proto

import type { ExportedQueueState as _weir_v1_ExportedQueueState, ExportedQueueState__Output as _weir_v1_ExportedQueueState__Output } from '../../weir/v1/ExportedQueueState.ts';

export interface ExportQueueStatesResponse {
  'partitions'?: (_weir_v1_ExportedQueueState)[];
}

export interface ExportQueueStatesResponse__Output {
  'partitions': (_weir_v1_ExportedQueueState__Output)[];
}
