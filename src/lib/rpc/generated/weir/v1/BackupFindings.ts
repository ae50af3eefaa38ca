// Original file: src/proto/weir/v1/internal/replica.proto

import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from '../../weir/v1/BackupProblem.ts';
import type { BackupDamage as _weir_v1_BackupDamage, BackupDamage__Output as _weir_v1_BackupDamage__Output } from '../../weir/v1/BackupDamage.ts';
import type { Long } from '@grpc/proto-loader';

export interface BackupFindings {
  'problems'?: (_weir_v1_BackupProblem)[];
  'damage'?: (_weir_v1_BackupDamage)[];
  'existenceVerifiedMs'?: (number | string | Long);
  'contentVerifiedMs'?: (number | string | Long);
  'healthProblems'?: (string)[];
  'healthWarnings'?: (string)[];
  'damageIncomplete'?: (boolean);
  '_existenceVerifiedMs'?: "existenceVerifiedMs";
  '_contentVerifiedMs'?: "contentVerifiedMs";
}

export interface BackupFindings__Output {
  'problems': (_weir_v1_BackupProblem__Output)[];
  'damage': (_weir_v1_BackupDamage__Output)[];
  'existenceVerifiedMs'?: (number);
  'contentVerifiedMs'?: (number);
  'healthProblems': (string)[];
  'healthWarnings': (string)[];
  'damageIncomplete': (boolean);
  '_existenceVerifiedMs'?: "existenceVerifiedMs";
  '_contentVerifiedMs'?: "contentVerifiedMs";
}
