// Original file: src/proto/weir/v1/groups.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { CommitOffsetsRequest as _weir_v1_CommitOffsetsRequest, CommitOffsetsRequest__Output as _weir_v1_CommitOffsetsRequest__Output } from '../../weir/v1/CommitOffsetsRequest.ts';
import type { CommitOffsetsResponse as _weir_v1_CommitOffsetsResponse, CommitOffsetsResponse__Output as _weir_v1_CommitOffsetsResponse__Output } from '../../weir/v1/CommitOffsetsResponse.ts';
import type { DeleteGroupsRequest as _weir_v1_DeleteGroupsRequest, DeleteGroupsRequest__Output as _weir_v1_DeleteGroupsRequest__Output } from '../../weir/v1/DeleteGroupsRequest.ts';
import type { DeleteGroupsResponse as _weir_v1_DeleteGroupsResponse, DeleteGroupsResponse__Output as _weir_v1_DeleteGroupsResponse__Output } from '../../weir/v1/DeleteGroupsResponse.ts';
import type { DescribeGroupsRequest as _weir_v1_DescribeGroupsRequest, DescribeGroupsRequest__Output as _weir_v1_DescribeGroupsRequest__Output } from '../../weir/v1/DescribeGroupsRequest.ts';
import type { DescribeGroupsResponse as _weir_v1_DescribeGroupsResponse, DescribeGroupsResponse__Output as _weir_v1_DescribeGroupsResponse__Output } from '../../weir/v1/DescribeGroupsResponse.ts';
import type { FetchOffsetsRequest as _weir_v1_FetchOffsetsRequest, FetchOffsetsRequest__Output as _weir_v1_FetchOffsetsRequest__Output } from '../../weir/v1/FetchOffsetsRequest.ts';
import type { FetchOffsetsResponse as _weir_v1_FetchOffsetsResponse, FetchOffsetsResponse__Output as _weir_v1_FetchOffsetsResponse__Output } from '../../weir/v1/FetchOffsetsResponse.ts';
import type { JoinRequest as _weir_v1_JoinRequest, JoinRequest__Output as _weir_v1_JoinRequest__Output } from '../../weir/v1/JoinRequest.ts';
import type { JoinResponse as _weir_v1_JoinResponse, JoinResponse__Output as _weir_v1_JoinResponse__Output } from '../../weir/v1/JoinResponse.ts';
import type { ListGroupsRequest as _weir_v1_ListGroupsRequest, ListGroupsRequest__Output as _weir_v1_ListGroupsRequest__Output } from '../../weir/v1/ListGroupsRequest.ts';
import type { ListGroupsResponse as _weir_v1_ListGroupsResponse, ListGroupsResponse__Output as _weir_v1_ListGroupsResponse__Output } from '../../weir/v1/ListGroupsResponse.ts';
import type { ResetOffsetsRequest as _weir_v1_ResetOffsetsRequest, ResetOffsetsRequest__Output as _weir_v1_ResetOffsetsRequest__Output } from '../../weir/v1/ResetOffsetsRequest.ts';
import type { ResetOffsetsResponse as _weir_v1_ResetOffsetsResponse, ResetOffsetsResponse__Output as _weir_v1_ResetOffsetsResponse__Output } from '../../weir/v1/ResetOffsetsResponse.ts';

