// Original file: src/proto/weir/v1/backups.proto

import type { RestorePointSummary as _weir_v1_RestorePointSummary, RestorePointSummary__Output as _weir_v1_RestorePointSummary__Output } from '../../weir/v1/RestorePointSummary.ts';
import type { RestoredTopic as _weir_v1_RestoredTopic, RestoredTopic__Output as _weir_v1_RestoredTopic__Output } from '../../weir/v1/RestoredTopic.ts';
import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from '../../weir/v1/BackupProblem.ts';
import type { BackupDamage as _weir_v1_BackupDamage, BackupDamage__Output as _weir_v1_BackupDamage__Output } from '../../weir/v1/BackupDamage.ts';
import type { Long } from '@grpc/proto-loader';

export interface RestoreClusterResponse {
  'archiveId'?: (string);
  'sourceClusterId'?: (string);
  'point'?: (_weir_v1_RestorePointSummary | null);
  'topics'?: (_weir_v1_RestoredTopic)[];
  'users'?: (number);
  'acls'?: (number);
  'warnings'?: (_weir_v1_BackupProblem)[];
  'damage'?: (_weir_v1_BackupDamage)[];
  'omittedDamage'?: (number | string | Long);
}

export interface RestoreClusterResponse__Output {
  'archiveId': (string);
  'sourceClusterId': (string);
  'point': (_weir_v1_RestorePointSummary__Output | null);
  'topics': (_weir_v1_RestoredTopic__Output)[];
  'users': (number);
  'acls': (number);
  'warnings': (_weir_v1_BackupProblem__Output)[];
  'damage': (_weir_v1_BackupDamage__Output)[];
  'omittedDamage': (number);
}
