// Original file: proto/replica.proto

import type { RelayPartition as _weir_v1_RelayPartition, RelayPartition__Output as _weir_v1_RelayPartition__Output } from '../../weir/v1/RelayPartition.ts';

export interface RelayAssignment {
  'partitions'?: (_weir_v1_RelayPartition)[];
}

export interface RelayAssignment__Output {
  'partitions': (_weir_v1_RelayPartition__Output)[];
}
