// Original file: src/proto/weir/v1/groups.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';

export interface DeletedGroup {
  'group'?: (string);
  'status'?: (_weir_v1_Status | null);
}

export interface DeletedGroup__Output {
  'group': (string);
  'status': (_weir_v1_Status__Output | null);
}
