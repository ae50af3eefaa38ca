// Original file: src/proto/weir/v1/records.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { PublishRequest as _weir_v1_PublishRequest, PublishRequest__Output as _weir_v1_PublishRequest__Output } from '../../weir/v1/PublishRequest.ts';
import type { PublishResponse as _weir_v1_PublishResponse, PublishResponse__Output as _weir_v1_PublishResponse__Output } from '../../weir/v1/PublishResponse.ts';
import type { SubscribeRequest as _weir_v1_SubscribeRequest, SubscribeRequest__Output as _weir_v1_SubscribeRequest__Output } from '../../weir/v1/SubscribeRequest.ts';
import type { SubscribeResponse as _weir_v1_SubscribeResponse, SubscribeResponse__Output as _weir_v1_SubscribeResponse__Output } from '../../weir/v1/SubscribeResponse.ts';

export interface RecordsClient extends grpc.Client {
  Publish(argument: _weir_v1_PublishRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PublishResponse__Output>): grpc.ClientUnaryCall;
  Publish(argument: _weir_v1_PublishRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PublishResponse__Output>): grpc.ClientUnaryCall;
  Publish(argument: _weir_v1_PublishRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PublishResponse__Output>): grpc.ClientUnaryCall;
  Publish(argument: _weir_v1_PublishRequest, callback: grpc.requestCallback<_weir_v1_PublishResponse__Output>): grpc.ClientUnaryCall;
  publish(argument: _weir_v1_PublishRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PublishResponse__Output>): grpc.ClientUnaryCall;
  publish(argument: _weir_v1_PublishRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PublishResponse__Output>): grpc.ClientUnaryCall;
  publish(argument: _weir_v1_PublishRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PublishResponse__Output>): grpc.ClientUnaryCall;
  publish(argument: _weir_v1_PublishRequest, callback: grpc.requestCallback<_weir_v1_PublishResponse__Output>): grpc.ClientUnaryCall;
  
  Subscribe(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_SubscribeRequest, _weir_v1_SubscribeResponse__Output>;
  Subscribe(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_SubscribeRequest, _weir_v1_SubscribeResponse__Output>;
  subscribe(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_SubscribeRequest, _weir_v1_SubscribeResponse__Output>;
  subscribe(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_SubscribeRequest, _weir_v1_SubscribeResponse__Output>;
  
}

export interface RecordsHandlers extends grpc.UntypedServiceImplementation {
  Publish: grpc.handleUnaryCall<_weir_v1_PublishRequest__Output, _weir_v1_PublishResponse>;
  
  Subscribe: grpc.handleBidiStreamingCall<_weir_v1_SubscribeRequest__Output, _weir_v1_SubscribeResponse>;
  
}

export interface RecordsDefinition extends grpc.ServiceDefinition {
  Publish: MethodDefinition<_weir_v1_PublishRequest, _weir_v1_PublishResponse, _weir_v1_PublishRequest__Output, _weir_v1_PublishResponse__Output>
  Subscribe: MethodDefinition<_weir_v1_SubscribeRequest, _weir_v1_SubscribeResponse, _weir_v1_SubscribeRequest__Output, _weir_v1_SubscribeResponse__Output>
}
