// Original file: src/proto/weir/v1/queues.proto

import type { QueueJobCount as _weir_v1_QueueJobCount, QueueJobCount__Output as _weir_v1_QueueJobCount__Output } from '../../weir/v1/QueueJobCount.ts';

export interface CountUnfinishedJobsResponse {
  'queues'?: (_weir_v1_QueueJobCount)[];
  'lacksQueue'?: (boolean);
}

export interface CountUnfinishedJobsResponse__Output {
  'queues': (_weir_v1_QueueJobCount__Output)[];
  'lacksQueue': (boolean);
}
