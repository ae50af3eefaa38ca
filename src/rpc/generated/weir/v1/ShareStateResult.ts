// Original file: proto/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';

export interface ShareStateResult {
  'status'?: (_weir_v1_Status | null);
  'state'?: (Buffer | Uint8Array | string);
}

export interface ShareStateResult__Output {
  'status': (_weir_v1_Status__Output | null);
  'state': (Buffer);
}
