import type * as grpc from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

import type { BrokerUsage as _weir_v1_BrokerUsage, BrokerUsage__Output as _weir_v1_BrokerUsage__Output } from './weir/v1/BrokerUsage.ts';
import type { BucketStatus as _weir_v1_BucketStatus, BucketStatus__Output as _weir_v1_BucketStatus__Output } from './weir/v1/BucketStatus.ts';
import type { DescribeNodeRequest as _weir_v1_DescribeNodeRequest, DescribeNodeRequest__Output as _weir_v1_DescribeNodeRequest__Output } from './weir/v1/DescribeNodeRequest.ts';
import type { DescribeNodeResponse as _weir_v1_DescribeNodeResponse, DescribeNodeResponse__Output as _weir_v1_DescribeNodeResponse__Output } from './weir/v1/DescribeNodeResponse.ts';
import type { JoinStatus as _weir_v1_JoinStatus, JoinStatus__Output as _weir_v1_JoinStatus__Output } from './weir/v1/JoinStatus.ts';
import type { NodeClient as _weir_v1_NodeClient, NodeDefinition as _weir_v1_NodeDefinition } from './weir/v1/Node.ts';
import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from './weir/v1/NodeEndpoint.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      BrokerUsage: MessageTypeDefinition<_weir_v1_BrokerUsage, _weir_v1_BrokerUsage__Output>
      BucketStatus: MessageTypeDefinition<_weir_v1_BucketStatus, _weir_v1_BucketStatus__Output>
      DescribeNodeRequest: MessageTypeDefinition<_weir_v1_DescribeNodeRequest, _weir_v1_DescribeNodeRequest__Output>
      DescribeNodeResponse: MessageTypeDefinition<_weir_v1_DescribeNodeResponse, _weir_v1_DescribeNodeResponse__Output>
      JoinStatus: MessageTypeDefinition<_weir_v1_JoinStatus, _weir_v1_JoinStatus__Output>
      Node: SubtypeConstructor<typeof grpc.Client, _weir_v1_NodeClient> & { service: _weir_v1_NodeDefinition }
      NodeEndpoint: MessageTypeDefinition<_weir_v1_NodeEndpoint, _weir_v1_NodeEndpoint__Output>
    }
  }
}

