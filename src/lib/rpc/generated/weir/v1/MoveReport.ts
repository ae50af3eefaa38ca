// Original file: src/proto/weir/v1/internal/link.proto

import type { ReplicaCopy as _weir_v1_ReplicaCopy, ReplicaCopy__Output as _weir_v1_ReplicaCopy__Output } from '../../weir/v1/ReplicaCopy.ts';

export interface MoveReport {
  'copies'?: (_weir_v1_ReplicaCopy)[];
}

export interface MoveReport__Output {
  'copies': (_weir_v1_ReplicaCopy__Output)[];
}
