// Original file: src/proto/weir/v1/queues.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface FailedSettlement {
  'id'?: (number | string | Long);
  'status'?: (_weir_v1_Status | null);
}

export interface FailedSettlement__Output {
  'id': (number);
  'status': (_weir_v1_Status__Output | null);
}
