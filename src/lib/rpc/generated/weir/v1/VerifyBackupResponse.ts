// Original file: src/proto/weir/v1/backups.proto

import type { RestorePointSummary as _weir_v1_RestorePointSummary, RestorePointSummary__Output as _weir_v1_RestorePointSummary__Output } from '../../weir/v1/RestorePointSummary.ts';
import type { BackupDamage as _weir_v1_BackupDamage, BackupDamage__Output as _weir_v1_BackupDamage__Output } from '../../weir/v1/BackupDamage.ts';
import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from '../../weir/v1/BackupProblem.ts';
import type { Long } from '@grpc/proto-loader';

export interface VerifyBackupResponse {
  'jobId'?: (string);
  'done'?: (boolean);
  'point'?: (_weir_v1_RestorePointSummary | null);
  'objects'?: (number | string | Long);
  'bytes'?: (number | string | Long);
  'damage'?: (_weir_v1_BackupDamage)[];
  'earlierPoint'?: (_weir_v1_RestorePointSummary | null);
  'archiveId'?: (string);
  'omittedDamage'?: (number | string | Long);
  'warnings'?: (_weir_v1_BackupProblem)[];
}

export interface VerifyBackupResponse__Output {
  'jobId': (string);
  'done': (boolean);
  'point': (_weir_v1_RestorePointSummary__Output | null);
  'objects': (number);
  'bytes': (number);
  'damage': (_weir_v1_BackupDamage__Output)[];
  'earlierPoint': (_weir_v1_RestorePointSummary__Output | null);
  'archiveId': (string);
  'omittedDamage': (number);
  'warnings': (_weir_v1_BackupProblem__Output)[];
}
