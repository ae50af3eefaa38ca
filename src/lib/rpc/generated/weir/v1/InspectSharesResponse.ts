// Original file: src/proto/weir/v1/internal/replica.proto

import type { ShareInspection as _weir_v1_ShareInspection, ShareInspection__Output as _weir_v1_ShareInspection__Output } from '../../weir/v1/ShareInspection.ts';

export interface InspectSharesResponse {
  'partitions'?: (_weir_v1_ShareInspection)[];
}

export interface InspectSharesResponse__Output {
  'partitions': (_weir_v1_ShareInspection__Output)[];
}
