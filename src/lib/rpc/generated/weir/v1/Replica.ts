// Original file: src/proto/weir/v1/internal/replica.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AllowCompactionRequest as _weir_v1_AllowCompactionRequest, AllowCompactionRequest__Output as _weir_v1_AllowCompactionRequest__Output } from '../../weir/v1/AllowCompactionRequest.ts';
import type { AllowCompactionResponse as _weir_v1_AllowCompactionResponse, AllowCompactionResponse__Output as _weir_v1_AllowCompactionResponse__Output } from '../../weir/v1/AllowCompactionResponse.ts';
import type { AlterJobResponse as _weir_v1_AlterJobResponse, AlterJobResponse__Output as _weir_v1_AlterJobResponse__Output } from '../../weir/v1/AlterJobResponse.ts';
import type { AlterShareJobRequest as _weir_v1_AlterShareJobRequest, AlterShareJobRequest__Output as _weir_v1_AlterShareJobRequest__Output } from '../../weir/v1/AlterShareJobRequest.ts';
import type { AnnounceJobsRequest as _weir_v1_AnnounceJobsRequest, AnnounceJobsRequest__Output as _weir_v1_AnnounceJobsRequest__Output } from '../../weir/v1/AnnounceJobsRequest.ts';
import type { AnnounceJobsResponse as _weir_v1_AnnounceJobsResponse, AnnounceJobsResponse__Output as _weir_v1_AnnounceJobsResponse__Output } from '../../weir/v1/AnnounceJobsResponse.ts';
import type { AppendPublishedRequest as _weir_v1_AppendPublishedRequest, AppendPublishedRequest__Output as _weir_v1_AppendPublishedRequest__Output } from '../../weir/v1/AppendPublishedRequest.ts';
import type { AppendPublishedResponse as _weir_v1_AppendPublishedResponse, AppendPublishedResponse__Output as _weir_v1_AppendPublishedResponse__Output } from '../../weir/v1/AppendPublishedResponse.ts';
import type { CopyGroupsRequest as _weir_v1_CopyGroupsRequest, CopyGroupsRequest__Output as _weir_v1_CopyGroupsRequest__Output } from '../../weir/v1/CopyGroupsRequest.ts';
import type { CopyGroupsResponse as _weir_v1_CopyGroupsResponse, CopyGroupsResponse__Output as _weir_v1_CopyGroupsResponse__Output } from '../../weir/v1/CopyGroupsResponse.ts';
import type { CopyShareStatesRequest as _weir_v1_CopyShareStatesRequest, CopyShareStatesRequest__Output as _weir_v1_CopyShareStatesRequest__Output } from '../../weir/v1/CopyShareStatesRequest.ts';
import type { CutBackupRequest as _weir_v1_CutBackupRequest, CutBackupRequest__Output as _weir_v1_CutBackupRequest__Output } from '../../weir/v1/CutBackupRequest.ts';
import type { CutBackupResponse as _weir_v1_CutBackupResponse, CutBackupResponse__Output as _weir_v1_CutBackupResponse__Output } from '../../weir/v1/CutBackupResponse.ts';
import type { InspectBackupRequest as _weir_v1_InspectBackupRequest, InspectBackupRequest__Output as _weir_v1_InspectBackupRequest__Output } from '../../weir/v1/InspectBackupRequest.ts';
import type { InspectBackupResponse as _weir_v1_InspectBackupResponse, InspectBackupResponse__Output as _weir_v1_InspectBackupResponse__Output } from '../../weir/v1/InspectBackupResponse.ts';
import type { InspectCopiesRequest as _weir_v1_InspectCopiesRequest, InspectCopiesRequest__Output as _weir_v1_InspectCopiesRequest__Output } from '../../weir/v1/InspectCopiesRequest.ts';
import type { InspectCopiesResponse as _weir_v1_InspectCopiesResponse, InspectCopiesResponse__Output as _weir_v1_InspectCopiesResponse__Output } from '../../weir/v1/InspectCopiesResponse.ts';
import type { InspectRestoreRequest as _weir_v1_InspectRestoreRequest, InspectRestoreRequest__Output as _weir_v1_InspectRestoreRequest__Output } from '../../weir/v1/InspectRestoreRequest.ts';
import type { InspectRestoreResponse as _weir_v1_InspectRestoreResponse, InspectRestoreResponse__Output as _weir_v1_InspectRestoreResponse__Output } from '../../weir/v1/InspectRestoreResponse.ts';
import type { InspectSharesRequest as _weir_v1_InspectSharesRequest, InspectSharesRequest__Output as _weir_v1_InspectSharesRequest__Output } from '../../weir/v1/InspectSharesRequest.ts';
import type { InspectSharesResponse as _weir_v1_InspectSharesResponse, InspectSharesResponse__Output as _weir_v1_InspectSharesResponse__Output } from '../../weir/v1/InspectSharesResponse.ts';
import type { JoinTransactionRequest as _weir_v1_JoinTransactionRequest, JoinTransactionRequest__Output as _weir_v1_JoinTransactionRequest__Output } from '../../weir/v1/JoinTransactionRequest.ts';
import type { JoinTransactionResponse as _weir_v1_JoinTransactionResponse, JoinTransactionResponse__Output as _weir_v1_JoinTransactionResponse__Output } from '../../weir/v1/JoinTransactionResponse.ts';
import type { KnownEpochRequest as _weir_v1_KnownEpochRequest, KnownEpochRequest__Output as _weir_v1_KnownEpochRequest__Output } from '../../weir/v1/KnownEpochRequest.ts';
import type { KnownEpochResponse as _weir_v1_KnownEpochResponse, KnownEpochResponse__Output as _weir_v1_KnownEpochResponse__Output } from '../../weir/v1/KnownEpochResponse.ts';
import type { ListDelayingQueuesRequest as _weir_v1_ListDelayingQueuesRequest, ListDelayingQueuesRequest__Output as _weir_v1_ListDelayingQueuesRequest__Output } from '../../weir/v1/ListDelayingQueuesRequest.ts';
import type { ListDelayingQueuesResponse as _weir_v1_ListDelayingQueuesResponse, ListDelayingQueuesResponse__Output as _weir_v1_ListDelayingQueuesResponse__Output } from '../../weir/v1/ListDelayingQueuesResponse.ts';
import type { ListMirroredOffsetsRequest as _weir_v1_ListMirroredOffsetsRequest, ListMirroredOffsetsRequest__Output as _weir_v1_ListMirroredOffsetsRequest__Output } from '../../weir/v1/ListMirroredOffsetsRequest.ts';
import type { ListMirroredOffsetsResponse as _weir_v1_ListMirroredOffsetsResponse, ListMirroredOffsetsResponse__Output as _weir_v1_ListMirroredOffsetsResponse__Output } from '../../weir/v1/ListMirroredOffsetsResponse.ts';
import type { ListShareJobsRequest as _weir_v1_ListShareJobsRequest, ListShareJobsRequest__Output as _weir_v1_ListShareJobsRequest__Output } from '../../weir/v1/ListShareJobsRequest.ts';
import type { ListShareJobsResponse as _weir_v1_ListShareJobsResponse, ListShareJobsResponse__Output as _weir_v1_ListShareJobsResponse__Output } from '../../weir/v1/ListShareJobsResponse.ts';
import type { PingRequest as _weir_v1_PingRequest, PingRequest__Output as _weir_v1_PingRequest__Output } from '../../weir/v1/PingRequest.ts';
import type { PingResponse as _weir_v1_PingResponse, PingResponse__Output as _weir_v1_PingResponse__Output } from '../../weir/v1/PingResponse.ts';
import type { QuorumHint as _weir_v1_QuorumHint, QuorumHint__Output as _weir_v1_QuorumHint__Output } from '../../weir/v1/QuorumHint.ts';
import type { ReadCopyRequest as _weir_v1_ReadCopyRequest, ReadCopyRequest__Output as _weir_v1_ReadCopyRequest__Output } from '../../weir/v1/ReadCopyRequest.ts';
import type { ReadCopyResponse as _weir_v1_ReadCopyResponse, ReadCopyResponse__Output as _weir_v1_ReadCopyResponse__Output } from '../../weir/v1/ReadCopyResponse.ts';
import type { ReadMissedMarkersRequest as _weir_v1_ReadMissedMarkersRequest, ReadMissedMarkersRequest__Output as _weir_v1_ReadMissedMarkersRequest__Output } from '../../weir/v1/ReadMissedMarkersRequest.ts';
import type { ReadMissedMarkersResponse as _weir_v1_ReadMissedMarkersResponse, ReadMissedMarkersResponse__Output as _weir_v1_ReadMissedMarkersResponse__Output } from '../../weir/v1/ReadMissedMarkersResponse.ts';
import type { ReadProducersRequest as _weir_v1_ReadProducersRequest, ReadProducersRequest__Output as _weir_v1_ReadProducersRequest__Output } from '../../weir/v1/ReadProducersRequest.ts';
import type { ReadProducersResponse as _weir_v1_ReadProducersResponse, ReadProducersResponse__Output as _weir_v1_ReadProducersResponse__Output } from '../../weir/v1/ReadProducersResponse.ts';
import type { RelayRequest as _weir_v1_RelayRequest, RelayRequest__Output as _weir_v1_RelayRequest__Output } from '../../weir/v1/RelayRequest.ts';
import type { RelayResponse as _weir_v1_RelayResponse, RelayResponse__Output as _weir_v1_RelayResponse__Output } from '../../weir/v1/RelayResponse.ts';
import type { ReplicaRequest as _weir_v1_ReplicaRequest, ReplicaRequest__Output as _weir_v1_ReplicaRequest__Output } from '../../weir/v1/ReplicaRequest.ts';
import type { ReplicaResponse as _weir_v1_ReplicaResponse, ReplicaResponse__Output as _weir_v1_ReplicaResponse__Output } from '../../weir/v1/ReplicaResponse.ts';
import type { RequestPermitsRequest as _weir_v1_RequestPermitsRequest, RequestPermitsRequest__Output as _weir_v1_RequestPermitsRequest__Output } from '../../weir/v1/RequestPermitsRequest.ts';
import type { RequestPermitsResponse as _weir_v1_RequestPermitsResponse, RequestPermitsResponse__Output as _weir_v1_RequestPermitsResponse__Output } from '../../weir/v1/RequestPermitsResponse.ts';
import type { RequeueSharesRequest as _weir_v1_RequeueSharesRequest, RequeueSharesRequest__Output as _weir_v1_RequeueSharesRequest__Output } from '../../weir/v1/RequeueSharesRequest.ts';
import type { RequeueSharesResponse as _weir_v1_RequeueSharesResponse, RequeueSharesResponse__Output as _weir_v1_RequeueSharesResponse__Output } from '../../weir/v1/RequeueSharesResponse.ts';
import type { RunBackupRoundRequest as _weir_v1_RunBackupRoundRequest, RunBackupRoundRequest__Output as _weir_v1_RunBackupRoundRequest__Output } from '../../weir/v1/RunBackupRoundRequest.ts';
import type { RunBackupRoundResponse as _weir_v1_RunBackupRoundResponse, RunBackupRoundResponse__Output as _weir_v1_RunBackupRoundResponse__Output } from '../../weir/v1/RunBackupRoundResponse.ts';
import type { SuggestVotersResponse as _weir_v1_SuggestVotersResponse, SuggestVotersResponse__Output as _weir_v1_SuggestVotersResponse__Output } from '../../weir/v1/SuggestVotersResponse.ts';
import type { SyncShareStatesRequest as _weir_v1_SyncShareStatesRequest, SyncShareStatesRequest__Output as _weir_v1_SyncShareStatesRequest__Output } from '../../weir/v1/SyncShareStatesRequest.ts';
import type { SyncShareStatesResponse as _weir_v1_SyncShareStatesResponse, SyncShareStatesResponse__Output as _weir_v1_SyncShareStatesResponse__Output } from '../../weir/v1/SyncShareStatesResponse.ts';
import type { TakePointRequest as _weir_v1_TakePointRequest, TakePointRequest__Output as _weir_v1_TakePointRequest__Output } from '../../weir/v1/TakePointRequest.ts';
import type { TakePointResponse as _weir_v1_TakePointResponse, TakePointResponse__Output as _weir_v1_TakePointResponse__Output } from '../../weir/v1/TakePointResponse.ts';
import type { UploadBackupRequest as _weir_v1_UploadBackupRequest, UploadBackupRequest__Output as _weir_v1_UploadBackupRequest__Output } from '../../weir/v1/UploadBackupRequest.ts';
import type { UploadBackupResponse as _weir_v1_UploadBackupResponse, UploadBackupResponse__Output as _weir_v1_UploadBackupResponse__Output } from '../../weir/v1/UploadBackupResponse.ts';
import type { WorkerHeartbeatRequest as _weir_v1_WorkerHeartbeatRequest, WorkerHeartbeatRequest__Output as _weir_v1_WorkerHeartbeatRequest__Output } from '../../weir/v1/WorkerHeartbeatRequest.ts';
import type { WorkerHeartbeatResponse as _weir_v1_WorkerHeartbeatResponse, WorkerHeartbeatResponse__Output as _weir_v1_WorkerHeartbeatResponse__Output } from '../../weir/v1/WorkerHeartbeatResponse.ts';
import type { WriteMarkersRequest as _weir_v1_WriteMarkersRequest, WriteMarkersRequest__Output as _weir_v1_WriteMarkersRequest__Output } from '../../weir/v1/WriteMarkersRequest.ts';
import type { WriteMarkersResponse as _weir_v1_WriteMarkersResponse, WriteMarkersResponse__Output as _weir_v1_WriteMarkersResponse__Output } from '../../weir/v1/WriteMarkersResponse.ts';

