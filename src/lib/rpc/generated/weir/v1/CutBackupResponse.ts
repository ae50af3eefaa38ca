// Original file: src/proto/weir/v1/internal/replica.proto

import type { CopyReport as _weir_v1_CopyReport, CopyReport__Output as _weir_v1_CopyReport__Output } from '../../weir/v1/CopyReport.ts';

export interface CutBackupResponse {
  'heldPartitions'?: (number)[];
  'heldEpochs'?: (number)[];
  'hasStuckCommit'?: (boolean);
  'reports'?: (_weir_v1_CopyReport)[];
}

export interface CutBackupResponse__Output {
  'heldPartitions': (number)[];
  'heldEpochs': (number)[];
  'hasStuckCommit': (boolean);
  'reports': (_weir_v1_CopyReport__Output)[];
}
