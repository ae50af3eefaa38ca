// Original file: src/proto/weir/v1/internal/replica.proto

import type { LogChange as _weir_v1_LogChange, LogChange__Output as _weir_v1_LogChange__Output } from '../../weir/v1/LogChange.ts';

export interface InspectBackupResponse {
  'changes'?: (_weir_v1_LogChange)[];
}

export interface InspectBackupResponse__Output {
  'changes': (_weir_v1_LogChange__Output)[];
}