export interface ReplicaClient extends grpc.Client {
  AllowCompaction(argument: _weir_v1_AllowCompactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AllowCompactionResponse__Output>): grpc.ClientUnaryCall;
  AllowCompaction(argument: _weir_v1_AllowCompactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AllowCompactionResponse__Output>): grpc.ClientUnaryCall;
  AllowCompaction(argument: _weir_v1_AllowCompactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AllowCompactionResponse__Output>): grpc.ClientUnaryCall;
  AllowCompaction(argument: _weir_v1_AllowCompactionRequest, callback: grpc.requestCallback<_weir_v1_AllowCompactionResponse__Output>): grpc.ClientUnaryCall;
  allowCompaction(argument: _weir_v1_AllowCompactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AllowCompactionResponse__Output>): grpc.ClientUnaryCall;
  allowCompaction(argument: _weir_v1_AllowCompactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AllowCompactionResponse__Output>): grpc.ClientUnaryCall;
  allowCompaction(argument: _weir_v1_AllowCompactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AllowCompactionResponse__Output>): grpc.ClientUnaryCall;
  allowCompaction(argument: _weir_v1_AllowCompactionRequest, callback: grpc.requestCallback<_weir_v1_AllowCompactionResponse__Output>): grpc.ClientUnaryCall;
  
