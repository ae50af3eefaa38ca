// Original file: src/proto/weir/v1/admin.proto

import type { LogConflict as _weir_v1_LogConflict, LogConflict__Output as _weir_v1_LogConflict__Output } from '../../weir/v1/LogConflict.ts';

export interface LogConflictList {
  'conflicts'?: (_weir_v1_LogConflict)[];
  'total'?: (number);
}

export interface LogConflictList__Output {
  'conflicts': (_weir_v1_LogConflict__Output)[];
  'total': (number);
}
