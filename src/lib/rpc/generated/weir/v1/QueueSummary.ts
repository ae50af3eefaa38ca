// Original file: src/proto/weir/v1/queues.proto

import type { QueueCounts as _weir_v1_QueueCounts, QueueCounts__Output as _weir_v1_QueueCounts__Output } from '../../weir/v1/QueueCounts.ts';

export interface QueueSummary {
  'group'?: (string);
  'state'?: (string);
  'coordinator'?: (number);
  'workerCount'?: (number);
  'topics'?: (string)[];
  'counts'?: (_weir_v1_QueueCounts | null);
  'unavailablePartitions'?: (number);
  'paused'?: (boolean);
}

export interface QueueSummary__Output {
  'group': (string);
  'state': (string);
  'coordinator': (number);
  'workerCount': (number);
  'topics': (string)[];
  'counts': (_weir_v1_QueueCounts__Output | null);
  'unavailablePartitions': (number);
  'paused': (boolean);
}
