// Original file: src/proto/weir/v1/internal/replica.proto

import type { DelayingQueue as _weir_v1_DelayingQueue, DelayingQueue__Output as _weir_v1_DelayingQueue__Output } from '../../weir/v1/DelayingQueue.ts';

export interface ListDelayingQueuesResponse {
  'queues'?: (_weir_v1_DelayingQueue)[];
  'hasPositions'?: (boolean);
  'hasOpenLoss'?: (boolean);
  '_hasOpenLoss'?: "hasOpenLoss";
}

export interface ListDelayingQueuesResponse__Output {
  'queues': (_weir_v1_DelayingQueue__Output)[];
  'hasPositions': (boolean);
  'hasOpenLoss'?: (boolean);
  '_hasOpenLoss'?: "hasOpenLoss";
}
