// Original file: src/proto/weir/v1/data.proto

import type { LagPartition as _weir_v1_LagPartition, LagPartition__Output as _weir_v1_LagPartition__Output } from '../../weir/v1/LagPartition.ts';

export interface DescribeLagRequest {
  'partitions'?: (_weir_v1_LagPartition)[];
}

export interface DescribeLagRequest__Output {
  'partitions': (_weir_v1_LagPartition__Output)[];
}
