// Original file: src/proto/weir/v1/node.proto

import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from '../../weir/v1/NodeEndpoint.ts';
import type { JoinStatus as _weir_v1_JoinStatus, JoinStatus__Output as _weir_v1_JoinStatus__Output } from '../../weir/v1/JoinStatus.ts';
import type { BrokerUsage as _weir_v1_BrokerUsage, BrokerUsage__Output as _weir_v1_BrokerUsage__Output } from '../../weir/v1/BrokerUsage.ts';
import type { BucketStatus as _weir_v1_BucketStatus, BucketStatus__Output as _weir_v1_BucketStatus__Output } from '../../weir/v1/BucketStatus.ts';
import type { HeldTopics as _weir_v1_HeldTopics, HeldTopics__Output as _weir_v1_HeldTopics__Output } from '../../weir/v1/HeldTopics.ts';
import type { FullTables as _weir_v1_FullTables, FullTables__Output as _weir_v1_FullTables__Output } from '../../weir/v1/FullTables.ts';
import type { MissingAddOns as _weir_v1_MissingAddOns, MissingAddOns__Output as _weir_v1_MissingAddOns__Output } from '../../weir/v1/MissingAddOns.ts';

export interface DescribeNodeResponse {
  'kind'?: (string);
  'id'?: (number);
  'state'?: (string);
  'ready'?: (boolean);
  'controllers'?: (_weir_v1_NodeEndpoint)[];
  'brokers'?: (_weir_v1_NodeEndpoint)[];
  'disconnectedBrokers'?: (number)[];
  'stalledPartitions'?: (number);
  'metadataStalled'?: (boolean);
  'unavailableCoordinators'?: (number);
  'version'?: (string);
  'maxFeatureLevel'?: (number);
  'join'?: (_weir_v1_JoinStatus | null);
  'usage'?: (_weir_v1_BrokerUsage | null);
  'strayReplicas'?: (number);
  'reachedConnectionLimit'?: (string);
  'bucket'?: (_weir_v1_BucketStatus | null);
  'held'?: (_weir_v1_HeldTopics | null);
  'fullTables'?: (_weir_v1_FullTables | null);
  'missingAddOns'?: (_weir_v1_MissingAddOns | null);
  '_version'?: "version";
  '_maxFeatureLevel'?: "maxFeatureLevel";
  '_join'?: "join";
  '_usage'?: "usage";
  '_reachedConnectionLimit'?: "reachedConnectionLimit";
  '_strayReplicas'?: "strayReplicas";
  '_bucket'?: "bucket";
  '_held'?: "held";
  '_fullTables'?: "fullTables";
  '_missingAddOns'?: "missingAddOns";
}

export interface DescribeNodeResponse__Output {
  'kind': (string);
  'id': (number);
  'state': (string);
  'ready': (boolean);
  'controllers': (_weir_v1_NodeEndpoint__Output)[];
  'brokers': (_weir_v1_NodeEndpoint__Output)[];
  'disconnectedBrokers': (number)[];
  'stalledPartitions': (number);
  'metadataStalled': (boolean);
  'unavailableCoordinators': (number);
  'version'?: (string);
  'maxFeatureLevel'?: (number);
  'join'?: (_weir_v1_JoinStatus__Output | null);
  'usage'?: (_weir_v1_BrokerUsage__Output | null);
  'strayReplicas'?: (number);
  'reachedConnectionLimit'?: (string);
  'bucket'?: (_weir_v1_BucketStatus__Output | null);
  'held'?: (_weir_v1_HeldTopics__Output | null);
  'fullTables'?: (_weir_v1_FullTables__Output | null);
  'missingAddOns'?: (_weir_v1_MissingAddOns__Output | null);
  '_version'?: "version";
  '_maxFeatureLevel'?: "maxFeatureLevel";
  '_join'?: "join";
  '_usage'?: "usage";
  '_reachedConnectionLimit'?: "reachedConnectionLimit";
  '_strayReplicas'?: "strayReplicas";
  '_bucket'?: "bucket";
  '_held'?: "held";
  '_fullTables'?: "fullTables";
  '_missingAddOns'?: "missingAddOns";
}
