// Original file: src/proto/weir/v1/backups.proto

import type { RestorePointSummary as _weir_v1_RestorePointSummary, RestorePointSummary__Output as _weir_v1_RestorePointSummary__Output } from '../../weir/v1/RestorePointSummary.ts';
import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from '../../weir/v1/BackupProblem.ts';
import type { EarlierArchive as _weir_v1_EarlierArchive, EarlierArchive__Output as _weir_v1_EarlierArchive__Output } from '../../weir/v1/EarlierArchive.ts';
import type { BackupDamage as _weir_v1_BackupDamage, BackupDamage__Output as _weir_v1_BackupDamage__Output } from '../../weir/v1/BackupDamage.ts';
import type { Long } from '@grpc/proto-loader';

export interface DescribeBackupResponse {
  'url'?: (string);
  'archiveId'?: (string);
  'newest'?: (_weir_v1_RestorePointSummary | null);
  'oldest'?: (_weir_v1_RestorePointSummary | null);
  'ageMs'?: (number | string | Long);
  'intervalMs'?: (number | string | Long);
  'retentionMs'?: (number | string | Long);
  'leftOut'?: (_weir_v1_BackupProblem)[];
  'problems'?: (_weir_v1_BackupProblem)[];
  'earlierArchives'?: (_weir_v1_EarlierArchive)[];
  'ageMeasured'?: (boolean);
  'existenceVerifiedMs'?: (number | string | Long);
  'contentVerifiedMs'?: (number | string | Long);
  'damage'?: (_weir_v1_BackupDamage)[];
  'damageIncomplete'?: (boolean);
  '_existenceVerifiedMs'?: "existenceVerifiedMs";
  '_contentVerifiedMs'?: "contentVerifiedMs";
}

export interface DescribeBackupResponse__Output {
  'url': (string);
  'archiveId': (string);
  'newest': (_weir_v1_RestorePointSummary__Output | null);
  'oldest': (_weir_v1_RestorePointSummary__Output | null);
  'ageMs': (number);
  'intervalMs': (number);
  'retentionMs': (number);
  'leftOut': (_weir_v1_BackupProblem__Output)[];
  'problems': (_weir_v1_BackupProblem__Output)[];
  'earlierArchives': (_weir_v1_EarlierArchive__Output)[];
  'ageMeasured': (boolean);
  'existenceVerifiedMs'?: (number);
  'contentVerifiedMs'?: (number);
  'damage': (_weir_v1_BackupDamage__Output)[];
  'damageIncomplete': (boolean);
  '_existenceVerifiedMs'?: "existenceVerifiedMs";
  '_contentVerifiedMs'?: "contentVerifiedMs";
}
