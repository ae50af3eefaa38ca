// Original file: src/proto/weir/v1/internal/link.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AllocateProducerIdsRequest as _weir_v1_AllocateProducerIdsRequest, AllocateProducerIdsRequest__Output as _weir_v1_AllocateProducerIdsRequest__Output } from '../../weir/v1/AllocateProducerIdsRequest.ts';
import type { AllocateProducerIdsResponse as _weir_v1_AllocateProducerIdsResponse, AllocateProducerIdsResponse__Output as _weir_v1_AllocateProducerIdsResponse__Output } from '../../weir/v1/AllocateProducerIdsResponse.ts';
import type { AlterMirrorRequest as _weir_v1_AlterMirrorRequest, AlterMirrorRequest__Output as _weir_v1_AlterMirrorRequest__Output } from '../../weir/v1/AlterMirrorRequest.ts';
import type { AlterMirrorResponse as _weir_v1_AlterMirrorResponse, AlterMirrorResponse__Output as _weir_v1_AlterMirrorResponse__Output } from '../../weir/v1/AlterMirrorResponse.ts';
import type { AlterPartitionsRequest as _weir_v1_AlterPartitionsRequest, AlterPartitionsRequest__Output as _weir_v1_AlterPartitionsRequest__Output } from '../../weir/v1/AlterPartitionsRequest.ts';
import type { AlterPartitionsResponse as _weir_v1_AlterPartitionsResponse, AlterPartitionsResponse__Output as _weir_v1_AlterPartitionsResponse__Output } from '../../weir/v1/AlterPartitionsResponse.ts';
import type { AlterRestoreRequest as _weir_v1_AlterRestoreRequest, AlterRestoreRequest__Output as _weir_v1_AlterRestoreRequest__Output } from '../../weir/v1/AlterRestoreRequest.ts';
import type { AlterRestoreResponse as _weir_v1_AlterRestoreResponse, AlterRestoreResponse__Output as _weir_v1_AlterRestoreResponse__Output } from '../../weir/v1/AlterRestoreResponse.ts';
import type { CommitBackupRequest as _weir_v1_CommitBackupRequest, CommitBackupRequest__Output as _weir_v1_CommitBackupRequest__Output } from '../../weir/v1/CommitBackupRequest.ts';
import type { CommitBackupResponse as _weir_v1_CommitBackupResponse, CommitBackupResponse__Output as _weir_v1_CommitBackupResponse__Output } from '../../weir/v1/CommitBackupResponse.ts';
import type { CommitTiersRequest as _weir_v1_CommitTiersRequest, CommitTiersRequest__Output as _weir_v1_CommitTiersRequest__Output } from '../../weir/v1/CommitTiersRequest.ts';
import type { CommitTiersResponse as _weir_v1_CommitTiersResponse, CommitTiersResponse__Output as _weir_v1_CommitTiersResponse__Output } from '../../weir/v1/CommitTiersResponse.ts';
import type { ConfirmJobMarksRequest as _weir_v1_ConfirmJobMarksRequest, ConfirmJobMarksRequest__Output as _weir_v1_ConfirmJobMarksRequest__Output } from '../../weir/v1/ConfirmJobMarksRequest.ts';
import type { ConfirmJobMarksResponse as _weir_v1_ConfirmJobMarksResponse, ConfirmJobMarksResponse__Output as _weir_v1_ConfirmJobMarksResponse__Output } from '../../weir/v1/ConfirmJobMarksResponse.ts';
import type { DiscardDeletedTopicsRequest as _weir_v1_DiscardDeletedTopicsRequest, DiscardDeletedTopicsRequest__Output as _weir_v1_DiscardDeletedTopicsRequest__Output } from '../../weir/v1/DiscardDeletedTopicsRequest.ts';
import type { DiscardDeletedTopicsResponse as _weir_v1_DiscardDeletedTopicsResponse, DiscardDeletedTopicsResponse__Output as _weir_v1_DiscardDeletedTopicsResponse__Output } from '../../weir/v1/DiscardDeletedTopicsResponse.ts';
import type { FailReplicasRequest as _weir_v1_FailReplicasRequest, FailReplicasRequest__Output as _weir_v1_FailReplicasRequest__Output } from '../../weir/v1/FailReplicasRequest.ts';
import type { FailReplicasResponse as _weir_v1_FailReplicasResponse, FailReplicasResponse__Output as _weir_v1_FailReplicasResponse__Output } from '../../weir/v1/FailReplicasResponse.ts';
import type { MarkJobTopicRequest as _weir_v1_MarkJobTopicRequest, MarkJobTopicRequest__Output as _weir_v1_MarkJobTopicRequest__Output } from '../../weir/v1/MarkJobTopicRequest.ts';
import type { MarkJobTopicResponse as _weir_v1_MarkJobTopicResponse, MarkJobTopicResponse__Output as _weir_v1_MarkJobTopicResponse__Output } from '../../weir/v1/MarkJobTopicResponse.ts';
import type { RecordJobLossRequest as _weir_v1_RecordJobLossRequest, RecordJobLossRequest__Output as _weir_v1_RecordJobLossRequest__Output } from '../../weir/v1/RecordJobLossRequest.ts';
import type { RecordJobLossResponse as _weir_v1_RecordJobLossResponse, RecordJobLossResponse__Output as _weir_v1_RecordJobLossResponse__Output } from '../../weir/v1/RecordJobLossResponse.ts';
import type { RegisterBrokerRequest as _weir_v1_RegisterBrokerRequest, RegisterBrokerRequest__Output as _weir_v1_RegisterBrokerRequest__Output } from '../../weir/v1/RegisterBrokerRequest.ts';
import type { RegisterBrokerResponse as _weir_v1_RegisterBrokerResponse, RegisterBrokerResponse__Output as _weir_v1_RegisterBrokerResponse__Output } from '../../weir/v1/RegisterBrokerResponse.ts';
import type { ReportLoadRequest as _weir_v1_ReportLoadRequest, ReportLoadRequest__Output as _weir_v1_ReportLoadRequest__Output } from '../../weir/v1/ReportLoadRequest.ts';
import type { ReportLoadResponse as _weir_v1_ReportLoadResponse, ReportLoadResponse__Output as _weir_v1_ReportLoadResponse__Output } from '../../weir/v1/ReportLoadResponse.ts';
import type { ReportLogEndsRequest as _weir_v1_ReportLogEndsRequest, ReportLogEndsRequest__Output as _weir_v1_ReportLogEndsRequest__Output } from '../../weir/v1/ReportLogEndsRequest.ts';
import type { ReportLogEndsResponse as _weir_v1_ReportLogEndsResponse, ReportLogEndsResponse__Output as _weir_v1_ReportLogEndsResponse__Output } from '../../weir/v1/ReportLogEndsResponse.ts';
import type { ReportMissingRecordsRequest as _weir_v1_ReportMissingRecordsRequest, ReportMissingRecordsRequest__Output as _weir_v1_ReportMissingRecordsRequest__Output } from '../../weir/v1/ReportMissingRecordsRequest.ts';
import type { ReportMissingRecordsResponse as _weir_v1_ReportMissingRecordsResponse, ReportMissingRecordsResponse__Output as _weir_v1_ReportMissingRecordsResponse__Output } from '../../weir/v1/ReportMissingRecordsResponse.ts';
import type { StartArchiveRequest as _weir_v1_StartArchiveRequest, StartArchiveRequest__Output as _weir_v1_StartArchiveRequest__Output } from '../../weir/v1/StartArchiveRequest.ts';
import type { StartArchiveResponse as _weir_v1_StartArchiveResponse, StartArchiveResponse__Output as _weir_v1_StartArchiveResponse__Output } from '../../weir/v1/StartArchiveResponse.ts';
import type { StoreMissedMarkerRequest as _weir_v1_StoreMissedMarkerRequest, StoreMissedMarkerRequest__Output as _weir_v1_StoreMissedMarkerRequest__Output } from '../../weir/v1/StoreMissedMarkerRequest.ts';
import type { StoreMissedMarkerResponse as _weir_v1_StoreMissedMarkerResponse, StoreMissedMarkerResponse__Output as _weir_v1_StoreMissedMarkerResponse__Output } from '../../weir/v1/StoreMissedMarkerResponse.ts';
import type { WatchRequest as _weir_v1_WatchRequest, WatchRequest__Output as _weir_v1_WatchRequest__Output } from '../../weir/v1/WatchRequest.ts';
import type { WatchResponse as _weir_v1_WatchResponse, WatchResponse__Output as _weir_v1_WatchResponse__Output } from '../../weir/v1/WatchResponse.ts';

