// Original file: src/proto/weir/v1/admin.proto

import type { PartitionMetadata as _weir_v1_PartitionMetadata, PartitionMetadata__Output as _weir_v1_PartitionMetadata__Output } from '../../weir/v1/PartitionMetadata.ts';
import type { LogConflict as _weir_v1_LogConflict, LogConflict__Output as _weir_v1_LogConflict__Output } from '../../weir/v1/LogConflict.ts';
import type { ComparedLog as _weir_v1_ComparedLog, ComparedLog__Output as _weir_v1_ComparedLog__Output } from '../../weir/v1/ComparedLog.ts';

export interface PartitionListing {
  'topic'?: (string);
  'partition'?: (_weir_v1_PartitionMetadata | null);
  'conflicts'?: (_weir_v1_LogConflict)[];
  'comparedLogs'?: (_weir_v1_ComparedLog)[];
  'awaitsAllReplicas'?: (boolean);
  'displaced'?: (number)[];
  '_awaitsAllReplicas'?: "awaitsAllReplicas";
}

export interface PartitionListing__Output {
  'topic': (string);
  'partition': (_weir_v1_PartitionMetadata__Output | null);
  'conflicts': (_weir_v1_LogConflict__Output)[];
  'comparedLogs': (_weir_v1_ComparedLog__Output)[];
  'awaitsAllReplicas'?: (boolean);
  'displaced': (number)[];
  '_awaitsAllReplicas'?: "awaitsAllReplicas";
}