export interface GroupsClient extends grpc.Client {
  CommitOffsets(argument: _weir_v1_CommitOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitOffsetsResponse__Output>): grpc.ClientUnaryCall;
  CommitOffsets(argument: _weir_v1_CommitOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CommitOffsetsResponse__Output>): grpc.ClientUnaryCall;
  CommitOffsets(argument: _weir_v1_CommitOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitOffsetsResponse__Output>): grpc.ClientUnaryCall;
  CommitOffsets(argument: _weir_v1_CommitOffsetsRequest, callback: grpc.requestCallback<_weir_v1_CommitOffsetsResponse__Output>): grpc.ClientUnaryCall;
  commitOffsets(argument: _weir_v1_CommitOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitOffsetsResponse__Output>): grpc.ClientUnaryCall;
  commitOffsets(argument: _weir_v1_CommitOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CommitOffsetsResponse__Output>): grpc.ClientUnaryCall;
  commitOffsets(argument: _weir_v1_CommitOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitOffsetsResponse__Output>): grpc.ClientUnaryCall;
  commitOffsets(argument: _weir_v1_CommitOffsetsRequest, callback: grpc.requestCallback<_weir_v1_CommitOffsetsResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteGroups(argument: _weir_v1_DeleteGroupsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteGroupsResponse__Output>): grpc.ClientUnaryCall;
  DeleteGroups(argument: _weir_v1_DeleteGroupsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteGroupsResponse__Output>): grpc.ClientUnaryCall;
  DeleteGroups(argument: _weir_v1_DeleteGroupsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteGroupsResponse__Output>): grpc.ClientUnaryCall;
  DeleteGroups(argument: _weir_v1_DeleteGroupsRequest, callback: grpc.requestCallback<_weir_v1_DeleteGroupsResponse__Output>): grpc.ClientUnaryCall;
  deleteGroups(argument: _weir_v1_DeleteGroupsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteGroupsResponse__Output>): grpc.ClientUnaryCall;
  deleteGroups(argument: _weir_v1_DeleteGroupsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteGroupsResponse__Output>): grpc.ClientUnaryCall;
  deleteGroups(argument: _weir_v1_DeleteGroupsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteGroupsResponse__Output>): grpc.ClientUnaryCall;
  deleteGroups(argument: _weir_v1_DeleteGroupsRequest, callback: grpc.requestCallback<_weir_v1_DeleteGroupsResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeGroups(argument: _weir_v1_DescribeGroupsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeGroupsResponse__Output>): grpc.ClientUnaryCall;
  DescribeGroups(argument: _weir_v1_DescribeGroupsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeGroupsResponse__Output>): grpc.ClientUnaryCall;
  DescribeGroups(argument: _weir_v1_DescribeGroupsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeGroupsResponse__Output>): grpc.ClientUnaryCall;
  DescribeGroups(argument: _weir_v1_DescribeGroupsRequest, callback: grpc.requestCallback<_weir_v1_DescribeGroupsResponse__Output>): grpc.ClientUnaryCall;
  describeGroups(argument: _weir_v1_DescribeGroupsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeGroupsResponse__Output>): grpc.ClientUnaryCall;
  describeGroups(argument: _weir_v1_DescribeGroupsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeGroupsResponse__Output>): grpc.ClientUnaryCall;
  describeGroups(argument: _weir_v1_DescribeGroupsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeGroupsResponse__Output>): grpc.ClientUnaryCall;
  describeGroups(argument: _weir_v1_DescribeGroupsRequest, callback: grpc.requestCallback<_weir_v1_DescribeGroupsResponse__Output>): grpc.ClientUnaryCall;
  
  FetchOffsets(argument: _weir_v1_FetchOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FetchOffsetsResponse__Output>): grpc.ClientUnaryCall;
  FetchOffsets(argument: _weir_v1_FetchOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_FetchOffsetsResponse__Output>): grpc.ClientUnaryCall;
  FetchOffsets(argument: _weir_v1_FetchOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FetchOffsetsResponse__Output>): grpc.ClientUnaryCall;
  FetchOffsets(argument: _weir_v1_FetchOffsetsRequest, callback: grpc.requestCallback<_weir_v1_FetchOffsetsResponse__Output>): grpc.ClientUnaryCall;
  fetchOffsets(argument: _weir_v1_FetchOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FetchOffsetsResponse__Output>): grpc.ClientUnaryCall;
  fetchOffsets(argument: _weir_v1_FetchOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_FetchOffsetsResponse__Output>): grpc.ClientUnaryCall;
  fetchOffsets(argument: _weir_v1_FetchOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FetchOffsetsResponse__Output>): grpc.ClientUnaryCall;
  fetchOffsets(argument: _weir_v1_FetchOffsetsRequest, callback: grpc.requestCallback<_weir_v1_FetchOffsetsResponse__Output>): grpc.ClientUnaryCall;
  
  Join(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_JoinRequest, _weir_v1_JoinResponse__Output>;
  Join(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_JoinRequest, _weir_v1_JoinResponse__Output>;
  join(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_JoinRequest, _weir_v1_JoinResponse__Output>;
  join(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_JoinRequest, _weir_v1_JoinResponse__Output>;
  
  ListGroups(argument: _weir_v1_ListGroupsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListGroupsResponse__Output>): grpc.ClientUnaryCall;
  ListGroups(argument: _weir_v1_ListGroupsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListGroupsResponse__Output>): grpc.ClientUnaryCall;
  ListGroups(argument: _weir_v1_ListGroupsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListGroupsResponse__Output>): grpc.ClientUnaryCall;
  ListGroups(argument: _weir_v1_ListGroupsRequest, callback: grpc.requestCallback<_weir_v1_ListGroupsResponse__Output>): grpc.ClientUnaryCall;
  listGroups(argument: _weir_v1_ListGroupsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListGroupsResponse__Output>): grpc.ClientUnaryCall;
  listGroups(argument: _weir_v1_ListGroupsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListGroupsResponse__Output>): grpc.ClientUnaryCall;
  listGroups(argument: _weir_v1_ListGroupsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListGroupsResponse__Output>): grpc.ClientUnaryCall;
  listGroups(argument: _weir_v1_ListGroupsRequest, callback: grpc.requestCallback<_weir_v1_ListGroupsResponse__Output>): grpc.ClientUnaryCall;
  
  ResetOffsets(argument: _weir_v1_ResetOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ResetOffsets(argument: _weir_v1_ResetOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ResetOffsets(argument: _weir_v1_ResetOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ResetOffsets(argument: _weir_v1_ResetOffsetsRequest, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  resetOffsets(argument: _weir_v1_ResetOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  resetOffsets(argument: _weir_v1_ResetOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  resetOffsets(argument: _weir_v1_ResetOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  resetOffsets(argument: _weir_v1_ResetOffsetsRequest, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface GroupsHandlers extends grpc.UntypedServiceImplementation {
  CommitOffsets: grpc.handleUnaryCall<_weir_v1_CommitOffsetsRequest__Output, _weir_v1_CommitOffsetsResponse>;
  
  DeleteGroups: grpc.handleUnaryCall<_weir_v1_DeleteGroupsRequest__Output, _weir_v1_DeleteGroupsResponse>;
  
  DescribeGroups: grpc.handleUnaryCall<_weir_v1_DescribeGroupsRequest__Output, _weir_v1_DescribeGroupsResponse>;
  
  FetchOffsets: grpc.handleUnaryCall<_weir_v1_FetchOffsetsRequest__Output, _weir_v1_FetchOffsetsResponse>;
  
  Join: grpc.handleBidiStreamingCall<_weir_v1_JoinRequest__Output, _weir_v1_JoinResponse>;
  
  ListGroups: grpc.handleUnaryCall<_weir_v1_ListGroupsRequest__Output, _weir_v1_ListGroupsResponse>;
  
  ResetOffsets: grpc.handleUnaryCall<_weir_v1_ResetOffsetsRequest__Output, _weir_v1_ResetOffsetsResponse>;
  
}

export interface GroupsDefinition extends grpc.ServiceDefinition {
  CommitOffsets: MethodDefinition<_weir_v1_CommitOffsetsRequest, _weir_v1_CommitOffsetsResponse, _weir_v1_CommitOffsetsRequest__Output, _weir_v1_CommitOffsetsResponse__Output>
  DeleteGroups: MethodDefinition<_weir_v1_DeleteGroupsRequest, _weir_v1_DeleteGroupsResponse, _weir_v1_DeleteGroupsRequest__Output, _weir_v1_DeleteGroupsResponse__Output>
  DescribeGroups: MethodDefinition<_weir_v1_DescribeGroupsRequest, _weir_v1_DescribeGroupsResponse, _weir_v1_DescribeGroupsRequest__Output, _weir_v1_DescribeGroupsResponse__Output>
  FetchOffsets: MethodDefinition<_weir_v1_FetchOffsetsRequest, _weir_v1_FetchOffsetsResponse, _weir_v1_FetchOffsetsRequest__Output, _weir_v1_FetchOffsetsResponse__Output>
  Join: MethodDefinition<_weir_v1_JoinRequest, _weir_v1_JoinResponse, _weir_v1_JoinRequest__Output, _weir_v1_JoinResponse__Output>
  ListGroups: MethodDefinition<_weir_v1_ListGroupsRequest, _weir_v1_ListGroupsResponse, _weir_v1_ListGroupsRequest__Output, _weir_v1_ListGroupsResponse__Output>
  ResetOffsets: MethodDefinition<_weir_v1_ResetOffsetsRequest, _weir_v1_ResetOffsetsResponse, _weir_v1_ResetOffsetsRequest__Output, _weir_v1_ResetOffsetsResponse__Output>
}
