// Original file: src/proto/weir/v1/internal/replica.proto

import type { BackedUpLog as _weir_v1_BackedUpLog, BackedUpLog__Output as _weir_v1_BackedUpLog__Output } from '../../weir/v1/BackedUpLog.ts';

export interface InspectBackupRequest {
  'logs'?: (_weir_v1_BackedUpLog)[];
}

export interface InspectBackupRequest__Output {
  'logs': (_weir_v1_BackedUpLog__Output)[];
}
