// Original file: src/proto/weir/v1/internal/replica.proto

import type { RelayPartition as _weir_v1_RelayPartition, RelayPartition__Output as _weir_v1_RelayPartition__Output } from '../../weir/v1/RelayPartition.ts';
import type { JobClaim as _weir_v1_JobClaim, JobClaim__Output as _weir_v1_JobClaim__Output } from '../../weir/v1/JobClaim.ts';

export interface RelayAssignment {
  'partitions'?: (_weir_v1_RelayPartition)[];
  'claims'?: (_weir_v1_JobClaim)[];
}

export interface RelayAssignment__Output {
  'partitions': (_weir_v1_RelayPartition__Output)[];
  'claims': (_weir_v1_JobClaim__Output)[];
}
