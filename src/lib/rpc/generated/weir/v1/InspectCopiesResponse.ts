// Original file: src/proto/weir/v1/internal/replica.proto

import type { InspectedCopy as _weir_v1_InspectedCopy, InspectedCopy__Output as _weir_v1_InspectedCopy__Output } from '../../weir/v1/InspectedCopy.ts';

export interface InspectCopiesResponse {
  'partitions'?: (_weir_v1_InspectedCopy)[];
}

export interface InspectCopiesResponse__Output {
  'partitions': (_weir_v1_InspectedCopy__Output)[];
}
