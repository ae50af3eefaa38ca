// Original file: src/proto/weir/v1/node.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { DescribeNodeRequest as _weir_v1_DescribeNodeRequest, DescribeNodeRequest__Output as _weir_v1_DescribeNodeRequest__Output } from '../../weir/v1/DescribeNodeRequest.ts';
import type { DescribeNodeResponse as _weir_v1_DescribeNodeResponse, DescribeNodeResponse__Output as _weir_v1_DescribeNodeResponse__Output } from '../../weir/v1/DescribeNodeResponse.ts';

export interface NodeClient extends grpc.Client {
  DescribeNode(argument: _weir_v1_DescribeNodeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeNodeResponse__Output>): grpc.ClientUnaryCall;
  DescribeNode(argument: _weir_v1_DescribeNodeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeNodeResponse__Output>): grpc.ClientUnaryCall;
  DescribeNode(argument: _weir_v1_DescribeNodeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeNodeResponse__Output>): grpc.ClientUnaryCall;
  DescribeNode(argument: _weir_v1_DescribeNodeRequest, callback: grpc.requestCallback<_weir_v1_DescribeNodeResponse__Output>): grpc.ClientUnaryCall;
  describeNode(argument: _weir_v1_DescribeNodeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeNodeResponse__Output>): grpc.ClientUnaryCall;
  describeNode(argument: _weir_v1_DescribeNodeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeNodeResponse__Output>): grpc.ClientUnaryCall;
  describeNode(argument: _weir_v1_DescribeNodeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeNodeResponse__Output>): grpc.ClientUnaryCall;
  describeNode(argument: _weir_v1_DescribeNodeRequest, callback: grpc.requestCallback<_weir_v1_DescribeNodeResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface NodeHandlers extends grpc.UntypedServiceImplementation {
  DescribeNode: grpc.handleUnaryCall<_weir_v1_DescribeNodeRequest__Output, _weir_v1_DescribeNodeResponse>;
  
}

export interface NodeDefinition extends grpc.ServiceDefinition {
  DescribeNode: MethodDefinition<_weir_v1_DescribeNodeRequest, _weir_v1_DescribeNodeResponse, _weir_v1_DescribeNodeRequest__Output, _weir_v1_DescribeNodeResponse__Output>
}