export interface BrokerLinkClient extends grpc.Client {
  AllocateProducerIds(argument: _weir_v1_AllocateProducerIdsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AllocateProducerIdsResponse__Output>): grpc.ClientUnaryCall;
  AllocateProducerIds(argument: _weir_v1_AllocateProducerIdsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AllocateProducerIdsResponse__Output>): grpc.ClientUnaryCall;
  AllocateProducerIds(argument: _weir_v1_AllocateProducerIdsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AllocateProducerIdsResponse__Output>): grpc.ClientUnaryCall;
  AllocateProducerIds(argument: _weir_v1_AllocateProducerIdsRequest, callback: grpc.requestCallback<_weir_v1_AllocateProducerIdsResponse__Output>): grpc.ClientUnaryCall;
  allocateProducerIds(argument: _weir_v1_AllocateProducerIdsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AllocateProducerIdsResponse__Output>): grpc.ClientUnaryCall;
  allocateProducerIds(argument: _weir_v1_AllocateProducerIdsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AllocateProducerIdsResponse__Output>): grpc.ClientUnaryCall;
  allocateProducerIds(argument: _weir_v1_AllocateProducerIdsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AllocateProducerIdsResponse__Output>): grpc.ClientUnaryCall;
  allocateProducerIds(argument: _weir_v1_AllocateProducerIdsRequest, callback: grpc.requestCallback<_weir_v1_AllocateProducerIdsResponse__Output>): grpc.ClientUnaryCall;
  
