// Original file: proto/node.proto

import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from '../../weir/v1/NodeEndpoint.ts';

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
}
