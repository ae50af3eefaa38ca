// Original file: src/proto/weir/v1/backups.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { DescribeBackupRequest as _weir_v1_DescribeBackupRequest, DescribeBackupRequest__Output as _weir_v1_DescribeBackupRequest__Output } from '../../weir/v1/DescribeBackupRequest.ts';
import type { DescribeBackupResponse as _weir_v1_DescribeBackupResponse, DescribeBackupResponse__Output as _weir_v1_DescribeBackupResponse__Output } from '../../weir/v1/DescribeBackupResponse.ts';
import type { DescribeRestoreRequest as _weir_v1_DescribeRestoreRequest, DescribeRestoreRequest__Output as _weir_v1_DescribeRestoreRequest__Output } from '../../weir/v1/DescribeRestoreRequest.ts';
import type { DescribeRestoreResponse as _weir_v1_DescribeRestoreResponse, DescribeRestoreResponse__Output as _weir_v1_DescribeRestoreResponse__Output } from '../../weir/v1/DescribeRestoreResponse.ts';
import type { ProbeBucketRequest as _weir_v1_ProbeBucketRequest, ProbeBucketRequest__Output as _weir_v1_ProbeBucketRequest__Output } from '../../weir/v1/ProbeBucketRequest.ts';
import type { ProbeBucketResponse as _weir_v1_ProbeBucketResponse, ProbeBucketResponse__Output as _weir_v1_ProbeBucketResponse__Output } from '../../weir/v1/ProbeBucketResponse.ts';
import type { RestoreClusterRequest as _weir_v1_RestoreClusterRequest, RestoreClusterRequest__Output as _weir_v1_RestoreClusterRequest__Output } from '../../weir/v1/RestoreClusterRequest.ts';
import type { RestoreClusterResponse as _weir_v1_RestoreClusterResponse, RestoreClusterResponse__Output as _weir_v1_RestoreClusterResponse__Output } from '../../weir/v1/RestoreClusterResponse.ts';
import type { RestoreTopicRequest as _weir_v1_RestoreTopicRequest, RestoreTopicRequest__Output as _weir_v1_RestoreTopicRequest__Output } from '../../weir/v1/RestoreTopicRequest.ts';
import type { VerifyBackupRequest as _weir_v1_VerifyBackupRequest, VerifyBackupRequest__Output as _weir_v1_VerifyBackupRequest__Output } from '../../weir/v1/VerifyBackupRequest.ts';
import type { VerifyBackupResponse as _weir_v1_VerifyBackupResponse, VerifyBackupResponse__Output as _weir_v1_VerifyBackupResponse__Output } from '../../weir/v1/VerifyBackupResponse.ts';

