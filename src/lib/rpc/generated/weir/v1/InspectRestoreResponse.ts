// Original file: src/proto/weir/v1/internal/replica.proto

import type { RestoredPartitions as _weir_v1_RestoredPartitions, RestoredPartitions__Output as _weir_v1_RestoredPartitions__Output } from '../../weir/v1/RestoredPartitions.ts';
import type { RestoreDelay as _weir_v1_RestoreDelay, RestoreDelay__Output as _weir_v1_RestoreDelay__Output } from '../../weir/v1/RestoreDelay.ts';

export interface InspectRestoreResponse {
  'restored'?: (_weir_v1_RestoredPartitions)[];
  'problems'?: (_weir_v1_RestoreDelay)[];
}

export interface InspectRestoreResponse__Output {
  'restored': (_weir_v1_RestoredPartitions__Output)[];
  'problems': (_weir_v1_RestoreDelay__Output)[];
}
