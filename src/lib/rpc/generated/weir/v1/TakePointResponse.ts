// Original file: src/proto/weir/v1/internal/replica.proto

import type { BackupProblem as _weir_v1_BackupProblem, BackupProblem__Output as _weir_v1_BackupProblem__Output } from '../../weir/v1/BackupProblem.ts';

export interface TakePointResponse {
  'problems'?: (_weir_v1_BackupProblem)[];
}

export interface TakePointResponse__Output {
  'problems': (_weir_v1_BackupProblem__Output)[];
}
