// Original file: src/proto/weir/v1/data.proto

import type { ListOffsetsPartition as _weir_v1_ListOffsetsPartition, ListOffsetsPartition__Output as _weir_v1_ListOffsetsPartition__Output } from '../../weir/v1/ListOffsetsPartition.ts';
import type { Isolation as _weir_v1_Isolation, Isolation__Output as _weir_v1_Isolation__Output } from '../../weir/v1/Isolation.ts';

export interface ListOffsetsRequest {
  'partitions'?: (_weir_v1_ListOffsetsPartition)[];
  'isolation'?: (_weir_v1_Isolation);
  '_isolation'?: "isolation";
}

export interface ListOffsetsRequest__Output {
  'partitions': (_weir_v1_ListOffsetsPartition__Output)[];
  'isolation'?: (_weir_v1_Isolation__Output);
  '_isolation'?: "isolation";
}
