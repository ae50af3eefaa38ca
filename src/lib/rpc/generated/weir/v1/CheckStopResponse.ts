// Original file: src/proto/weir/v1/admin.proto

import type { StopReason as _weir_v1_StopReason, StopReason__Output as _weir_v1_StopReason__Output } from '../../weir/v1/StopReason.ts';

export interface CheckStopResponse {
  'safe'?: (boolean);
  'reasons'?: (_weir_v1_StopReason)[];
  'warnings'?: (_weir_v1_StopReason)[];
}

export interface CheckStopResponse__Output {
  'safe': (boolean);
  'reasons': (_weir_v1_StopReason__Output)[];
  'warnings': (_weir_v1_StopReason__Output)[];
}