export interface BackupsClient extends grpc.Client {
  DescribeBackup(argument: _weir_v1_DescribeBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeBackupResponse__Output>): grpc.ClientUnaryCall;
  DescribeBackup(argument: _weir_v1_DescribeBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeBackupResponse__Output>): grpc.ClientUnaryCall;
  DescribeBackup(argument: _weir_v1_DescribeBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeBackupResponse__Output>): grpc.ClientUnaryCall;
  DescribeBackup(argument: _weir_v1_DescribeBackupRequest, callback: grpc.requestCallback<_weir_v1_DescribeBackupResponse__Output>): grpc.ClientUnaryCall;
  describeBackup(argument: _weir_v1_DescribeBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeBackupResponse__Output>): grpc.ClientUnaryCall;
  describeBackup(argument: _weir_v1_DescribeBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeBackupResponse__Output>): grpc.ClientUnaryCall;
  describeBackup(argument: _weir_v1_DescribeBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeBackupResponse__Output>): grpc.ClientUnaryCall;
  describeBackup(argument: _weir_v1_DescribeBackupRequest, callback: grpc.requestCallback<_weir_v1_DescribeBackupResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeRestore(argument: _weir_v1_DescribeRestoreRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeRestoreResponse__Output>): grpc.ClientUnaryCall;
  DescribeRestore(argument: _weir_v1_DescribeRestoreRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeRestoreResponse__Output>): grpc.ClientUnaryCall;
  DescribeRestore(argument: _weir_v1_DescribeRestoreRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeRestoreResponse__Output>): grpc.ClientUnaryCall;
  DescribeRestore(argument: _weir_v1_DescribeRestoreRequest, callback: grpc.requestCallback<_weir_v1_DescribeRestoreResponse__Output>): grpc.ClientUnaryCall;
  describeRestore(argument: _weir_v1_DescribeRestoreRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeRestoreResponse__Output>): grpc.ClientUnaryCall;
  describeRestore(argument: _weir_v1_DescribeRestoreRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeRestoreResponse__Output>): grpc.ClientUnaryCall;
  describeRestore(argument: _weir_v1_DescribeRestoreRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeRestoreResponse__Output>): grpc.ClientUnaryCall;
  describeRestore(argument: _weir_v1_DescribeRestoreRequest, callback: grpc.requestCallback<_weir_v1_DescribeRestoreResponse__Output>): grpc.ClientUnaryCall;
  
  ProbeBucket(argument: _weir_v1_ProbeBucketRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ProbeBucketResponse__Output>): grpc.ClientUnaryCall;
  ProbeBucket(argument: _weir_v1_ProbeBucketRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ProbeBucketResponse__Output>): grpc.ClientUnaryCall;
  ProbeBucket(argument: _weir_v1_ProbeBucketRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ProbeBucketResponse__Output>): grpc.ClientUnaryCall;
  ProbeBucket(argument: _weir_v1_ProbeBucketRequest, callback: grpc.requestCallback<_weir_v1_ProbeBucketResponse__Output>): grpc.ClientUnaryCall;
  probeBucket(argument: _weir_v1_ProbeBucketRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ProbeBucketResponse__Output>): grpc.ClientUnaryCall;
  probeBucket(argument: _weir_v1_ProbeBucketRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ProbeBucketResponse__Output>): grpc.ClientUnaryCall;
  probeBucket(argument: _weir_v1_ProbeBucketRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ProbeBucketResponse__Output>): grpc.ClientUnaryCall;
  probeBucket(argument: _weir_v1_ProbeBucketRequest, callback: grpc.requestCallback<_weir_v1_ProbeBucketResponse__Output>): grpc.ClientUnaryCall;
  
  RestoreCluster(argument: _weir_v1_RestoreClusterRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  RestoreCluster(argument: _weir_v1_RestoreClusterRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  RestoreCluster(argument: _weir_v1_RestoreClusterRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  RestoreCluster(argument: _weir_v1_RestoreClusterRequest, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  restoreCluster(argument: _weir_v1_RestoreClusterRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  restoreCluster(argument: _weir_v1_RestoreClusterRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  restoreCluster(argument: _weir_v1_RestoreClusterRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  restoreCluster(argument: _weir_v1_RestoreClusterRequest, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  
  RestoreTopic(argument: _weir_v1_RestoreTopicRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  RestoreTopic(argument: _weir_v1_RestoreTopicRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  RestoreTopic(argument: _weir_v1_RestoreTopicRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  RestoreTopic(argument: _weir_v1_RestoreTopicRequest, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  restoreTopic(argument: _weir_v1_RestoreTopicRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  restoreTopic(argument: _weir_v1_RestoreTopicRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  restoreTopic(argument: _weir_v1_RestoreTopicRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  restoreTopic(argument: _weir_v1_RestoreTopicRequest, callback: grpc.requestCallback<_weir_v1_RestoreClusterResponse__Output>): grpc.ClientUnaryCall;
  
  VerifyBackup(argument: _weir_v1_VerifyBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_VerifyBackupResponse__Output>): grpc.ClientUnaryCall;
  VerifyBackup(argument: _weir_v1_VerifyBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_VerifyBackupResponse__Output>): grpc.ClientUnaryCall;
  VerifyBackup(argument: _weir_v1_VerifyBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_VerifyBackupResponse__Output>): grpc.ClientUnaryCall;
  VerifyBackup(argument: _weir_v1_VerifyBackupRequest, callback: grpc.requestCallback<_weir_v1_VerifyBackupResponse__Output>): grpc.ClientUnaryCall;
  verifyBackup(argument: _weir_v1_VerifyBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_VerifyBackupResponse__Output>): grpc.ClientUnaryCall;
  verifyBackup(argument: _weir_v1_VerifyBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_VerifyBackupResponse__Output>): grpc.ClientUnaryCall;
  verifyBackup(argument: _weir_v1_VerifyBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_VerifyBackupResponse__Output>): grpc.ClientUnaryCall;
  verifyBackup(argument: _weir_v1_VerifyBackupRequest, callback: grpc.requestCallback<_weir_v1_VerifyBackupResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface BackupsHandlers extends grpc.UntypedServiceImplementation {
  DescribeBackup: grpc.handleUnaryCall<_weir_v1_DescribeBackupRequest__Output, _weir_v1_DescribeBackupResponse>;
  
  DescribeRestore: grpc.handleUnaryCall<_weir_v1_DescribeRestoreRequest__Output, _weir_v1_DescribeRestoreResponse>;
  
  ProbeBucket: grpc.handleUnaryCall<_weir_v1_ProbeBucketRequest__Output, _weir_v1_ProbeBucketResponse>;
  
  RestoreCluster: grpc.handleUnaryCall<_weir_v1_RestoreClusterRequest__Output, _weir_v1_RestoreClusterResponse>;
  
  RestoreTopic: grpc.handleUnaryCall<_weir_v1_RestoreTopicRequest__Output, _weir_v1_RestoreClusterResponse>;
  
  VerifyBackup: grpc.handleUnaryCall<_weir_v1_VerifyBackupRequest__Output, _weir_v1_VerifyBackupResponse>;
  
}

export interface BackupsDefinition extends grpc.ServiceDefinition {
  DescribeBackup: MethodDefinition<_weir_v1_DescribeBackupRequest, _weir_v1_DescribeBackupResponse, _weir_v1_DescribeBackupRequest__Output, _weir_v1_DescribeBackupResponse__Output>
  DescribeRestore: MethodDefinition<_weir_v1_DescribeRestoreRequest, _weir_v1_DescribeRestoreResponse, _weir_v1_DescribeRestoreRequest__Output, _weir_v1_DescribeRestoreResponse__Output>
  ProbeBucket: MethodDefinition<_weir_v1_ProbeBucketRequest, _weir_v1_ProbeBucketResponse, _weir_v1_ProbeBucketRequest__Output, _weir_v1_ProbeBucketResponse__Output>
  RestoreCluster: MethodDefinition<_weir_v1_RestoreClusterRequest, _weir_v1_RestoreClusterResponse, _weir_v1_RestoreClusterRequest__Output, _weir_v1_RestoreClusterResponse__Output>
  RestoreTopic: MethodDefinition<_weir_v1_RestoreTopicRequest, _weir_v1_RestoreClusterResponse, _weir_v1_RestoreTopicRequest__Output, _weir_v1_RestoreClusterResponse__Output>
  VerifyBackup: MethodDefinition<_weir_v1_VerifyBackupRequest, _weir_v1_VerifyBackupResponse, _weir_v1_VerifyBackupRequest__Output, _weir_v1_VerifyBackupResponse__Output>
}
