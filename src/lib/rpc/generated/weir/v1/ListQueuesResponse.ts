// Original file: src/proto/weir/v1/queues.proto

import type { QueueSummary as _weir_v1_QueueSummary, QueueSummary__Output as _weir_v1_QueueSummary__Output } from '../../weir/v1/QueueSummary.ts';

export interface ListQueuesResponse {
  'queues'?: (_weir_v1_QueueSummary)[];
}

export interface ListQueuesResponse__Output {
  'queues': (_weir_v1_QueueSummary__Output)[];
}
