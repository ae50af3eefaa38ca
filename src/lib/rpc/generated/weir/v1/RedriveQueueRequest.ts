// Original file: src/proto/weir/v1/queues.proto

import type { RedriveCursor as _weir_v1_RedriveCursor, RedriveCursor__Output as _weir_v1_RedriveCursor__Output } from '../../weir/v1/RedriveCursor.ts';

export interface RedriveQueueRequest {
  'group'?: (string);
  'cursor'?: (_weir_v1_RedriveCursor | null);
  'limit'?: (number);
}

export interface RedriveQueueRequest__Output {
  'group': (string);
  'cursor': (_weir_v1_RedriveCursor__Output | null);
  'limit': (number);
}
