// Original file: src/proto/weir/v1/data.proto

import type { PartitionReplica as _weir_v1_PartitionReplica, PartitionReplica__Output as _weir_v1_PartitionReplica__Output } from '../../weir/v1/PartitionReplica.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from '../../weir/v1/ConfigEntry.ts';
import type { Long } from '@grpc/proto-loader';

export interface DescribeReplicasResponse {
  'brokerId'?: (number);
  'metadataOffset'?: (number | string | Long);
  'topicId'?: (string);
  'partitionCount'?: (number);
  'timeMs'?: (number | string | Long);
  'diskFull'?: (boolean);
  'partitions'?: (_weir_v1_PartitionReplica)[];
  'settings'?: (_weir_v1_ConfigEntry)[];
  'canWrite'?: (boolean);
  'canRead'?: (boolean);
  'fencedBrokers'?: (number)[];
}

export interface DescribeReplicasResponse__Output {
  'brokerId': (number);
  'metadataOffset': (number);
  'topicId': (string);
  'partitionCount': (number);
  'timeMs': (number);
  'diskFull': (boolean);
  'partitions': (_weir_v1_PartitionReplica__Output)[];
  'settings': (_weir_v1_ConfigEntry__Output)[];
  'canWrite': (boolean);
  'canRead': (boolean);
  'fencedBrokers': (number)[];
}
