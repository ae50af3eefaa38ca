// Original file: src/proto/weir/v1/data.proto

import type { PartitionMetadata as _weir_v1_PartitionMetadata, PartitionMetadata__Output as _weir_v1_PartitionMetadata__Output } from '../../weir/v1/PartitionMetadata.ts';
import type { LocalReplica as _weir_v1_LocalReplica, LocalReplica__Output as _weir_v1_LocalReplica__Output } from '../../weir/v1/LocalReplica.ts';

export interface PartitionReplica {
  'metadata'?: (_weir_v1_PartitionMetadata | null);
  'replica'?: (_weir_v1_LocalReplica | null);
}

export interface PartitionReplica__Output {
  'metadata': (_weir_v1_PartitionMetadata__Output | null);
  'replica': (_weir_v1_LocalReplica__Output | null);
}
