// Original file: proto/queues.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { WorkRequest as _weir_v1_WorkRequest, WorkRequest__Output as _weir_v1_WorkRequest__Output } from '../../weir/v1/WorkRequest.ts';
import type { WorkResponse as _weir_v1_WorkResponse, WorkResponse__Output as _weir_v1_WorkResponse__Output } from '../../weir/v1/WorkResponse.ts';

export interface QueuesClient extends grpc.Client {
  Work(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WorkRequest, _weir_v1_WorkResponse__Output>;
  Work(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WorkRequest, _weir_v1_WorkResponse__Output>;
  work(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WorkRequest, _weir_v1_WorkResponse__Output>;
  work(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WorkRequest, _weir_v1_WorkResponse__Output>;
  
}

export interface QueuesHandlers extends grpc.UntypedServiceImplementation {
  Work: grpc.handleBidiStreamingCall<_weir_v1_WorkRequest__Output, _weir_v1_WorkResponse>;
  
}

export interface QueuesDefinition extends grpc.ServiceDefinition {
  Work: MethodDefinition<_weir_v1_WorkRequest, _weir_v1_WorkResponse, _weir_v1_WorkRequest__Output, _weir_v1_WorkResponse__Output>
}
