// Original file: src/proto/weir/v1/data.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { PartitionMetadata as _weir_v1_PartitionMetadata, PartitionMetadata__Output as _weir_v1_PartitionMetadata__Output } from '../../weir/v1/PartitionMetadata.ts';
import type { Long } from '@grpc/proto-loader';

export interface TopicMetadata {
  'status'?: (_weir_v1_Status | null);
  'name'?: (string);
  'topicId'?: (string);
  'partitions'?: (_weir_v1_PartitionMetadata)[];
  'internal'?: (boolean);
  'maxDelayMs'?: (number | string | Long);
  '_maxDelayMs'?: "maxDelayMs";
}

export interface TopicMetadata__Output {
  'status': (_weir_v1_Status__Output | null);
  'name': (string);
  'topicId': (string);
  'partitions': (_weir_v1_PartitionMetadata__Output)[];
  'internal': (boolean);
  'maxDelayMs'?: (number);
  '_maxDelayMs'?: "maxDelayMs";
}
