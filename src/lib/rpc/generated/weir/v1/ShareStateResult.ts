// Original file: src/proto/weir/v1/internal/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { SharePage as _weir_v1_SharePage, SharePage__Output as _weir_v1_SharePage__Output } from '../../weir/v1/SharePage.ts';

export interface ShareStateResult {
  'status'?: (_weir_v1_Status | null);
  'state'?: (Buffer | Uint8Array | string);
  'pages'?: (_weir_v1_SharePage)[];
  'hasMorePages'?: (boolean);
  'isForWorkers'?: (boolean);
  'isCopy'?: (boolean);
  '_isForWorkers'?: "isForWorkers";
  '_isCopy'?: "isCopy";
}

export interface ShareStateResult__Output {
  'status': (_weir_v1_Status__Output | null);
  'state': (Buffer);
  'pages': (_weir_v1_SharePage__Output)[];
  'hasMorePages': (boolean);
  'isForWorkers'?: (boolean);
  'isCopy'?: (boolean);
  '_isForWorkers'?: "isForWorkers";
  '_isCopy'?: "isCopy";
}