  AlterMirror(argument: _weir_v1_AlterMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterMirrorResponse__Output>): grpc.ClientUnaryCall;
  AlterMirror(argument: _weir_v1_AlterMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterMirrorResponse__Output>): grpc.ClientUnaryCall;
  AlterMirror(argument: _weir_v1_AlterMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterMirrorResponse__Output>): grpc.ClientUnaryCall;
  AlterMirror(argument: _weir_v1_AlterMirrorRequest, callback: grpc.requestCallback<_weir_v1_AlterMirrorResponse__Output>): grpc.ClientUnaryCall;
  alterMirror(argument: _weir_v1_AlterMirrorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterMirrorResponse__Output>): grpc.ClientUnaryCall;
  alterMirror(argument: _weir_v1_AlterMirrorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterMirrorResponse__Output>): grpc.ClientUnaryCall;
  alterMirror(argument: _weir_v1_AlterMirrorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterMirrorResponse__Output>): grpc.ClientUnaryCall;
  alterMirror(argument: _weir_v1_AlterMirrorRequest, callback: grpc.requestCallback<_weir_v1_AlterMirrorResponse__Output>): grpc.ClientUnaryCall;
  
  AlterPartitions(argument: _weir_v1_AlterPartitionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterPartitionsResponse__Output>): grpc.ClientUnaryCall;
  AlterPartitions(argument: _weir_v1_AlterPartitionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterPartitionsResponse__Output>): grpc.ClientUnaryCall;
  AlterPartitions(argument: _weir_v1_AlterPartitionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterPartitionsResponse__Output>): grpc.ClientUnaryCall;
  AlterPartitions(argument: _weir_v1_AlterPartitionsRequest, callback: grpc.requestCallback<_weir_v1_AlterPartitionsResponse__Output>): grpc.ClientUnaryCall;
  alterPartitions(argument: _weir_v1_AlterPartitionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterPartitionsResponse__Output>): grpc.ClientUnaryCall;
  alterPartitions(argument: _weir_v1_AlterPartitionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterPartitionsResponse__Output>): grpc.ClientUnaryCall;
  alterPartitions(argument: _weir_v1_AlterPartitionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterPartitionsResponse__Output>): grpc.ClientUnaryCall;
  alterPartitions(argument: _weir_v1_AlterPartitionsRequest, callback: grpc.requestCallback<_weir_v1_AlterPartitionsResponse__Output>): grpc.ClientUnaryCall;
  
  AlterRestore(argument: _weir_v1_AlterRestoreRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterRestoreResponse__Output>): grpc.ClientUnaryCall;
  AlterRestore(argument: _weir_v1_AlterRestoreRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterRestoreResponse__Output>): grpc.ClientUnaryCall;
  AlterRestore(argument: _weir_v1_AlterRestoreRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterRestoreResponse__Output>): grpc.ClientUnaryCall;
  AlterRestore(argument: _weir_v1_AlterRestoreRequest, callback: grpc.requestCallback<_weir_v1_AlterRestoreResponse__Output>): grpc.ClientUnaryCall;
  alterRestore(argument: _weir_v1_AlterRestoreRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterRestoreResponse__Output>): grpc.ClientUnaryCall;
  alterRestore(argument: _weir_v1_AlterRestoreRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterRestoreResponse__Output>): grpc.ClientUnaryCall;
  alterRestore(argument: _weir_v1_AlterRestoreRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterRestoreResponse__Output>): grpc.ClientUnaryCall;
  alterRestore(argument: _weir_v1_AlterRestoreRequest, callback: grpc.requestCallback<_weir_v1_AlterRestoreResponse__Output>): grpc.ClientUnaryCall;
  
