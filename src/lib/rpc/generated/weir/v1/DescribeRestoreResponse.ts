// Original file: src/proto/weir/v1/backups.proto

import type { RestorePointSummary as _weir_v1_RestorePointSummary, RestorePointSummary__Output as _weir_v1_RestorePointSummary__Output } from '../../weir/v1/RestorePointSummary.ts';
import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from '../../weir/v1/BackupProblem.ts';

export interface DescribeRestoreResponse {
  'state'?: (string);
  'url'?: (string);
  'archiveId'?: (string);
  'point'?: (_weir_v1_RestorePointSummary | null);
  'partitions'?: (number);
  'restoredPartitions'?: (number);
  'problems'?: (_weir_v1_BackupProblem)[];
}

export interface DescribeRestoreResponse__Output {
  'state': (string);
  'url': (string);
  'archiveId': (string);
  'point': (_weir_v1_RestorePointSummary__Output | null);
  'partitions': (number);
  'restoredPartitions': (number);
  'problems': (_weir_v1_BackupProblem__Output)[];
}
