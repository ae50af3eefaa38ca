import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { BrokerUsage as _weir_v1_BrokerUsage, BrokerUsage__Output as _weir_v1_BrokerUsage__Output } from './weir/v1/BrokerUsage.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { DescribeNodeRequest as _weir_v1_DescribeNodeRequest, DescribeNodeRequest__Output as _weir_v1_DescribeNodeRequest__Output } from './weir/v1/DescribeNodeRequest.ts';
import type { DescribeNodeResponse as _weir_v1_DescribeNodeResponse, DescribeNodeResponse__Output as _weir_v1_DescribeNodeResponse__Output } from './weir/v1/DescribeNodeResponse.ts';
import type { Divergence as _weir_v1_Divergence, Divergence__Output as _weir_v1_Divergence__Output } from './weir/v1/Divergence.ts';
import type { FailedSettlement as _weir_v1_FailedSettlement, FailedSettlement__Output as _weir_v1_FailedSettlement__Output } from './weir/v1/FailedSettlement.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { Job as _weir_v1_Job, Job__Output as _weir_v1_Job__Output } from './weir/v1/Job.ts';
import type { JoinStatus as _weir_v1_JoinStatus, JoinStatus__Output as _weir_v1_JoinStatus__Output } from './weir/v1/JoinStatus.ts';
import type { JoinTransactionRequest as _weir_v1_JoinTransactionRequest, JoinTransactionRequest__Output as _weir_v1_JoinTransactionRequest__Output } from './weir/v1/JoinTransactionRequest.ts';
import type { JoinTransactionResponse as _weir_v1_JoinTransactionResponse, JoinTransactionResponse__Output as _weir_v1_JoinTransactionResponse__Output } from './weir/v1/JoinTransactionResponse.ts';
import type { KnownEpochRequest as _weir_v1_KnownEpochRequest, KnownEpochRequest__Output as _weir_v1_KnownEpochRequest__Output } from './weir/v1/KnownEpochRequest.ts';
import type { KnownEpochResponse as _weir_v1_KnownEpochResponse, KnownEpochResponse__Output as _weir_v1_KnownEpochResponse__Output } from './weir/v1/KnownEpochResponse.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { MarkerResult as _weir_v1_MarkerResult, MarkerResult__Output as _weir_v1_MarkerResult__Output } from './weir/v1/MarkerResult.ts';
import type { NodeClient as _weir_v1_NodeClient, NodeDefinition as _weir_v1_NodeDefinition } from './weir/v1/Node.ts';
import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from './weir/v1/NodeEndpoint.ts';
import type { PingRequest as _weir_v1_PingRequest, PingRequest__Output as _weir_v1_PingRequest__Output } from './weir/v1/PingRequest.ts';
import type { PingResponse as _weir_v1_PingResponse, PingResponse__Output as _weir_v1_PingResponse__Output } from './weir/v1/PingResponse.ts';
import type { QueuesClient as _weir_v1_QueuesClient, QueuesDefinition as _weir_v1_QueuesDefinition } from './weir/v1/Queues.ts';
import type { QuorumHint as _weir_v1_QuorumHint, QuorumHint__Output as _weir_v1_QuorumHint__Output } from './weir/v1/QuorumHint.ts';
import type { ReadCopyRequest as _weir_v1_ReadCopyRequest, ReadCopyRequest__Output as _weir_v1_ReadCopyRequest__Output } from './weir/v1/ReadCopyRequest.ts';
import type { ReadCopyResponse as _weir_v1_ReadCopyResponse, ReadCopyResponse__Output as _weir_v1_ReadCopyResponse__Output } from './weir/v1/ReadCopyResponse.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { RelayAssignment as _weir_v1_RelayAssignment, RelayAssignment__Output as _weir_v1_RelayAssignment__Output } from './weir/v1/RelayAssignment.ts';
import type { RelayPartition as _weir_v1_RelayPartition, RelayPartition__Output as _weir_v1_RelayPartition__Output } from './weir/v1/RelayPartition.ts';
import type { RelayRequest as _weir_v1_RelayRequest, RelayRequest__Output as _weir_v1_RelayRequest__Output } from './weir/v1/RelayRequest.ts';
import type { RelayResponse as _weir_v1_RelayResponse, RelayResponse__Output as _weir_v1_RelayResponse__Output } from './weir/v1/RelayResponse.ts';
import type { RelayedWorker as _weir_v1_RelayedWorker, RelayedWorker__Output as _weir_v1_RelayedWorker__Output } from './weir/v1/RelayedWorker.ts';
import type { ReplicaClient as _weir_v1_ReplicaClient, ReplicaDefinition as _weir_v1_ReplicaDefinition } from './weir/v1/Replica.ts';
import type { ReplicaAck as _weir_v1_ReplicaAck, ReplicaAck__Output as _weir_v1_ReplicaAck__Output } from './weir/v1/ReplicaAck.ts';
import type { ReplicaOpen as _weir_v1_ReplicaOpen, ReplicaOpen__Output as _weir_v1_ReplicaOpen__Output } from './weir/v1/ReplicaOpen.ts';
import type { ReplicaPush as _weir_v1_ReplicaPush, ReplicaPush__Output as _weir_v1_ReplicaPush__Output } from './weir/v1/ReplicaPush.ts';
import type { ReplicaRequest as _weir_v1_ReplicaRequest, ReplicaRequest__Output as _weir_v1_ReplicaRequest__Output } from './weir/v1/ReplicaRequest.ts';
import type { ReplicaResponse as _weir_v1_ReplicaResponse, ReplicaResponse__Output as _weir_v1_ReplicaResponse__Output } from './weir/v1/ReplicaResponse.ts';
import type { ReplicaSubscribe as _weir_v1_ReplicaSubscribe, ReplicaSubscribe__Output as _weir_v1_ReplicaSubscribe__Output } from './weir/v1/ReplicaSubscribe.ts';
import type { Settlement as _weir_v1_Settlement, Settlement__Output as _weir_v1_Settlement__Output } from './weir/v1/Settlement.ts';
import type { ShareStateResult as _weir_v1_ShareStateResult, ShareStateResult__Output as _weir_v1_ShareStateResult__Output } from './weir/v1/ShareStateResult.ts';
import type { ShareStateUpdate as _weir_v1_ShareStateUpdate, ShareStateUpdate__Output as _weir_v1_ShareStateUpdate__Output } from './weir/v1/ShareStateUpdate.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { SuggestVotersResponse as _weir_v1_SuggestVotersResponse, SuggestVotersResponse__Output as _weir_v1_SuggestVotersResponse__Output } from './weir/v1/SuggestVotersResponse.ts';
import type { SyncShareStatesRequest as _weir_v1_SyncShareStatesRequest, SyncShareStatesRequest__Output as _weir_v1_SyncShareStatesRequest__Output } from './weir/v1/SyncShareStatesRequest.ts';
import type { SyncShareStatesResponse as _weir_v1_SyncShareStatesResponse, SyncShareStatesResponse__Output as _weir_v1_SyncShareStatesResponse__Output } from './weir/v1/SyncShareStatesResponse.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';
import type { TransactionMarker as _weir_v1_TransactionMarker, TransactionMarker__Output as _weir_v1_TransactionMarker__Output } from './weir/v1/TransactionMarker.ts';
import type { WorkOpen as _weir_v1_WorkOpen, WorkOpen__Output as _weir_v1_WorkOpen__Output } from './weir/v1/WorkOpen.ts';
import type { WorkRequest as _weir_v1_WorkRequest, WorkRequest__Output as _weir_v1_WorkRequest__Output } from './weir/v1/WorkRequest.ts';
import type { WorkResponse as _weir_v1_WorkResponse, WorkResponse__Output as _weir_v1_WorkResponse__Output } from './weir/v1/WorkResponse.ts';
import type { WorkerHeartbeatRequest as _weir_v1_WorkerHeartbeatRequest, WorkerHeartbeatRequest__Output as _weir_v1_WorkerHeartbeatRequest__Output } from './weir/v1/WorkerHeartbeatRequest.ts';
import type { WorkerHeartbeatResponse as _weir_v1_WorkerHeartbeatResponse, WorkerHeartbeatResponse__Output as _weir_v1_WorkerHeartbeatResponse__Output } from './weir/v1/WorkerHeartbeatResponse.ts';
import type { WriteMarkersRequest as _weir_v1_WriteMarkersRequest, WriteMarkersRequest__Output as _weir_v1_WriteMarkersRequest__Output } from './weir/v1/WriteMarkersRequest.ts';
import type { WriteMarkersResponse as _weir_v1_WriteMarkersResponse, WriteMarkersResponse__Output as _weir_v1_WriteMarkersResponse__Output } from './weir/v1/WriteMarkersResponse.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      BrokerUsage: MessageTypeDefinition<_weir_v1_BrokerUsage, _weir_v1_BrokerUsage__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      DescribeNodeRequest: MessageTypeDefinition<_weir_v1_DescribeNodeRequest, _weir_v1_DescribeNodeRequest__Output>
      DescribeNodeResponse: MessageTypeDefinition<_weir_v1_DescribeNodeResponse, _weir_v1_DescribeNodeResponse__Output>
      Divergence: MessageTypeDefinition<_weir_v1_Divergence, _weir_v1_Divergence__Output>
      FailedSettlement: MessageTypeDefinition<_weir_v1_FailedSettlement, _weir_v1_FailedSettlement__Output>
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      Isolation: EnumTypeDefinition
      Job: MessageTypeDefinition<_weir_v1_Job, _weir_v1_Job__Output>
      JobOutcome: EnumTypeDefinition
      JoinStatus: MessageTypeDefinition<_weir_v1_JoinStatus, _weir_v1_JoinStatus__Output>
      JoinTransactionRequest: MessageTypeDefinition<_weir_v1_JoinTransactionRequest, _weir_v1_JoinTransactionRequest__Output>
      JoinTransactionResponse: MessageTypeDefinition<_weir_v1_JoinTransactionResponse, _weir_v1_JoinTransactionResponse__Output>
      KnownEpochRequest: MessageTypeDefinition<_weir_v1_KnownEpochRequest, _weir_v1_KnownEpochRequest__Output>
      KnownEpochResponse: MessageTypeDefinition<_weir_v1_KnownEpochResponse, _weir_v1_KnownEpochResponse__Output>
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      MarkerResult: MessageTypeDefinition<_weir_v1_MarkerResult, _weir_v1_MarkerResult__Output>
      Node: SubtypeConstructor<typeof grpc.Client, _weir_v1_NodeClient> & { service: _weir_v1_NodeDefinition }
      NodeEndpoint: MessageTypeDefinition<_weir_v1_NodeEndpoint, _weir_v1_NodeEndpoint__Output>
      PingRequest: MessageTypeDefinition<_weir_v1_PingRequest, _weir_v1_PingRequest__Output>
      PingResponse: MessageTypeDefinition<_weir_v1_PingResponse, _weir_v1_PingResponse__Output>
      Queues: SubtypeConstructor<typeof grpc.Client, _weir_v1_QueuesClient> & { service: _weir_v1_QueuesDefinition }
      QuorumHint: MessageTypeDefinition<_weir_v1_QuorumHint, _weir_v1_QuorumHint__Output>
      ReadCopyRequest: MessageTypeDefinition<_weir_v1_ReadCopyRequest, _weir_v1_ReadCopyRequest__Output>
      ReadCopyResponse: MessageTypeDefinition<_weir_v1_ReadCopyResponse, _weir_v1_ReadCopyResponse__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      RelayAssignment: MessageTypeDefinition<_weir_v1_RelayAssignment, _weir_v1_RelayAssignment__Output>
      RelayPartition: MessageTypeDefinition<_weir_v1_RelayPartition, _weir_v1_RelayPartition__Output>
      RelayRequest: MessageTypeDefinition<_weir_v1_RelayRequest, _weir_v1_RelayRequest__Output>
      RelayResponse: MessageTypeDefinition<_weir_v1_RelayResponse, _weir_v1_RelayResponse__Output>
      RelayedWorker: MessageTypeDefinition<_weir_v1_RelayedWorker, _weir_v1_RelayedWorker__Output>
      Replica: SubtypeConstructor<typeof grpc.Client, _weir_v1_ReplicaClient> & { service: _weir_v1_ReplicaDefinition }
      ReplicaAck: MessageTypeDefinition<_weir_v1_ReplicaAck, _weir_v1_ReplicaAck__Output>
      ReplicaOpen: MessageTypeDefinition<_weir_v1_ReplicaOpen, _weir_v1_ReplicaOpen__Output>
      ReplicaPush: MessageTypeDefinition<_weir_v1_ReplicaPush, _weir_v1_ReplicaPush__Output>
      ReplicaRequest: MessageTypeDefinition<_weir_v1_ReplicaRequest, _weir_v1_ReplicaRequest__Output>
      ReplicaResponse: MessageTypeDefinition<_weir_v1_ReplicaResponse, _weir_v1_ReplicaResponse__Output>
      ReplicaSubscribe: MessageTypeDefinition<_weir_v1_ReplicaSubscribe, _weir_v1_ReplicaSubscribe__Output>
      Settlement: MessageTypeDefinition<_weir_v1_Settlement, _weir_v1_Settlement__Output>
      ShareStateResult: MessageTypeDefinition<_weir_v1_ShareStateResult, _weir_v1_ShareStateResult__Output>
      ShareStateUpdate: MessageTypeDefinition<_weir_v1_ShareStateUpdate, _weir_v1_ShareStateUpdate__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      SuggestVotersResponse: MessageTypeDefinition<_weir_v1_SuggestVotersResponse, _weir_v1_SuggestVotersResponse__Output>
      SyncShareStatesRequest: MessageTypeDefinition<_weir_v1_SyncShareStatesRequest, _weir_v1_SyncShareStatesRequest__Output>
      SyncShareStatesResponse: MessageTypeDefinition<_weir_v1_SyncShareStatesResponse, _weir_v1_SyncShareStatesResponse__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
      TransactionMarker: MessageTypeDefinition<_weir_v1_TransactionMarker, _weir_v1_TransactionMarker__Output>
      WorkOpen: MessageTypeDefinition<_weir_v1_WorkOpen, _weir_v1_WorkOpen__Output>
      WorkRequest: MessageTypeDefinition<_weir_v1_WorkRequest, _weir_v1_WorkRequest__Output>
      WorkResponse: MessageTypeDefinition<_weir_v1_WorkResponse, _weir_v1_WorkResponse__Output>
      WorkerHeartbeatRequest: MessageTypeDefinition<_weir_v1_WorkerHeartbeatRequest, _weir_v1_WorkerHeartbeatRequest__Output>
      WorkerHeartbeatResponse: MessageTypeDefinition<_weir_v1_WorkerHeartbeatResponse, _weir_v1_WorkerHeartbeatResponse__Output>
      WriteMarkersRequest: MessageTypeDefinition<_weir_v1_WriteMarkersRequest, _weir_v1_WriteMarkersRequest__Output>
      WriteMarkersResponse: MessageTypeDefinition<_weir_v1_WriteMarkersResponse, _weir_v1_WriteMarkersResponse__Output>
    }
  }
}