  CommitBackup(argument: _weir_v1_CommitBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitBackupResponse__Output>): grpc.ClientUnaryCall;
  CommitBackup(argument: _weir_v1_CommitBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CommitBackupResponse__Output>): grpc.ClientUnaryCall;
  CommitBackup(argument: _weir_v1_CommitBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitBackupResponse__Output>): grpc.ClientUnaryCall;
  CommitBackup(argument: _weir_v1_CommitBackupRequest, callback: grpc.requestCallback<_weir_v1_CommitBackupResponse__Output>): grpc.ClientUnaryCall;
  commitBackup(argument: _weir_v1_CommitBackupRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitBackupResponse__Output>): grpc.ClientUnaryCall;
  commitBackup(argument: _weir_v1_CommitBackupRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CommitBackupResponse__Output>): grpc.ClientUnaryCall;
  commitBackup(argument: _weir_v1_CommitBackupRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitBackupResponse__Output>): grpc.ClientUnaryCall;
  commitBackup(argument: _weir_v1_CommitBackupRequest, callback: grpc.requestCallback<_weir_v1_CommitBackupResponse__Output>): grpc.ClientUnaryCall;
  
  CommitTiers(argument: _weir_v1_CommitTiersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitTiersResponse__Output>): grpc.ClientUnaryCall;
  CommitTiers(argument: _weir_v1_CommitTiersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CommitTiersResponse__Output>): grpc.ClientUnaryCall;
  CommitTiers(argument: _weir_v1_CommitTiersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitTiersResponse__Output>): grpc.ClientUnaryCall;
  CommitTiers(argument: _weir_v1_CommitTiersRequest, callback: grpc.requestCallback<_weir_v1_CommitTiersResponse__Output>): grpc.ClientUnaryCall;
  commitTiers(argument: _weir_v1_CommitTiersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitTiersResponse__Output>): grpc.ClientUnaryCall;
  commitTiers(argument: _weir_v1_CommitTiersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CommitTiersResponse__Output>): grpc.ClientUnaryCall;
  commitTiers(argument: _weir_v1_CommitTiersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CommitTiersResponse__Output>): grpc.ClientUnaryCall;
  commitTiers(argument: _weir_v1_CommitTiersRequest, callback: grpc.requestCallback<_weir_v1_CommitTiersResponse__Output>): grpc.ClientUnaryCall;
  
  ConfirmJobMarks(argument: _weir_v1_ConfirmJobMarksRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ConfirmJobMarksResponse__Output>): grpc.ClientUnaryCall;
  ConfirmJobMarks(argument: _weir_v1_ConfirmJobMarksRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ConfirmJobMarksResponse__Output>): grpc.ClientUnaryCall;
  ConfirmJobMarks(argument: _weir_v1_ConfirmJobMarksRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ConfirmJobMarksResponse__Output>): grpc.ClientUnaryCall;
  ConfirmJobMarks(argument: _weir_v1_ConfirmJobMarksRequest, callback: grpc.requestCallback<_weir_v1_ConfirmJobMarksResponse__Output>): grpc.ClientUnaryCall;
  confirmJobMarks(argument: _weir_v1_ConfirmJobMarksRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ConfirmJobMarksResponse__Output>): grpc.ClientUnaryCall;
  confirmJobMarks(argument: _weir_v1_ConfirmJobMarksRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ConfirmJobMarksResponse__Output>): grpc.ClientUnaryCall;
  confirmJobMarks(argument: _weir_v1_ConfirmJobMarksRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ConfirmJobMarksResponse__Output>): grpc.ClientUnaryCall;
  confirmJobMarks(argument: _weir_v1_ConfirmJobMarksRequest, callback: grpc.requestCallback<_weir_v1_ConfirmJobMarksResponse__Output>): grpc.ClientUnaryCall;
  
