// Original file: src/proto/weir/v1/internal/replica.proto

import type { CommittedPosition as _weir_v1_CommittedPosition, CommittedPosition__Output as _weir_v1_CommittedPosition__Output } from '../../weir/v1/CommittedPosition.ts';

export interface DelayingQueue {
  'group'?: (string);
  'topicId'?: (string);
  'partitions'?: (number)[];
  'positions'?: (_weir_v1_CommittedPosition)[];
  'isHoldEnabled'?: (boolean);
}

export interface DelayingQueue__Output {
  'group': (string);
  'topicId': (string);
  'partitions': (number)[];
  'positions': (_weir_v1_CommittedPosition__Output)[];
  'isHoldEnabled': (boolean);
}
