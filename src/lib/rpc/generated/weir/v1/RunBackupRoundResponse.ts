// Original file: src/proto/weir/v1/internal/replica.proto

import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from '../../weir/v1/BackupProblem.ts';
import type { BackupFindings as _weir_v1_BackupFindings, BackupFindings__Output as _weir_v1_BackupFindings__Output } from '../../weir/v1/BackupFindings.ts';
import type { Long } from '@grpc/proto-loader';

export interface RunBackupRoundResponse {
  'problems'?: (_weir_v1_BackupProblem)[];
  'key'?: (string);
  'sequence'?: (number | string | Long);
  'timeMs'?: (number | string | Long);
  'findings'?: (_weir_v1_BackupFindings | null);
}

export interface RunBackupRoundResponse__Output {
  'problems': (_weir_v1_BackupProblem__Output)[];
  'key': (string);
  'sequence': (number);
  'timeMs': (number);
  'findings': (_weir_v1_BackupFindings__Output | null);
}