  DiscardDeletedTopics(argument: _weir_v1_DiscardDeletedTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DiscardDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  DiscardDeletedTopics(argument: _weir_v1_DiscardDeletedTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DiscardDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  DiscardDeletedTopics(argument: _weir_v1_DiscardDeletedTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DiscardDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  DiscardDeletedTopics(argument: _weir_v1_DiscardDeletedTopicsRequest, callback: grpc.requestCallback<_weir_v1_DiscardDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  discardDeletedTopics(argument: _weir_v1_DiscardDeletedTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DiscardDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  discardDeletedTopics(argument: _weir_v1_DiscardDeletedTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DiscardDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  discardDeletedTopics(argument: _weir_v1_DiscardDeletedTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DiscardDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  discardDeletedTopics(argument: _weir_v1_DiscardDeletedTopicsRequest, callback: grpc.requestCallback<_weir_v1_DiscardDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  
  FailReplicas(argument: _weir_v1_FailReplicasRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FailReplicasResponse__Output>): grpc.ClientUnaryCall;
  FailReplicas(argument: _weir_v1_FailReplicasRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_FailReplicasResponse__Output>): grpc.ClientUnaryCall;
  FailReplicas(argument: _weir_v1_FailReplicasRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FailReplicasResponse__Output>): grpc.ClientUnaryCall;
  FailReplicas(argument: _weir_v1_FailReplicasRequest, callback: grpc.requestCallback<_weir_v1_FailReplicasResponse__Output>): grpc.ClientUnaryCall;
  failReplicas(argument: _weir_v1_FailReplicasRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FailReplicasResponse__Output>): grpc.ClientUnaryCall;
  failReplicas(argument: _weir_v1_FailReplicasRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_FailReplicasResponse__Output>): grpc.ClientUnaryCall;
  failReplicas(argument: _weir_v1_FailReplicasRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FailReplicasResponse__Output>): grpc.ClientUnaryCall;
  failReplicas(argument: _weir_v1_FailReplicasRequest, callback: grpc.requestCallback<_weir_v1_FailReplicasResponse__Output>): grpc.ClientUnaryCall;
  
  MarkJobTopic(argument: _weir_v1_MarkJobTopicRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MarkJobTopicResponse__Output>): grpc.ClientUnaryCall;
  MarkJobTopic(argument: _weir_v1_MarkJobTopicRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MarkJobTopicResponse__Output>): grpc.ClientUnaryCall;
  MarkJobTopic(argument: _weir_v1_MarkJobTopicRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MarkJobTopicResponse__Output>): grpc.ClientUnaryCall;
  MarkJobTopic(argument: _weir_v1_MarkJobTopicRequest, callback: grpc.requestCallback<_weir_v1_MarkJobTopicResponse__Output>): grpc.ClientUnaryCall;
  markJobTopic(argument: _weir_v1_MarkJobTopicRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MarkJobTopicResponse__Output>): grpc.ClientUnaryCall;
  markJobTopic(argument: _weir_v1_MarkJobTopicRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MarkJobTopicResponse__Output>): grpc.ClientUnaryCall;
  markJobTopic(argument: _weir_v1_MarkJobTopicRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MarkJobTopicResponse__Output>): grpc.ClientUnaryCall;
  markJobTopic(argument: _weir_v1_MarkJobTopicRequest, callback: grpc.requestCallback<_weir_v1_MarkJobTopicResponse__Output>): grpc.ClientUnaryCall;
  
  RecordJobLoss(argument: _weir_v1_RecordJobLossRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RecordJobLossResponse__Output>): grpc.ClientUnaryCall;
  RecordJobLoss(argument: _weir_v1_RecordJobLossRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RecordJobLossResponse__Output>): grpc.ClientUnaryCall;
  RecordJobLoss(argument: _weir_v1_RecordJobLossRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RecordJobLossResponse__Output>): grpc.ClientUnaryCall;
  RecordJobLoss(argument: _weir_v1_RecordJobLossRequest, callback: grpc.requestCallback<_weir_v1_RecordJobLossResponse__Output>): grpc.ClientUnaryCall;
  recordJobLoss(argument: _weir_v1_RecordJobLossRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RecordJobLossResponse__Output>): grpc.ClientUnaryCall;
  recordJobLoss(argument: _weir_v1_RecordJobLossRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RecordJobLossResponse__Output>): grpc.ClientUnaryCall;
  recordJobLoss(argument: _weir_v1_RecordJobLossRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RecordJobLossResponse__Output>): grpc.ClientUnaryCall;
  recordJobLoss(argument: _weir_v1_RecordJobLossRequest, callback: grpc.requestCallback<_weir_v1_RecordJobLossResponse__Output>): grpc.ClientUnaryCall;
  
  Register(argument: _weir_v1_RegisterBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RegisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  Register(argument: _weir_v1_RegisterBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RegisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  Register(argument: _weir_v1_RegisterBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RegisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  Register(argument: _weir_v1_RegisterBrokerRequest, callback: grpc.requestCallback<_weir_v1_RegisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  register(argument: _weir_v1_RegisterBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RegisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  register(argument: _weir_v1_RegisterBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RegisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  register(argument: _weir_v1_RegisterBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RegisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  register(argument: _weir_v1_RegisterBrokerRequest, callback: grpc.requestCallback<_weir_v1_RegisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  
  ReportLoad(argument: _weir_v1_ReportLoadRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportLoadResponse__Output>): grpc.ClientUnaryCall;
  ReportLoad(argument: _weir_v1_ReportLoadRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReportLoadResponse__Output>): grpc.ClientUnaryCall;
  ReportLoad(argument: _weir_v1_ReportLoadRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportLoadResponse__Output>): grpc.ClientUnaryCall;
  ReportLoad(argument: _weir_v1_ReportLoadRequest, callback: grpc.requestCallback<_weir_v1_ReportLoadResponse__Output>): grpc.ClientUnaryCall;
  reportLoad(argument: _weir_v1_ReportLoadRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportLoadResponse__Output>): grpc.ClientUnaryCall;
  reportLoad(argument: _weir_v1_ReportLoadRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReportLoadResponse__Output>): grpc.ClientUnaryCall;
  reportLoad(argument: _weir_v1_ReportLoadRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportLoadResponse__Output>): grpc.ClientUnaryCall;
  reportLoad(argument: _weir_v1_ReportLoadRequest, callback: grpc.requestCallback<_weir_v1_ReportLoadResponse__Output>): grpc.ClientUnaryCall;
  
  ReportLogEnds(argument: _weir_v1_ReportLogEndsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportLogEndsResponse__Output>): grpc.ClientUnaryCall;
  ReportLogEnds(argument: _weir_v1_ReportLogEndsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReportLogEndsResponse__Output>): grpc.ClientUnaryCall;
  ReportLogEnds(argument: _weir_v1_ReportLogEndsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportLogEndsResponse__Output>): grpc.ClientUnaryCall;
  ReportLogEnds(argument: _weir_v1_ReportLogEndsRequest, callback: grpc.requestCallback<_weir_v1_ReportLogEndsResponse__Output>): grpc.ClientUnaryCall;
  reportLogEnds(argument: _weir_v1_ReportLogEndsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportLogEndsResponse__Output>): grpc.ClientUnaryCall;
  reportLogEnds(argument: _weir_v1_ReportLogEndsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReportLogEndsResponse__Output>): grpc.ClientUnaryCall;
  reportLogEnds(argument: _weir_v1_ReportLogEndsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportLogEndsResponse__Output>): grpc.ClientUnaryCall;
  reportLogEnds(argument: _weir_v1_ReportLogEndsRequest, callback: grpc.requestCallback<_weir_v1_ReportLogEndsResponse__Output>): grpc.ClientUnaryCall;
  
  ReportMissingRecords(argument: _weir_v1_ReportMissingRecordsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportMissingRecordsResponse__Output>): grpc.ClientUnaryCall;
  ReportMissingRecords(argument: _weir_v1_ReportMissingRecordsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReportMissingRecordsResponse__Output>): grpc.ClientUnaryCall;
  ReportMissingRecords(argument: _weir_v1_ReportMissingRecordsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportMissingRecordsResponse__Output>): grpc.ClientUnaryCall;
  ReportMissingRecords(argument: _weir_v1_ReportMissingRecordsRequest, callback: grpc.requestCallback<_weir_v1_ReportMissingRecordsResponse__Output>): grpc.ClientUnaryCall;
  reportMissingRecords(argument: _weir_v1_ReportMissingRecordsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportMissingRecordsResponse__Output>): grpc.ClientUnaryCall;
  reportMissingRecords(argument: _weir_v1_ReportMissingRecordsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ReportMissingRecordsResponse__Output>): grpc.ClientUnaryCall;
  reportMissingRecords(argument: _weir_v1_ReportMissingRecordsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ReportMissingRecordsResponse__Output>): grpc.ClientUnaryCall;
  reportMissingRecords(argument: _weir_v1_ReportMissingRecordsRequest, callback: grpc.requestCallback<_weir_v1_ReportMissingRecordsResponse__Output>): grpc.ClientUnaryCall;
  
  StartArchive(argument: _weir_v1_StartArchiveRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_StartArchiveResponse__Output>): grpc.ClientUnaryCall;
  StartArchive(argument: _weir_v1_StartArchiveRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_StartArchiveResponse__Output>): grpc.ClientUnaryCall;
  StartArchive(argument: _weir_v1_StartArchiveRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_StartArchiveResponse__Output>): grpc.ClientUnaryCall;
  StartArchive(argument: _weir_v1_StartArchiveRequest, callback: grpc.requestCallback<_weir_v1_StartArchiveResponse__Output>): grpc.ClientUnaryCall;
  startArchive(argument: _weir_v1_StartArchiveRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_StartArchiveResponse__Output>): grpc.ClientUnaryCall;
  startArchive(argument: _weir_v1_StartArchiveRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_StartArchiveResponse__Output>): grpc.ClientUnaryCall;
  startArchive(argument: _weir_v1_StartArchiveRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_StartArchiveResponse__Output>): grpc.ClientUnaryCall;
  startArchive(argument: _weir_v1_StartArchiveRequest, callback: grpc.requestCallback<_weir_v1_StartArchiveResponse__Output>): grpc.ClientUnaryCall;
  
  StoreMissedMarker(argument: _weir_v1_StoreMissedMarkerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_StoreMissedMarkerResponse__Output>): grpc.ClientUnaryCall;
  StoreMissedMarker(argument: _weir_v1_StoreMissedMarkerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_StoreMissedMarkerResponse__Output>): grpc.ClientUnaryCall;
  StoreMissedMarker(argument: _weir_v1_StoreMissedMarkerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_StoreMissedMarkerResponse__Output>): grpc.ClientUnaryCall;
  StoreMissedMarker(argument: _weir_v1_StoreMissedMarkerRequest, callback: grpc.requestCallback<_weir_v1_StoreMissedMarkerResponse__Output>): grpc.ClientUnaryCall;
  storeMissedMarker(argument: _weir_v1_StoreMissedMarkerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_StoreMissedMarkerResponse__Output>): grpc.ClientUnaryCall;
  storeMissedMarker(argument: _weir_v1_StoreMissedMarkerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_StoreMissedMarkerResponse__Output>): grpc.ClientUnaryCall;
  storeMissedMarker(argument: _weir_v1_StoreMissedMarkerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_StoreMissedMarkerResponse__Output>): grpc.ClientUnaryCall;
  storeMissedMarker(argument: _weir_v1_StoreMissedMarkerRequest, callback: grpc.requestCallback<_weir_v1_StoreMissedMarkerResponse__Output>): grpc.ClientUnaryCall;
  
  Watch(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WatchRequest, _weir_v1_WatchResponse__Output>;
  Watch(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WatchRequest, _weir_v1_WatchResponse__Output>;
  watch(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WatchRequest, _weir_v1_WatchResponse__Output>;
  watch(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WatchRequest, _weir_v1_WatchResponse__Output>;
  
}

export interface BrokerLinkHandlers extends grpc.UntypedServiceImplementation {
  AllocateProducerIds: grpc.handleUnaryCall<_weir_v1_AllocateProducerIdsRequest__Output, _weir_v1_AllocateProducerIdsResponse>;
  
  AlterMirror: grpc.handleUnaryCall<_weir_v1_AlterMirrorRequest__Output, _weir_v1_AlterMirrorResponse>;
  
  AlterPartitions: grpc.handleUnaryCall<_weir_v1_AlterPartitionsRequest__Output, _weir_v1_AlterPartitionsResponse>;
  
  AlterRestore: grpc.handleUnaryCall<_weir_v1_AlterRestoreRequest__Output, _weir_v1_AlterRestoreResponse>;
  
  CommitBackup: grpc.handleUnaryCall<_weir_v1_CommitBackupRequest__Output, _weir_v1_CommitBackupResponse>;
  
  CommitTiers: grpc.handleUnaryCall<_weir_v1_CommitTiersRequest__Output, _weir_v1_CommitTiersResponse>;
  
  ConfirmJobMarks: grpc.handleUnaryCall<_weir_v1_ConfirmJobMarksRequest__Output, _weir_v1_ConfirmJobMarksResponse>;
  
  DiscardDeletedTopics: grpc.handleUnaryCall<_weir_v1_DiscardDeletedTopicsRequest__Output, _weir_v1_DiscardDeletedTopicsResponse>;
  
  FailReplicas: grpc.handleUnaryCall<_weir_v1_FailReplicasRequest__Output, _weir_v1_FailReplicasResponse>;
  
  MarkJobTopic: grpc.handleUnaryCall<_weir_v1_MarkJobTopicRequest__Output, _weir_v1_MarkJobTopicResponse>;
  
  RecordJobLoss: grpc.handleUnaryCall<_weir_v1_RecordJobLossRequest__Output, _weir_v1_RecordJobLossResponse>;
  
  Register: grpc.handleUnaryCall<_weir_v1_RegisterBrokerRequest__Output, _weir_v1_RegisterBrokerResponse>;
  
  ReportLoad: grpc.handleUnaryCall<_weir_v1_ReportLoadRequest__Output, _weir_v1_ReportLoadResponse>;
  
  ReportLogEnds: grpc.handleUnaryCall<_weir_v1_ReportLogEndsRequest__Output, _weir_v1_ReportLogEndsResponse>;
  
  ReportMissingRecords: grpc.handleUnaryCall<_weir_v1_ReportMissingRecordsRequest__Output, _weir_v1_ReportMissingRecordsResponse>;
  
  StartArchive: grpc.handleUnaryCall<_weir_v1_StartArchiveRequest__Output, _weir_v1_StartArchiveResponse>;
  
  StoreMissedMarker: grpc.handleUnaryCall<_weir_v1_StoreMissedMarkerRequest__Output, _weir_v1_StoreMissedMarkerResponse>;
  
  Watch: grpc.handleBidiStreamingCall<_weir_v1_WatchRequest__Output, _weir_v1_WatchResponse>;
  
}

export interface BrokerLinkDefinition extends grpc.ServiceDefinition {
  AllocateProducerIds: MethodDefinition<_weir_v1_AllocateProducerIdsRequest, _weir_v1_AllocateProducerIdsResponse, _weir_v1_AllocateProducerIdsRequest__Output, _weir_v1_AllocateProducerIdsResponse__Output>
  AlterMirror: MethodDefinition<_weir_v1_AlterMirrorRequest, _weir_v1_AlterMirrorResponse, _weir_v1_AlterMirrorRequest__Output, _weir_v1_AlterMirrorResponse__Output>
  AlterPartitions: MethodDefinition<_weir_v1_AlterPartitionsRequest, _weir_v1_AlterPartitionsResponse, _weir_v1_AlterPartitionsRequest__Output, _weir_v1_AlterPartitionsResponse__Output>
  AlterRestore: MethodDefinition<_weir_v1_AlterRestoreRequest, _weir_v1_AlterRestoreResponse, _weir_v1_AlterRestoreRequest__Output, _weir_v1_AlterRestoreResponse__Output>
  CommitBackup: MethodDefinition<_weir_v1_CommitBackupRequest, _weir_v1_CommitBackupResponse, _weir_v1_CommitBackupRequest__Output, _weir_v1_CommitBackupResponse__Output>
  CommitTiers: MethodDefinition<_weir_v1_CommitTiersRequest, _weir_v1_CommitTiersResponse, _weir_v1_CommitTiersRequest__Output, _weir_v1_CommitTiersResponse__Output>
  ConfirmJobMarks: MethodDefinition<_weir_v1_ConfirmJobMarksRequest, _weir_v1_ConfirmJobMarksResponse, _weir_v1_ConfirmJobMarksRequest__Output, _weir_v1_ConfirmJobMarksResponse__Output>
  DiscardDeletedTopics: MethodDefinition<_weir_v1_DiscardDeletedTopicsRequest, _weir_v1_DiscardDeletedTopicsResponse, _weir_v1_DiscardDeletedTopicsRequest__Output, _weir_v1_DiscardDeletedTopicsResponse__Output>
  FailReplicas: MethodDefinition<_weir_v1_FailReplicasRequest, _weir_v1_FailReplicasResponse, _weir_v1_FailReplicasRequest__Output, _weir_v1_FailReplicasResponse__Output>
  MarkJobTopic: MethodDefinition<_weir_v1_MarkJobTopicRequest, _weir_v1_MarkJobTopicResponse, _weir_v1_MarkJobTopicRequest__Output, _weir_v1_MarkJobTopicResponse__Output>
  RecordJobLoss: MethodDefinition<_weir_v1_RecordJobLossRequest, _weir_v1_RecordJobLossResponse, _weir_v1_RecordJobLossRequest__Output, _weir_v1_RecordJobLossResponse__Output>
  Register: MethodDefinition<_weir_v1_RegisterBrokerRequest, _weir_v1_RegisterBrokerResponse, _weir_v1_RegisterBrokerRequest__Output, _weir_v1_RegisterBrokerResponse__Output>
  ReportLoad: MethodDefinition<_weir_v1_ReportLoadRequest, _weir_v1_ReportLoadResponse, _weir_v1_ReportLoadRequest__Output, _weir_v1_ReportLoadResponse__Output>
  ReportLogEnds: MethodDefinition<_weir_v1_ReportLogEndsRequest, _weir_v1_ReportLogEndsResponse, _weir_v1_ReportLogEndsRequest__Output, _weir_v1_ReportLogEndsResponse__Output>
  ReportMissingRecords: MethodDefinition<_weir_v1_ReportMissingRecordsRequest, _weir_v1_ReportMissingRecordsResponse, _weir_v1_ReportMissingRecordsRequest__Output, _weir_v1_ReportMissingRecordsResponse__Output>
  StartArchive: MethodDefinition<_weir_v1_StartArchiveRequest, _weir_v1_StartArchiveResponse, _weir_v1_StartArchiveRequest__Output, _weir_v1_StartArchiveResponse__Output>
  StoreMissedMarker: MethodDefinition<_weir_v1_StoreMissedMarkerRequest, _weir_v1_StoreMissedMarkerResponse, _weir_v1_StoreMissedMarkerRequest__Output, _weir_v1_StoreMissedMarkerResponse__Output>
  Watch: MethodDefinition<_weir_v1_WatchRequest, _weir_v1_WatchResponse, _weir_v1_WatchRequest__Output, _weir_v1_WatchResponse__Output>
}
