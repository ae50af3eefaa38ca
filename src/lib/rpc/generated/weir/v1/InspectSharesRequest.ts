// Original file: src/proto/weir/v1/internal/replica.proto

import type { InspectedShare as _weir_v1_InspectedShare, InspectedShare__Output as _weir_v1_InspectedShare__Output } from '../../weir/v1/InspectedShare.ts';

export interface InspectSharesRequest {
  'partitions'?: (_weir_v1_InspectedShare)[];
}

export interface InspectSharesRequest__Output {
  'partitions': (_weir_v1_InspectedShare__Output)[];
}
