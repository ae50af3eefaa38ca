// Original file: src/proto/weir/v1/internal/replica.proto

import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from '../../weir/v1/BackupProblem.ts';
import type { Long } from '@grpc/proto-loader';

export interface UploadBackupResponse {
  'indexKey'?: (string);
  'indexBytes'?: (number | string | Long);
  'indexCrc'?: (number);
  'uploadedBytes'?: (number | string | Long);
  'problems'?: (_weir_v1_BackupProblem)[];
  'failed'?: (string)[];
}

export interface UploadBackupResponse__Output {
  'indexKey': (string);
  'indexBytes': (number);
  'indexCrc': (number);
  'uploadedBytes': (number);
  'problems': (_weir_v1_BackupProblem__Output)[];
  'failed': (string)[];
}