  AlterShareJob(argument: _weir_v1_AlterShareJobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  AlterShareJob(argument: _weir_v1_AlterShareJobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  AlterShareJob(argument: _weir_v1_AlterShareJobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  AlterShareJob(argument: _weir_v1_AlterShareJobRequest, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  alterShareJob(argument: _weir_v1_AlterShareJobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  alterShareJob(argument: _weir_v1_AlterShareJobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  alterShareJob(argument: _weir_v1_AlterShareJobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  alterShareJob(argument: _weir_v1_AlterShareJobRequest, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  
  AnnounceJobs(argument: _weir_v1_AnnounceJobsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AnnounceJobsResponse__Output>): grpc.ClientUnaryCall;
  AnnounceJobs(argument: _weir_v1_AnnounceJobsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AnnounceJobsResponse__Output>): grpc.ClientUnaryCall;
  AnnounceJobs(argument: _weir_v1_AnnounceJobsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AnnounceJobsResponse__Output>): grpc.ClientUnaryCall;
  AnnounceJobs(argument: _weir_v1_AnnounceJobsRequest, callback: grpc.requestCallback<_weir_v1_AnnounceJobsResponse__Output>): grpc.ClientUnaryCall;
  announceJobs(argument: _weir_v1_AnnounceJobsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AnnounceJobsResponse__Output>): grpc.ClientUnaryCall;
  announceJobs(argument: _weir_v1_AnnounceJobsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AnnounceJobsResponse__Output>): grpc.ClientUnaryCall;
  announceJobs(argument: _weir_v1_AnnounceJobsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AnnounceJobsResponse__Output>): grpc.ClientUnaryCall;
  announceJobs(argument: _weir_v1_AnnounceJobsRequest, callback: grpc.requestCallback<_weir_v1_AnnounceJobsResponse__Output>): grpc.ClientUnaryCall;
  
  AppendPublished(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_AppendPublishedRequest, _weir_v1_AppendPublishedResponse__Output>;
  AppendPublished(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_AppendPublishedRequest, _weir_v1_AppendPublishedResponse__Output>;
  appendPublished(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_AppendPublishedRequest, _weir_v1_AppendPublishedResponse__Output>;
  appendPublished(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_AppendPublishedRequest, _weir_v1_AppendPublishedResponse__Output>;
  
  CopyGroups(argument: _weir_v1_CopyGroupsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CopyGroupsResponse__Output>): grpc.ClientUnaryCall;
  CopyGroups(argument: _weir_v1_CopyGroupsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CopyGroupsResponse__Output>): grpc.ClientUnaryCall;
  CopyGroups(argument: _weir_v1_CopyGroupsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CopyGroupsResponse__Output>): grpc.ClientUnaryCall;
  CopyGroups(argument: _weir_v1_CopyGroupsRequest, callback: grpc.requestCallback<_weir_v1_CopyGroupsResponse__Output>): grpc.ClientUnaryCall;
  copyGroups(argument: _weir_v1_CopyGroupsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CopyGroupsResponse__Output>): grpc.ClientUnaryCall;
  copyGroups(argument: _weir_v1_CopyGroupsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CopyGroupsResponse__Output>): grpc.ClientUnaryCall;
  copyGroups(argument: _weir_v1_CopyGroupsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CopyGroupsResponse__Output>): grpc.ClientUnaryCall;
  copyGroups(argument: _weir_v1_CopyGroupsRequest, callback: grpc.requestCallback<_weir_v1_CopyGroupsResponse__Output>): grpc.ClientUnaryCall;
  
  CopyShareStates(argument: _weir_v1_CopyShareStatesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  CopyShareStates(argument: _weir_v1_CopyShareStatesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  CopyShareStates(argument: _weir_v1_CopyShareStatesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  CopyShareStates(argument: _weir_v1_CopyShareStatesRequest, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  copyShareStates(argument: _weir_v1_CopyShareStatesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  copyShareStates(argument: _weir_v1_CopyShareStatesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  copyShareStates(argument: _weir_v1_CopyShareStatesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  copyShareStates(argument: _weir_v1_CopyShareStatesRequest, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  
  CutBackup(argument: _weir_v1_CutBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CutBackupResponse__Output>): grpc.ClientUnaryCall;
  CutBackup(argument: _weir_v1_CutBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CutBackupResponse__Output>): grpc.ClientUnaryCall;
  CutBackup(argument: _weir_v1_CutBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CutBackupResponse__Output>): grpc.ClientUnaryCall;
  CutBackup(argument: _weir_v1_CutBackupRequest, callback: grpc.requestCallback<_weir_v1_CutBackupResponse__Output>): grpc.ClientUnaryCall;
  cutBackup(argument: _weir_v1_CutBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CutBackupResponse__Output>): grpc.ClientUnaryCall;
  cutBackup(argument: _weir_v1_CutBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CutBackupResponse__Output>): grpc.ClientUnaryCall;
  cutBackup(argument: _weir_v1_CutBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CutBackupResponse__Output>): grpc.ClientUnaryCall;
  cutBackup(argument: _weir_v1_CutBackupRequest, callback: grpc.requestCallback<_weir_v1_CutBackupResponse__Output>): grpc.ClientUnaryCall;
  
  FetchStream(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_ReplicaRequest, _weir_v1_ReplicaResponse__Output>;
  FetchStream(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_ReplicaRequest, _weir_v1_ReplicaResponse__Output>;
  fetchStream(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_ReplicaRequest, _weir_v1_ReplicaResponse__Output>;
  fetchStream(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_ReplicaRequest, _weir_v1_ReplicaResponse__Output>;
  
  InspectBackup(argument: _weir_v1_InspectBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectBackupResponse__Output>): grpc.ClientUnaryCall;
  InspectBackup(argument: _weir_v1_InspectBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InspectBackupResponse__Output>): grpc.ClientUnaryCall;
  InspectBackup(argument: _weir_v1_InspectBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectBackupResponse__Output>): grpc.ClientUnaryCall;
  InspectBackup(argument: _weir_v1_InspectBackupRequest, callback: grpc.requestCallback<_weir_v1_InspectBackupResponse__Output>): grpc.ClientUnaryCall;
  inspectBackup(argument: _weir_v1_InspectBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectBackupResponse__Output>): grpc.ClientUnaryCall;
  inspectBackup(argument: _weir_v1_InspectBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InspectBackupResponse__Output>): grpc.ClientUnaryCall;
  inspectBackup(argument: _weir_v1_InspectBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectBackupResponse__Output>): grpc.ClientUnaryCall;
  inspectBackup(argument: _weir_v1_InspectBackupRequest, callback: grpc.requestCallback<_weir_v1_InspectBackupResponse__Output>): grpc.ClientUnaryCall;
  
  InspectCopies(argument: _weir_v1_InspectCopiesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectCopiesResponse__Output>): grpc.ClientUnaryCall;
  InspectCopies(argument: _weir_v1_InspectCopiesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InspectCopiesResponse__Output>): grpc.ClientUnaryCall;
  InspectCopies(argument: _weir_v1_InspectCopiesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectCopiesResponse__Output>): grpc.ClientUnaryCall;
  InspectCopies(argument: _weir_v1_InspectCopiesRequest, callback: grpc.requestCallback<_weir_v1_InspectCopiesResponse__Output>): grpc.ClientUnaryCall;
  inspectCopies(argument: _weir_v1_InspectCopiesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectCopiesResponse__Output>): grpc.ClientUnaryCall;
  inspectCopies(argument: _weir_v1_InspectCopiesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InspectCopiesResponse__Output>): grpc.ClientUnaryCall;
  inspectCopies(argument: _weir_v1_InspectCopiesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectCopiesResponse__Output>): grpc.ClientUnaryCall;
  inspectCopies(argument: _weir_v1_InspectCopiesRequest, callback: grpc.requestCallback<_weir_v1_InspectCopiesResponse__Output>): grpc.ClientUnaryCall;
  
  InspectRestore(argument: _weir_v1_InspectRestoreRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectRestoreResponse__Output>): grpc.ClientUnaryCall;
  InspectRestore(argument: _weir_v1_InspectRestoreRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InspectRestoreResponse__Output>): grpc.ClientUnaryCall;
  InspectRestore(argument: _weir_v1_InspectRestoreRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectRestoreResponse__Output>): grpc.ClientUnaryCall;
  InspectRestore(argument: _weir_v1_InspectRestoreRequest, callback: grpc.requestCallback<_weir_v1_InspectRestoreResponse__Output>): grpc.ClientUnaryCall;
  inspectRestore(argument: _weir_v1_InspectRestoreRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectRestoreResponse__Output>): grpc.ClientUnaryCall;
  inspectRestore(argument: _weir_v1_InspectRestoreRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InspectRestoreResponse__Output>): grpc.ClientUnaryCall;
  inspectRestore(argument: _weir_v1_InspectRestoreRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectRestoreResponse__Output>): grpc.ClientUnaryCall;
  inspectRestore(argument: _weir_v1_InspectRestoreRequest, callback: grpc.requestCallback<_weir_v1_InspectRestoreResponse__Output>): grpc.ClientUnaryCall;
  
  InspectShares(argument: _weir_v1_InspectSharesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectSharesResponse__Output>): grpc.ClientUnaryCall;
  InspectShares(argument: _weir_v1_InspectSharesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InspectSharesResponse__Output>): grpc.ClientUnaryCall;
  InspectShares(argument: _weir_v1_InspectSharesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectSharesResponse__Output>): grpc.ClientUnaryCall;
  InspectShares(argument: _weir_v1_InspectSharesRequest, callback: grpc.requestCallback<_weir_v1_InspectSharesResponse__Output>): grpc.ClientUnaryCall;
  inspectShares(argument: _weir_v1_InspectSharesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectSharesResponse__Output>): grpc.ClientUnaryCall;
  inspectShares(argument: _weir_v1_InspectSharesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_InspectSharesResponse__Output>): grpc.ClientUnaryCall;
  inspectShares(argument: _weir_v1_InspectSharesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_InspectSharesResponse__Output>): grpc.ClientUnaryCall;
  inspectShares(argument: _weir_v1_InspectSharesRequest, callback: grpc.requestCallback<_weir_v1_InspectSharesResponse__Output>): grpc.ClientUnaryCall;
  
  JoinTransaction(argument: _weir_v1_JoinTransactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_JoinTransactionResponse__Output>): grpc.ClientUnaryCall;
  JoinTransaction(argument: _weir_v1_JoinTransactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_JoinTransactionResponse__Output>): grpc.ClientUnaryCall;
  JoinTransaction(argument: _weir_v1_JoinTransactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_JoinTransactionResponse__Output>): grpc.ClientUnaryCall;
  JoinTransaction(argument: _weir_v1_JoinTransactionRequest, callback: grpc.requestCallback<_weir_v1_JoinTransactionResponse__Output>): grpc.ClientUnaryCall;
  joinTransaction(argument: _weir_v1_JoinTransactionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_JoinTransactionResponse__Output>): grpc.ClientUnaryCall;
  joinTransaction(argument: _weir_v1_JoinTransactionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_JoinTransactionResponse__Output>): grpc.ClientUnaryCall;
  joinTransaction(argument: _weir_v1_JoinTransactionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_JoinTransactionResponse__Output>): grpc.ClientUnaryCall;
  joinTransaction(argument: _weir_v1_JoinTransactionRequest, callback: grpc.requestCallback<_weir_v1_JoinTransactionResponse__Output>): grpc.ClientUnaryCall;
  
  KnownEpoch(argument: _weir_v1_KnownEpochRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_KnownEpochResponse__Output>): grpc.ClientUnaryCall;
  KnownEpoch(argument: _weir_v1_KnownEpochRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_KnownEpochResponse__Output>): grpc.ClientUnaryCall;
  KnownEpoch(argument: _weir_v1_KnownEpochRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_KnownEpochResponse__Output>): grpc.ClientUnaryCall;
  KnownEpoch(argument: _weir_v1_KnownEpochRequest, callback: grpc.requestCallback<_weir_v1_KnownEpochResponse__Output>): grpc.ClientUnaryCall;
  knownEpoch(argument: _weir_v1_KnownEpochRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_KnownEpochResponse__Output>): grpc.ClientUnaryCall;
  knownEpoch(argument: _weir_v1_KnownEpochRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_KnownEpochResponse__Output>): grpc.ClientUnaryCall;
  knownEpoch(argument: _weir_v1_KnownEpochRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_KnownEpochResponse__Output>): grpc.ClientUnaryCall;
  knownEpoch(argument: _weir_v1_KnownEpochRequest, callback: grpc.requestCallback<_weir_v1_KnownEpochResponse__Output>): grpc.ClientUnaryCall;
  
  ListDelayingQueues(argument: _weir_v1_ListDelayingQueuesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListDelayingQueuesResponse__Output>): grpc.ClientUnaryCall;
  ListDelayingQueues(argument: _weir_v1_ListDelayingQueuesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListDelayingQueuesResponse__Output>): grpc.ClientUnaryCall;
  ListDelayingQueues(argument: _weir_v1_ListDelayingQueuesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListDelayingQueuesResponse__Output>): grpc.ClientUnaryCall;
  ListDelayingQueues(argument: _weir_v1_ListDelayingQueuesRequest, callback: grpc.requestCallback<_weir_v1_ListDelayingQueuesResponse__Output>): grpc.ClientUnaryCall;
  listDelayingQueues(argument: _weir_v1_ListDelayingQueuesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListDelayingQueuesResponse__Output>): grpc.ClientUnaryCall;
  listDelayingQueues(argument: _weir_v1_ListDelayingQueuesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListDelayingQueuesResponse__Output>): grpc.ClientUnaryCall;
  listDelayingQueues(argument: _weir_v1_ListDelayingQueuesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListDelayingQueuesResponse__Output>): grpc.ClientUnaryCall;
  listDelayingQueues(argument: _weir_v1_ListDelayingQueuesRequest, callback: grpc.requestCallback<_weir_v1_ListDelayingQueuesResponse__Output>): grpc.ClientUnaryCall;
  
  ListMirroredOffsets(argument: _weir_v1_ListMirroredOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMirroredOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ListMirroredOffsets(argument: _weir_v1_ListMirroredOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListMirroredOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ListMirroredOffsets(argument: _weir_v1_ListMirroredOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMirroredOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ListMirroredOffsets(argument: _weir_v1_ListMirroredOffsetsRequest, callback: grpc.requestCallback<_weir_v1_ListMirroredOffsetsResponse__Output>): grpc.ClientUnaryCall;
  listMirroredOffsets(argument: _weir_v1_ListMirroredOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMirroredOffsetsResponse__Output>): grpc.ClientUnaryCall;
  listMirroredOffsets(argument: _weir_v1_ListMirroredOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListMirroredOffsetsResponse__Output>): grpc.ClientUnaryCall;
  listMirroredOffsets(argument: _weir_v1_ListMirroredOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMirroredOffsetsResponse__Output>): grpc.ClientUnaryCall;
  listMirroredOffsets(argument: _weir_v1_ListMirroredOffsetsRequest, callback: grpc.requestCallback<_weir_v1_ListMirroredOffsetsResponse__Output>): grpc.ClientUnaryCall;
  
  ListShareJobs(argument: _weir_v1_ListShareJobsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListShareJobsResponse__Output>): grpc.ClientUnaryCall;
  ListShareJobs(argument: _weir_v1_ListShareJobsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListShareJobsResponse__Output>): grpc.ClientUnaryCall;
  ListShareJobs(argument: _weir_v1_ListShareJobsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListShareJobsResponse__Output>): grpc.ClientUnaryCall;
  ListShareJobs(argument: _weir_v1_ListShareJobsRequest, callback: grpc.requestCallback<_weir_v1_ListShareJobsResponse__Output>): grpc.ClientUnaryCall;
  listShareJobs(argument: _weir_v1_ListShareJobsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListShareJobsResponse__Output>): grpc.ClientUnaryCall;
  listShareJobs(argument: _weir_v1_ListShareJobsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListShareJobsResponse__Output>): grpc.ClientUnaryCall;
  listShareJobs(argument: _weir_v1_ListShareJobsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListShareJobsResponse__Output>): grpc.ClientUnaryCall;
  listShareJobs(argument: _weir_v1_ListShareJobsRequest, callback: grpc.requestCallback<_weir_v1_ListShareJobsResponse__Output>): grpc.ClientUnaryCall;
  
  Ping(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_PingRequest, _weir_v1_PingResponse__Output>;
  Ping(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_PingRequest, _weir_v1_PingResponse__Output>;
  ping(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_PingRequest, _weir_v1_PingResponse__Output>;
  ping(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_PingRequest, _weir_v1_PingResponse__Output>;
  
  ReadCopy(argument: _weir_v1_ReadCopyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadCopyResponse__Output>): grpc.ClientUnaryCall;
  ReadCopy(argument: _weir_v1_ReadCopyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReadCopyResponse__Output>): grpc.ClientUnaryCall;
  ReadCopy(argument: _weir_v1_ReadCopyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadCopyResponse__Output>): grpc.ClientUnaryCall;
  ReadCopy(argument: _weir_v1_ReadCopyRequest, callback: grpc.requestCallback<_weir_v1_ReadCopyResponse__Output>): grpc.ClientUnaryCall;
  readCopy(argument: _weir_v1_ReadCopyRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadCopyResponse__Output>): grpc.ClientUnaryCall;
  readCopy(argument: _weir_v1_ReadCopyRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReadCopyResponse__Output>): grpc.ClientUnaryCall;
  readCopy(argument: _weir_v1_ReadCopyRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadCopyResponse__Output>): grpc.ClientUnaryCall;
  readCopy(argument: _weir_v1_ReadCopyRequest, callback: grpc.requestCallback<_weir_v1_ReadCopyResponse__Output>): grpc.ClientUnaryCall;
  
  ReadMissedMarkers(argument: _weir_v1_ReadMissedMarkersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadMissedMarkersResponse__Output>): grpc.ClientUnaryCall;
  ReadMissedMarkers(argument: _weir_v1_ReadMissedMarkersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReadMissedMarkersResponse__Output>): grpc.ClientUnaryCall;
  ReadMissedMarkers(argument: _weir_v1_ReadMissedMarkersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadMissedMarkersResponse__Output>): grpc.ClientUnaryCall;
  ReadMissedMarkers(argument: _weir_v1_ReadMissedMarkersRequest, callback: grpc.requestCallback<_weir_v1_ReadMissedMarkersResponse__Output>): grpc.ClientUnaryCall;
  readMissedMarkers(argument: _weir_v1_ReadMissedMarkersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadMissedMarkersResponse__Output>): grpc.ClientUnaryCall;
  readMissedMarkers(argument: _weir_v1_ReadMissedMarkersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReadMissedMarkersResponse__Output>): grpc.ClientUnaryCall;
  readMissedMarkers(argument: _weir_v1_ReadMissedMarkersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadMissedMarkersResponse__Output>): grpc.ClientUnaryCall;
  readMissedMarkers(argument: _weir_v1_ReadMissedMarkersRequest, callback: grpc.requestCallback<_weir_v1_ReadMissedMarkersResponse__Output>): grpc.ClientUnaryCall;
  
  ReadProducers(argument: _weir_v1_ReadProducersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadProducersResponse__Output>): grpc.ClientUnaryCall;
  ReadProducers(argument: _weir_v1_ReadProducersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReadProducersResponse__Output>): grpc.ClientUnaryCall;
  ReadProducers(argument: _weir_v1_ReadProducersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadProducersResponse__Output>): grpc.ClientUnaryCall;
  ReadProducers(argument: _weir_v1_ReadProducersRequest, callback: grpc.requestCallback<_weir_v1_ReadProducersResponse__Output>): grpc.ClientUnaryCall;
  readProducers(argument: _weir_v1_ReadProducersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadProducersResponse__Output>): grpc.ClientUnaryCall;
  readProducers(argument: _weir_v1_ReadProducersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReadProducersResponse__Output>): grpc.ClientUnaryCall;
  readProducers(argument: _weir_v1_ReadProducersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReadProducersResponse__Output>): grpc.ClientUnaryCall;
  readProducers(argument: _weir_v1_ReadProducersRequest, callback: grpc.requestCallback<_weir_v1_ReadProducersResponse__Output>): grpc.ClientUnaryCall;
  
  RelayJobs(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_RelayRequest, _weir_v1_RelayResponse__Output>;
  RelayJobs(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_RelayRequest, _weir_v1_RelayResponse__Output>;
  relayJobs(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_RelayRequest, _weir_v1_RelayResponse__Output>;
  relayJobs(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_RelayRequest, _weir_v1_RelayResponse__Output>;
  
  RequestPermits(argument: _weir_v1_RequestPermitsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RequestPermitsResponse__Output>): grpc.ClientUnaryCall;
  RequestPermits(argument: _weir_v1_RequestPermitsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RequestPermitsResponse__Output>): grpc.ClientUnaryCall;
  RequestPermits(argument: _weir_v1_RequestPermitsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RequestPermitsResponse__Output>): grpc.ClientUnaryCall;
  RequestPermits(argument: _weir_v1_RequestPermitsRequest, callback: grpc.requestCallback<_weir_v1_RequestPermitsResponse__Output>): grpc.ClientUnaryCall;
  requestPermits(argument: _weir_v1_RequestPermitsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RequestPermitsResponse__Output>): grpc.ClientUnaryCall;
  requestPermits(argument: _weir_v1_RequestPermitsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RequestPermitsResponse__Output>): grpc.ClientUnaryCall;
  requestPermits(argument: _weir_v1_RequestPermitsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RequestPermitsResponse__Output>): grpc.ClientUnaryCall;
  requestPermits(argument: _weir_v1_RequestPermitsRequest, callback: grpc.requestCallback<_weir_v1_RequestPermitsResponse__Output>): grpc.ClientUnaryCall;
  
  RequeueShares(argument: _weir_v1_RequeueSharesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RequeueSharesResponse__Output>): grpc.ClientUnaryCall;
  RequeueShares(argument: _weir_v1_RequeueSharesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RequeueSharesResponse__Output>): grpc.ClientUnaryCall;
  RequeueShares(argument: _weir_v1_RequeueSharesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RequeueSharesResponse__Output>): grpc.ClientUnaryCall;
  RequeueShares(argument: _weir_v1_RequeueSharesRequest, callback: grpc.requestCallback<_weir_v1_RequeueSharesResponse__Output>): grpc.ClientUnaryCall;
  requeueShares(argument: _weir_v1_RequeueSharesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RequeueSharesResponse__Output>): grpc.ClientUnaryCall;
  requeueShares(argument: _weir_v1_RequeueSharesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RequeueSharesResponse__Output>): grpc.ClientUnaryCall;
  requeueShares(argument: _weir_v1_RequeueSharesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RequeueSharesResponse__Output>): grpc.ClientUnaryCall;
  requeueShares(argument: _weir_v1_RequeueSharesRequest, callback: grpc.requestCallback<_weir_v1_RequeueSharesResponse__Output>): grpc.ClientUnaryCall;
  
  RunBackupRound(argument: _weir_v1_RunBackupRoundRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RunBackupRoundResponse__Output>): grpc.ClientUnaryCall;
  RunBackupRound(argument: _weir_v1_RunBackupRoundRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RunBackupRoundResponse__Output>): grpc.ClientUnaryCall;
  RunBackupRound(argument: _weir_v1_RunBackupRoundRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RunBackupRoundResponse__Output>): grpc.ClientUnaryCall;
  RunBackupRound(argument: _weir_v1_RunBackupRoundRequest, callback: grpc.requestCallback<_weir_v1_RunBackupRoundResponse__Output>): grpc.ClientUnaryCall;
  runBackupRound(argument: _weir_v1_RunBackupRoundRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RunBackupRoundResponse__Output>): grpc.ClientUnaryCall;
  runBackupRound(argument: _weir_v1_RunBackupRoundRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RunBackupRoundResponse__Output>): grpc.ClientUnaryCall;
  runBackupRound(argument: _weir_v1_RunBackupRoundRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RunBackupRoundResponse__Output>): grpc.ClientUnaryCall;
  runBackupRound(argument: _weir_v1_RunBackupRoundRequest, callback: grpc.requestCallback<_weir_v1_RunBackupRoundResponse__Output>): grpc.ClientUnaryCall;
  
  SuggestVoters(argument: _weir_v1_QuorumHint, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SuggestVotersResponse__Output>): grpc.ClientUnaryCall;
  SuggestVoters(argument: _weir_v1_QuorumHint, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SuggestVotersResponse__Output>): grpc.ClientUnaryCall;
  SuggestVoters(argument: _weir_v1_QuorumHint, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SuggestVotersResponse__Output>): grpc.ClientUnaryCall;
  SuggestVoters(argument: _weir_v1_QuorumHint, callback: grpc.requestCallback<_weir_v1_SuggestVotersResponse__Output>): grpc.ClientUnaryCall;
  suggestVoters(argument: _weir_v1_QuorumHint, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SuggestVotersResponse__Output>): grpc.ClientUnaryCall;
  suggestVoters(argument: _weir_v1_QuorumHint, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SuggestVotersResponse__Output>): grpc.ClientUnaryCall;
  suggestVoters(argument: _weir_v1_QuorumHint, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SuggestVotersResponse__Output>): grpc.ClientUnaryCall;
  suggestVoters(argument: _weir_v1_QuorumHint, callback: grpc.requestCallback<_weir_v1_SuggestVotersResponse__Output>): grpc.ClientUnaryCall;
  
  SyncShareStates(argument: _weir_v1_SyncShareStatesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  SyncShareStates(argument: _weir_v1_SyncShareStatesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  SyncShareStates(argument: _weir_v1_SyncShareStatesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  SyncShareStates(argument: _weir_v1_SyncShareStatesRequest, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  syncShareStates(argument: _weir_v1_SyncShareStatesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  syncShareStates(argument: _weir_v1_SyncShareStatesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  syncShareStates(argument: _weir_v1_SyncShareStatesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  syncShareStates(argument: _weir_v1_SyncShareStatesRequest, callback: grpc.requestCallback<_weir_v1_SyncShareStatesResponse__Output>): grpc.ClientUnaryCall;
  
  TakePoint(argument: _weir_v1_TakePointRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TakePointResponse__Output>): grpc.ClientUnaryCall;
  TakePoint(argument: _weir_v1_TakePointRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_TakePointResponse__Output>): grpc.ClientUnaryCall;
  TakePoint(argument: _weir_v1_TakePointRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TakePointResponse__Output>): grpc.ClientUnaryCall;
  TakePoint(argument: _weir_v1_TakePointRequest, callback: grpc.requestCallback<_weir_v1_TakePointResponse__Output>): grpc.ClientUnaryCall;
  takePoint(argument: _weir_v1_TakePointRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TakePointResponse__Output>): grpc.ClientUnaryCall;
  takePoint(argument: _weir_v1_TakePointRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_TakePointResponse__Output>): grpc.ClientUnaryCall;
  takePoint(argument: _weir_v1_TakePointRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TakePointResponse__Output>): grpc.ClientUnaryCall;
  takePoint(argument: _weir_v1_TakePointRequest, callback: grpc.requestCallback<_weir_v1_TakePointResponse__Output>): grpc.ClientUnaryCall;
  
  UploadBackup(argument: _weir_v1_UploadBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UploadBackupResponse__Output>): grpc.ClientUnaryCall;
  UploadBackup(argument: _weir_v1_UploadBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_UploadBackupResponse__Output>): grpc.ClientUnaryCall;
  UploadBackup(argument: _weir_v1_UploadBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UploadBackupResponse__Output>): grpc.ClientUnaryCall;
  UploadBackup(argument: _weir_v1_UploadBackupRequest, callback: grpc.requestCallback<_weir_v1_UploadBackupResponse__Output>): grpc.ClientUnaryCall;
  uploadBackup(argument: _weir_v1_UploadBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UploadBackupResponse__Output>): grpc.ClientUnaryCall;
  uploadBackup(argument: _weir_v1_UploadBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_UploadBackupResponse__Output>): grpc.ClientUnaryCall;
  uploadBackup(argument: _weir_v1_UploadBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UploadBackupResponse__Output>): grpc.ClientUnaryCall;
  uploadBackup(argument: _weir_v1_UploadBackupRequest, callback: grpc.requestCallback<_weir_v1_UploadBackupResponse__Output>): grpc.ClientUnaryCall;
  
  WorkerHeartbeat(argument: _weir_v1_WorkerHeartbeatRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_WorkerHeartbeatResponse__Output>): grpc.ClientUnaryCall;
  WorkerHeartbeat(argument: _weir_v1_WorkerHeartbeatRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_WorkerHeartbeatResponse__Output>): grpc.ClientUnaryCall;
  WorkerHeartbeat(argument: _weir_v1_WorkerHeartbeatRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_WorkerHeartbeatResponse__Output>): grpc.ClientUnaryCall;
  WorkerHeartbeat(argument: _weir_v1_WorkerHeartbeatRequest, callback: grpc.requestCallback<_weir_v1_WorkerHeartbeatResponse__Output>): grpc.ClientUnaryCall;
  workerHeartbeat(argument: _weir_v1_WorkerHeartbeatRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_WorkerHeartbeatResponse__Output>): grpc.ClientUnaryCall;
  workerHeartbeat(argument: _weir_v1_WorkerHeartbeatRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_WorkerHeartbeatResponse__Output>): grpc.ClientUnaryCall;
  workerHeartbeat(argument: _weir_v1_WorkerHeartbeatRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_WorkerHeartbeatResponse__Output>): grpc.ClientUnaryCall;
  workerHeartbeat(argument: _weir_v1_WorkerHeartbeatRequest, callback: grpc.requestCallback<_weir_v1_WorkerHeartbeatResponse__Output>): grpc.ClientUnaryCall;
  
  WriteMarkers(argument: _weir_v1_WriteMarkersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_WriteMarkersResponse__Output>): grpc.ClientUnaryCall;
  WriteMarkers(argument: _weir_v1_WriteMarkersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_WriteMarkersResponse__Output>): grpc.ClientUnaryCall;
  WriteMarkers(argument: _weir_v1_WriteMarkersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_WriteMarkersResponse__Output>): grpc.ClientUnaryCall;
  WriteMarkers(argument: _weir_v1_WriteMarkersRequest, callback: grpc.requestCallback<_weir_v1_WriteMarkersResponse__Output>): grpc.ClientUnaryCall;
  writeMarkers(argument: _weir_v1_WriteMarkersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_WriteMarkersResponse__Output>): grpc.ClientUnaryCall;
  writeMarkers(argument: _weir_v1_WriteMarkersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_WriteMarkersResponse__Output>): grpc.ClientUnaryCall;
  writeMarkers(argument: _weir_v1_WriteMarkersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_WriteMarkersResponse__Output>): grpc.ClientUnaryCall;
  writeMarkers(argument: _weir_v1_WriteMarkersRequest, callback: grpc.requestCallback<_weir_v1_WriteMarkersResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface ReplicaHandlers extends grpc.UntypedServiceImplementation {
  AllowCompaction: grpc.handleUnaryCall<_weir_v1_AllowCompactionRequest__Output, _weir_v1_AllowCompactionResponse>;
  
  AlterShareJob: grpc.handleUnaryCall<_weir_v1_AlterShareJobRequest__Output, _weir_v1_AlterJobResponse>;
  
  AnnounceJobs: grpc.handleUnaryCall<_weir_v1_AnnounceJobsRequest__Output, _weir_v1_AnnounceJobsResponse>;
  
  AppendPublished: grpc.handleBidiStreamingCall<_weir_v1_AppendPublishedRequest__Output, _weir_v1_AppendPublishedResponse>;
  
  CopyGroups: grpc.handleUnaryCall<_weir_v1_CopyGroupsRequest__Output, _weir_v1_CopyGroupsResponse>;
  
  CopyShareStates: grpc.handleUnaryCall<_weir_v1_CopyShareStatesRequest__Output, _weir_v1_SyncShareStatesResponse>;
  
  CutBackup: grpc.handleUnaryCall<_weir_v1_CutBackupRequest__Output, _weir_v1_CutBackupResponse>;
  
  FetchStream: grpc.handleBidiStreamingCall<_weir_v1_ReplicaRequest__Output, _weir_v1_ReplicaResponse>;
  
  InspectBackup: grpc.handleUnaryCall<_weir_v1_InspectBackupRequest__Output, _weir_v1_InspectBackupResponse>;
  
  InspectCopies: grpc.handleUnaryCall<_weir_v1_InspectCopiesRequest__Output, _weir_v1_InspectCopiesResponse>;
  
  InspectRestore: grpc.handleUnaryCall<_weir_v1_InspectRestoreRequest__Output, _weir_v1_InspectRestoreResponse>;
  
  InspectShares: grpc.handleUnaryCall<_weir_v1_InspectSharesRequest__Output, _weir_v1_InspectSharesResponse>;
  
  JoinTransaction: grpc.handleUnaryCall<_weir_v1_JoinTransactionRequest__Output, _weir_v1_JoinTransactionResponse>;
  
  KnownEpoch: grpc.handleUnaryCall<_weir_v1_KnownEpochRequest__Output, _weir_v1_KnownEpochResponse>;
  
  ListDelayingQueues: grpc.handleUnaryCall<_weir_v1_ListDelayingQueuesRequest__Output, _weir_v1_ListDelayingQueuesResponse>;
  
  ListMirroredOffsets: grpc.handleUnaryCall<_weir_v1_ListMirroredOffsetsRequest__Output, _weir_v1_ListMirroredOffsetsResponse>;
  
  ListShareJobs: grpc.handleUnaryCall<_weir_v1_ListShareJobsRequest__Output, _weir_v1_ListShareJobsResponse>;
  
  Ping: grpc.handleBidiStreamingCall<_weir_v1_PingRequest__Output, _weir_v1_PingResponse>;
  
  ReadCopy: grpc.handleUnaryCall<_weir_v1_ReadCopyRequest__Output, _weir_v1_ReadCopyResponse>;
  
  ReadMissedMarkers: grpc.handleUnaryCall<_weir_v1_ReadMissedMarkersRequest__Output, _weir_v1_ReadMissedMarkersResponse>;
  
  ReadProducers: grpc.handleUnaryCall<_weir_v1_ReadProducersRequest__Output, _weir_v1_ReadProducersResponse>;
  
  RelayJobs: grpc.handleBidiStreamingCall<_weir_v1_RelayRequest__Output, _weir_v1_RelayResponse>;
  
  RequestPermits: grpc.handleUnaryCall<_weir_v1_RequestPermitsRequest__Output, _weir_v1_RequestPermitsResponse>;
  
  RequeueShares: grpc.handleUnaryCall<_weir_v1_RequeueSharesRequest__Output, _weir_v1_RequeueSharesResponse>;
  
  RunBackupRound: grpc.handleUnaryCall<_weir_v1_RunBackupRoundRequest__Output, _weir_v1_RunBackupRoundResponse>;
  
  SuggestVoters: grpc.handleUnaryCall<_weir_v1_QuorumHint__Output, _weir_v1_SuggestVotersResponse>;
  
  SyncShareStates: grpc.handleUnaryCall<_weir_v1_SyncShareStatesRequest__Output, _weir_v1_SyncShareStatesResponse>;
  
  TakePoint: grpc.handleUnaryCall<_weir_v1_TakePointRequest__Output, _weir_v1_TakePointResponse>;
  
  UploadBackup: grpc.handleUnaryCall<_weir_v1_UploadBackupRequest__Output, _weir_v1_UploadBackupResponse>;
  
  WorkerHeartbeat: grpc.handleUnaryCall<_weir_v1_WorkerHeartbeatRequest__Output, _weir_v1_WorkerHeartbeatResponse>;
  
  WriteMarkers: grpc.handleUnaryCall<_weir_v1_WriteMarkersRequest__Output, _weir_v1_WriteMarkersResponse>;
  
}

export interface ReplicaDefinition extends grpc.ServiceDefinition {
  AllowCompaction: MethodDefinition<_weir_v1_AllowCompactionRequest, _weir_v1_AllowCompactionResponse, _weir_v1_AllowCompactionRequest__Output, _weir_v1_AllowCompactionResponse__Output>
  AlterShareJob: MethodDefinition<_weir_v1_AlterShareJobRequest, _weir_v1_AlterJobResponse, _weir_v1_AlterShareJobRequest__Output, _weir_v1_AlterJobResponse__Output>
  AnnounceJobs: MethodDefinition<_weir_v1_AnnounceJobsRequest, _weir_v1_AnnounceJobsResponse, _weir_v1_AnnounceJobsRequest__Output, _weir_v1_AnnounceJobsResponse__Output>
  AppendPublished: MethodDefinition<_weir_v1_AppendPublishedRequest, _weir_v1_AppendPublishedResponse, _weir_v1_AppendPublishedRequest__Output, _weir_v1_AppendPublishedResponse__Output>
  CopyGroups: MethodDefinition<_weir_v1_CopyGroupsRequest, _weir_v1_CopyGroupsResponse, _weir_v1_CopyGroupsRequest__Output, _weir_v1_CopyGroupsResponse__Output>
  CopyShareStates: MethodDefinition<_weir_v1_CopyShareStatesRequest, _weir_v1_SyncShareStatesResponse, _weir_v1_CopyShareStatesRequest__Output, _weir_v1_SyncShareStatesResponse__Output>
  CutBackup: MethodDefinition<_weir_v1_CutBackupRequest, _weir_v1_CutBackupResponse, _weir_v1_CutBackupRequest__Output, _weir_v1_CutBackupResponse__Output>
  FetchStream: MethodDefinition<_weir_v1_ReplicaRequest, _weir_v1_ReplicaResponse, _weir_v1_ReplicaRequest__Output, _weir_v1_ReplicaResponse__Output>
  InspectBackup: MethodDefinition<_weir_v1_InspectBackupRequest, _weir_v1_InspectBackupResponse, _weir_v1_InspectBackupRequest__Output, _weir_v1_InspectBackupResponse__Output>
  InspectCopies: MethodDefinition<_weir_v1_InspectCopiesRequest, _weir_v1_InspectCopiesResponse, _weir_v1_InspectCopiesRequest__Output, _weir_v1_InspectCopiesResponse__Output>
  InspectRestore: MethodDefinition<_weir_v1_InspectRestoreRequest, _weir_v1_InspectRestoreResponse, _weir_v1_InspectRestoreRequest__Output, _weir_v1_InspectRestoreResponse__Output>
  InspectShares: MethodDefinition<_weir_v1_InspectSharesRequest, _weir_v1_InspectSharesResponse, _weir_v1_InspectSharesRequest__Output, _weir_v1_InspectSharesResponse__Output>
  JoinTransaction: MethodDefinition<_weir_v1_JoinTransactionRequest, _weir_v1_JoinTransactionResponse, _weir_v1_JoinTransactionRequest__Output, _weir_v1_JoinTransactionResponse__Output>
  KnownEpoch: MethodDefinition<_weir_v1_KnownEpochRequest, _weir_v1_KnownEpochResponse, _weir_v1_KnownEpochRequest__Output, _weir_v1_KnownEpochResponse__Output>
  ListDelayingQueues: MethodDefinition<_weir_v1_ListDelayingQueuesRequest, _weir_v1_ListDelayingQueuesResponse, _weir_v1_ListDelayingQueuesRequest__Output, _weir_v1_ListDelayingQueuesResponse__Output>
  ListMirroredOffsets: MethodDefinition<_weir_v1_ListMirroredOffsetsRequest, _weir_v1_ListMirroredOffsetsResponse, _weir_v1_ListMirroredOffsetsRequest__Output, _weir_v1_ListMirroredOffsetsResponse__Output>
  ListShareJobs: MethodDefinition<_weir_v1_ListShareJobsRequest, _weir_v1_ListShareJobsResponse, _weir_v1_ListShareJobsRequest__Output, _weir_v1_ListShareJobsResponse__Output>
  Ping: MethodDefinition<_weir_v1_PingRequest, _weir_v1_PingResponse, _weir_v1_PingRequest__Output, _weir_v1_PingResponse__Output>
  ReadCopy: MethodDefinition<_weir_v1_ReadCopyRequest, _weir_v1_ReadCopyResponse, _weir_v1_ReadCopyRequest__Output, _weir_v1_ReadCopyResponse__Output>
  ReadMissedMarkers: MethodDefinition<_weir_v1_ReadMissedMarkersRequest, _weir_v1_ReadMissedMarkersResponse, _weir_v1_ReadMissedMarkersRequest__Output, _weir_v1_ReadMissedMarkersResponse__Output>
  ReadProducers: MethodDefinition<_weir_v1_ReadProducersRequest, _weir_v1_ReadProducersResponse, _weir_v1_ReadProducersRequest__Output, _weir_v1_ReadProducersResponse__Output>
  RelayJobs: MethodDefinition<_weir_v1_RelayRequest, _weir_v1_RelayResponse, _weir_v1_RelayRequest__Output, _weir_v1_RelayResponse__Output>
  RequestPermits: MethodDefinition<_weir_v1_RequestPermitsRequest, _weir_v1_RequestPermitsResponse, _weir_v1_RequestPermitsRequest__Output, _weir_v1_RequestPermitsResponse__Output>
  RequeueShares: MethodDefinition<_weir_v1_RequeueSharesRequest, _weir_v1_RequeueSharesResponse, _weir_v1_RequeueSharesRequest__Output, _weir_v1_RequeueSharesResponse__Output>
  RunBackupRound: MethodDefinition<_weir_v1_RunBackupRoundRequest, _weir_v1_RunBackupRoundResponse, _weir_v1_RunBackupRoundRequest__Output, _weir_v1_RunBackupRoundResponse__Output>
  SuggestVoters: MethodDefinition<_weir_v1_QuorumHint, _weir_v1_SuggestVotersResponse, _weir_v1_QuorumHint__Output, _weir_v1_SuggestVotersResponse__Output>
  SyncShareStates: MethodDefinition<_weir_v1_SyncShareStatesRequest, _weir_v1_SyncShareStatesResponse, _weir_v1_SyncShareStatesRequest__Output, _weir_v1_SyncShareStatesResponse__Output>
  TakePoint: MethodDefinition<_weir_v1_TakePointRequest, _weir_v1_TakePointResponse, _weir_v1_TakePointRequest__Output, _weir_v1_TakePointResponse__Output>
  UploadBackup: MethodDefinition<_weir_v1_UploadBackupRequest, _weir_v1_UploadBackupResponse, _weir_v1_UploadBackupRequest__Output, _weir_v1_UploadBackupResponse__Output>
  WorkerHeartbeat: MethodDefinition<_weir_v1_WorkerHeartbeatRequest, _weir_v1_WorkerHeartbeatResponse, _weir_v1_WorkerHeartbeatRequest__Output, _weir_v1_WorkerHeartbeatResponse__Output>
  WriteMarkers: MethodDefinition<_weir_v1_WriteMarkersRequest, _weir_v1_WriteMarkersResponse, _weir_v1_WriteMarkersRequest__Output, _weir_v1_WriteMarkersResponse__Output>
}
