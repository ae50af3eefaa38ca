// Original file: src/proto/weir/v1/queues.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';

export interface UnlistedPartition {
  'topic'?: (string);
  'partition'?: (number);
  'status'?: (_weir_v1_Status | null);
}

export interface UnlistedPartition__Output {
  'topic': (string);
  'partition': (number);
  'status': (_weir_v1_Status__Output | null);
}
