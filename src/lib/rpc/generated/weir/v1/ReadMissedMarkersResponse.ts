// Original file: src/proto/weir/v1/internal/replica.proto

import type { CopiedMarker as _weir_v1_CopiedMarker, CopiedMarker__Output as _weir_v1_CopiedMarker__Output } from '../../weir/v1/CopiedMarker.ts';

export interface ReadMissedMarkersResponse {
  'markers'?: (_weir_v1_CopiedMarker)[];
}

export interface ReadMissedMarkersResponse__Output {
  'markers': (_weir_v1_CopiedMarker__Output)[];
}
