// Original file: src/proto/weir/v1/data.proto

import type { PartitionLag as _weir_v1_PartitionLag, PartitionLag__Output as _weir_v1_PartitionLag__Output } from '../../weir/v1/PartitionLag.ts';

export interface DescribeLagResponse {
  'partitions'?: (_weir_v1_PartitionLag)[];
}

export interface DescribeLagResponse__Output {
  'partitions': (_weir_v1_PartitionLag__Output)[];
}
