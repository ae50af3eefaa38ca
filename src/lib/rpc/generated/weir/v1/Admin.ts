// Original file: src/proto/weir/v1/admin.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AcknowledgeDataLossesRequest as _weir_v1_AcknowledgeDataLossesRequest, AcknowledgeDataLossesRequest__Output as _weir_v1_AcknowledgeDataLossesRequest__Output } from '../../weir/v1/AcknowledgeDataLossesRequest.ts';
import type { AcknowledgeDataLossesResponse as _weir_v1_AcknowledgeDataLossesResponse, AcknowledgeDataLossesResponse__Output as _weir_v1_AcknowledgeDataLossesResponse__Output } from '../../weir/v1/AcknowledgeDataLossesResponse.ts';
import type { AcknowledgeJobLossesRequest as _weir_v1_AcknowledgeJobLossesRequest, AcknowledgeJobLossesRequest__Output as _weir_v1_AcknowledgeJobLossesRequest__Output } from '../../weir/v1/AcknowledgeJobLossesRequest.ts';
import type { AcknowledgeJobLossesResponse as _weir_v1_AcknowledgeJobLossesResponse, AcknowledgeJobLossesResponse__Output as _weir_v1_AcknowledgeJobLossesResponse__Output } from '../../weir/v1/AcknowledgeJobLossesResponse.ts';
import type { AddControllerRequest as _weir_v1_AddControllerRequest, AddControllerRequest__Output as _weir_v1_AddControllerRequest__Output } from '../../weir/v1/AddControllerRequest.ts';
import type { AddControllerResponse as _weir_v1_AddControllerResponse, AddControllerResponse__Output as _weir_v1_AddControllerResponse__Output } from '../../weir/v1/AddControllerResponse.ts';
import type { AddPartitionsRequest as _weir_v1_AddPartitionsRequest, AddPartitionsRequest__Output as _weir_v1_AddPartitionsRequest__Output } from '../../weir/v1/AddPartitionsRequest.ts';
import type { AddPartitionsResponse as _weir_v1_AddPartitionsResponse, AddPartitionsResponse__Output as _weir_v1_AddPartitionsResponse__Output } from '../../weir/v1/AddPartitionsResponse.ts';
import type { AlterConfigsRequest as _weir_v1_AlterConfigsRequest, AlterConfigsRequest__Output as _weir_v1_AlterConfigsRequest__Output } from '../../weir/v1/AlterConfigsRequest.ts';
import type { AlterConfigsResponse as _weir_v1_AlterConfigsResponse, AlterConfigsResponse__Output as _weir_v1_AlterConfigsResponse__Output } from '../../weir/v1/AlterConfigsResponse.ts';
import type { AlterQuotasRequest as _weir_v1_AlterQuotasRequest, AlterQuotasRequest__Output as _weir_v1_AlterQuotasRequest__Output } from '../../weir/v1/AlterQuotasRequest.ts';
import type { AlterQuotasResponse as _weir_v1_AlterQuotasResponse, AlterQuotasResponse__Output as _weir_v1_AlterQuotasResponse__Output } from '../../weir/v1/AlterQuotasResponse.ts';
import type { AlterReplicationFactorRequest as _weir_v1_AlterReplicationFactorRequest, AlterReplicationFactorRequest__Output as _weir_v1_AlterReplicationFactorRequest__Output } from '../../weir/v1/AlterReplicationFactorRequest.ts';
import type { AlterUsersRequest as _weir_v1_AlterUsersRequest, AlterUsersRequest__Output as _weir_v1_AlterUsersRequest__Output } from '../../weir/v1/AlterUsersRequest.ts';
import type { AlterUsersResponse as _weir_v1_AlterUsersResponse, AlterUsersResponse__Output as _weir_v1_AlterUsersResponse__Output } from '../../weir/v1/AlterUsersResponse.ts';
import type { BackupQuorumRequest as _weir_v1_BackupQuorumRequest, BackupQuorumRequest__Output as _weir_v1_BackupQuorumRequest__Output } from '../../weir/v1/BackupQuorumRequest.ts';
import type { BackupQuorumResponse as _weir_v1_BackupQuorumResponse, BackupQuorumResponse__Output as _weir_v1_BackupQuorumResponse__Output } from '../../weir/v1/BackupQuorumResponse.ts';
import type { BalanceRequest as _weir_v1_BalanceRequest, BalanceRequest__Output as _weir_v1_BalanceRequest__Output } from '../../weir/v1/BalanceRequest.ts';
import type { CheckStopRequest as _weir_v1_CheckStopRequest, CheckStopRequest__Output as _weir_v1_CheckStopRequest__Output } from '../../weir/v1/CheckStopRequest.ts';
import type { CheckStopResponse as _weir_v1_CheckStopResponse, CheckStopResponse__Output as _weir_v1_CheckStopResponse__Output } from '../../weir/v1/CheckStopResponse.ts';
import type { CreateAclsRequest as _weir_v1_CreateAclsRequest, CreateAclsRequest__Output as _weir_v1_CreateAclsRequest__Output } from '../../weir/v1/CreateAclsRequest.ts';
import type { CreateAclsResponse as _weir_v1_CreateAclsResponse, CreateAclsResponse__Output as _weir_v1_CreateAclsResponse__Output } from '../../weir/v1/CreateAclsResponse.ts';
import type { CreateTopicsRequest as _weir_v1_CreateTopicsRequest, CreateTopicsRequest__Output as _weir_v1_CreateTopicsRequest__Output } from '../../weir/v1/CreateTopicsRequest.ts';
import type { CreateTopicsResponse as _weir_v1_CreateTopicsResponse, CreateTopicsResponse__Output as _weir_v1_CreateTopicsResponse__Output } from '../../weir/v1/CreateTopicsResponse.ts';
import type { DataLossList as _weir_v1_DataLossList, DataLossList__Output as _weir_v1_DataLossList__Output } from '../../weir/v1/DataLossList.ts';
import type { DecommissionBrokerRequest as _weir_v1_DecommissionBrokerRequest, DecommissionBrokerRequest__Output as _weir_v1_DecommissionBrokerRequest__Output } from '../../weir/v1/DecommissionBrokerRequest.ts';
import type { DecommissionBrokerResponse as _weir_v1_DecommissionBrokerResponse, DecommissionBrokerResponse__Output as _weir_v1_DecommissionBrokerResponse__Output } from '../../weir/v1/DecommissionBrokerResponse.ts';
import type { DeleteAclsRequest as _weir_v1_DeleteAclsRequest, DeleteAclsRequest__Output as _weir_v1_DeleteAclsRequest__Output } from '../../weir/v1/DeleteAclsRequest.ts';
import type { DeleteAclsResponse as _weir_v1_DeleteAclsResponse, DeleteAclsResponse__Output as _weir_v1_DeleteAclsResponse__Output } from '../../weir/v1/DeleteAclsResponse.ts';
import type { DeleteTopicsRequest as _weir_v1_DeleteTopicsRequest, DeleteTopicsRequest__Output as _weir_v1_DeleteTopicsRequest__Output } from '../../weir/v1/DeleteTopicsRequest.ts';
import type { DeleteTopicsResponse as _weir_v1_DeleteTopicsResponse, DeleteTopicsResponse__Output as _weir_v1_DeleteTopicsResponse__Output } from '../../weir/v1/DeleteTopicsResponse.ts';
import type { DescribeAclsRequest as _weir_v1_DescribeAclsRequest, DescribeAclsRequest__Output as _weir_v1_DescribeAclsRequest__Output } from '../../weir/v1/DescribeAclsRequest.ts';
import type { DescribeAclsResponse as _weir_v1_DescribeAclsResponse, DescribeAclsResponse__Output as _weir_v1_DescribeAclsResponse__Output } from '../../weir/v1/DescribeAclsResponse.ts';
import type { DescribeClusterRequest as _weir_v1_DescribeClusterRequest, DescribeClusterRequest__Output as _weir_v1_DescribeClusterRequest__Output } from '../../weir/v1/DescribeClusterRequest.ts';
import type { DescribeClusterResponse as _weir_v1_DescribeClusterResponse, DescribeClusterResponse__Output as _weir_v1_DescribeClusterResponse__Output } from '../../weir/v1/DescribeClusterResponse.ts';
import type { DescribeConfigsRequest as _weir_v1_DescribeConfigsRequest, DescribeConfigsRequest__Output as _weir_v1_DescribeConfigsRequest__Output } from '../../weir/v1/DescribeConfigsRequest.ts';
import type { DescribeConfigsResponse as _weir_v1_DescribeConfigsResponse, DescribeConfigsResponse__Output as _weir_v1_DescribeConfigsResponse__Output } from '../../weir/v1/DescribeConfigsResponse.ts';
import type { DescribeQuorumRequest as _weir_v1_DescribeQuorumRequest, DescribeQuorumRequest__Output as _weir_v1_DescribeQuorumRequest__Output } from '../../weir/v1/DescribeQuorumRequest.ts';
import type { DescribeQuorumResponse as _weir_v1_DescribeQuorumResponse, DescribeQuorumResponse__Output as _weir_v1_DescribeQuorumResponse__Output } from '../../weir/v1/DescribeQuorumResponse.ts';
import type { DescribeQuotasRequest as _weir_v1_DescribeQuotasRequest, DescribeQuotasRequest__Output as _weir_v1_DescribeQuotasRequest__Output } from '../../weir/v1/DescribeQuotasRequest.ts';
import type { DescribeQuotasResponse as _weir_v1_DescribeQuotasResponse, DescribeQuotasResponse__Output as _weir_v1_DescribeQuotasResponse__Output } from '../../weir/v1/DescribeQuotasResponse.ts';
import type { DescribeTopicsRequest as _weir_v1_DescribeTopicsRequest, DescribeTopicsRequest__Output as _weir_v1_DescribeTopicsRequest__Output } from '../../weir/v1/DescribeTopicsRequest.ts';
import type { DescribeTopicsResponse as _weir_v1_DescribeTopicsResponse, DescribeTopicsResponse__Output as _weir_v1_DescribeTopicsResponse__Output } from '../../weir/v1/DescribeTopicsResponse.ts';
import type { DrainBrokerRequest as _weir_v1_DrainBrokerRequest, DrainBrokerRequest__Output as _weir_v1_DrainBrokerRequest__Output } from '../../weir/v1/DrainBrokerRequest.ts';
import type { DrainBrokerResponse as _weir_v1_DrainBrokerResponse, DrainBrokerResponse__Output as _weir_v1_DrainBrokerResponse__Output } from '../../weir/v1/DrainBrokerResponse.ts';
import type { ElectLeadersRequest as _weir_v1_ElectLeadersRequest, ElectLeadersRequest__Output as _weir_v1_ElectLeadersRequest__Output } from '../../weir/v1/ElectLeadersRequest.ts';
import type { ElectLeadersResponse as _weir_v1_ElectLeadersResponse, ElectLeadersResponse__Output as _weir_v1_ElectLeadersResponse__Output } from '../../weir/v1/ElectLeadersResponse.ts';
import type { ElectUncleanLeaderRequest as _weir_v1_ElectUncleanLeaderRequest, ElectUncleanLeaderRequest__Output as _weir_v1_ElectUncleanLeaderRequest__Output } from '../../weir/v1/ElectUncleanLeaderRequest.ts';
import type { ElectUncleanLeaderResponse as _weir_v1_ElectUncleanLeaderResponse, ElectUncleanLeaderResponse__Output as _weir_v1_ElectUncleanLeaderResponse__Output } from '../../weir/v1/ElectUncleanLeaderResponse.ts';
import type { ExplainAccessRequest as _weir_v1_ExplainAccessRequest, ExplainAccessRequest__Output as _weir_v1_ExplainAccessRequest__Output } from '../../weir/v1/ExplainAccessRequest.ts';
import type { ExplainAccessResponse as _weir_v1_ExplainAccessResponse, ExplainAccessResponse__Output as _weir_v1_ExplainAccessResponse__Output } from '../../weir/v1/ExplainAccessResponse.ts';
import type { FinalizeUpgradeRequest as _weir_v1_FinalizeUpgradeRequest, FinalizeUpgradeRequest__Output as _weir_v1_FinalizeUpgradeRequest__Output } from '../../weir/v1/FinalizeUpgradeRequest.ts';
import type { FinalizeUpgradeResponse as _weir_v1_FinalizeUpgradeResponse, FinalizeUpgradeResponse__Output as _weir_v1_FinalizeUpgradeResponse__Output } from '../../weir/v1/FinalizeUpgradeResponse.ts';
import type { JobLossList as _weir_v1_JobLossList, JobLossList__Output as _weir_v1_JobLossList__Output } from '../../weir/v1/JobLossList.ts';
import type { ListConfigResourcesRequest as _weir_v1_ListConfigResourcesRequest, ListConfigResourcesRequest__Output as _weir_v1_ListConfigResourcesRequest__Output } from '../../weir/v1/ListConfigResourcesRequest.ts';
import type { ListConfigResourcesResponse as _weir_v1_ListConfigResourcesResponse, ListConfigResourcesResponse__Output as _weir_v1_ListConfigResourcesResponse__Output } from '../../weir/v1/ListConfigResourcesResponse.ts';
import type { ListDataLossesRequest as _weir_v1_ListDataLossesRequest, ListDataLossesRequest__Output as _weir_v1_ListDataLossesRequest__Output } from '../../weir/v1/ListDataLossesRequest.ts';
import type { ListDeletedTopicsRequest as _weir_v1_ListDeletedTopicsRequest, ListDeletedTopicsRequest__Output as _weir_v1_ListDeletedTopicsRequest__Output } from '../../weir/v1/ListDeletedTopicsRequest.ts';
import type { ListDeletedTopicsResponse as _weir_v1_ListDeletedTopicsResponse, ListDeletedTopicsResponse__Output as _weir_v1_ListDeletedTopicsResponse__Output } from '../../weir/v1/ListDeletedTopicsResponse.ts';
import type { ListHistoryRequest as _weir_v1_ListHistoryRequest, ListHistoryRequest__Output as _weir_v1_ListHistoryRequest__Output } from '../../weir/v1/ListHistoryRequest.ts';
import type { ListHistoryResponse as _weir_v1_ListHistoryResponse, ListHistoryResponse__Output as _weir_v1_ListHistoryResponse__Output } from '../../weir/v1/ListHistoryResponse.ts';
import type { ListJobLossesRequest as _weir_v1_ListJobLossesRequest, ListJobLossesRequest__Output as _weir_v1_ListJobLossesRequest__Output } from '../../weir/v1/ListJobLossesRequest.ts';
import type { ListMovesRequest as _weir_v1_ListMovesRequest, ListMovesRequest__Output as _weir_v1_ListMovesRequest__Output } from '../../weir/v1/ListMovesRequest.ts';
import type { ListMovesResponse as _weir_v1_ListMovesResponse, ListMovesResponse__Output as _weir_v1_ListMovesResponse__Output } from '../../weir/v1/ListMovesResponse.ts';
import type { ListPartitionsRequest as _weir_v1_ListPartitionsRequest, ListPartitionsRequest__Output as _weir_v1_ListPartitionsRequest__Output } from '../../weir/v1/ListPartitionsRequest.ts';
import type { ListPartitionsResponse as _weir_v1_ListPartitionsResponse, ListPartitionsResponse__Output as _weir_v1_ListPartitionsResponse__Output } from '../../weir/v1/ListPartitionsResponse.ts';
import type { ListTopicsRequest as _weir_v1_ListTopicsRequest, ListTopicsRequest__Output as _weir_v1_ListTopicsRequest__Output } from '../../weir/v1/ListTopicsRequest.ts';
import type { ListTopicsResponse as _weir_v1_ListTopicsResponse, ListTopicsResponse__Output as _weir_v1_ListTopicsResponse__Output } from '../../weir/v1/ListTopicsResponse.ts';
import type { ListUsersRequest as _weir_v1_ListUsersRequest, ListUsersRequest__Output as _weir_v1_ListUsersRequest__Output } from '../../weir/v1/ListUsersRequest.ts';
import type { ListUsersResponse as _weir_v1_ListUsersResponse, ListUsersResponse__Output as _weir_v1_ListUsersResponse__Output } from '../../weir/v1/ListUsersResponse.ts';
import type { MovePartitionsRequest as _weir_v1_MovePartitionsRequest, MovePartitionsRequest__Output as _weir_v1_MovePartitionsRequest__Output } from '../../weir/v1/MovePartitionsRequest.ts';
import type { MovePartitionsResponse as _weir_v1_MovePartitionsResponse, MovePartitionsResponse__Output as _weir_v1_MovePartitionsResponse__Output } from '../../weir/v1/MovePartitionsResponse.ts';
import type { MovePlan as _weir_v1_MovePlan, MovePlan__Output as _weir_v1_MovePlan__Output } from '../../weir/v1/MovePlan.ts';
import type { PurgeDeletedTopicRequest as _weir_v1_PurgeDeletedTopicRequest, PurgeDeletedTopicRequest__Output as _weir_v1_PurgeDeletedTopicRequest__Output } from '../../weir/v1/PurgeDeletedTopicRequest.ts';
import type { PurgeDeletedTopicResponse as _weir_v1_PurgeDeletedTopicResponse, PurgeDeletedTopicResponse__Output as _weir_v1_PurgeDeletedTopicResponse__Output } from '../../weir/v1/PurgeDeletedTopicResponse.ts';
import type { RemoveControllerRequest as _weir_v1_RemoveControllerRequest, RemoveControllerRequest__Output as _weir_v1_RemoveControllerRequest__Output } from '../../weir/v1/RemoveControllerRequest.ts';
import type { RemoveControllerResponse as _weir_v1_RemoveControllerResponse, RemoveControllerResponse__Output as _weir_v1_RemoveControllerResponse__Output } from '../../weir/v1/RemoveControllerResponse.ts';
import type { ResumeBrokerRequest as _weir_v1_ResumeBrokerRequest, ResumeBrokerRequest__Output as _weir_v1_ResumeBrokerRequest__Output } from '../../weir/v1/ResumeBrokerRequest.ts';
import type { ResumeBrokerResponse as _weir_v1_ResumeBrokerResponse, ResumeBrokerResponse__Output as _weir_v1_ResumeBrokerResponse__Output } from '../../weir/v1/ResumeBrokerResponse.ts';
import type { TransferLeadershipRequest as _weir_v1_TransferLeadershipRequest, TransferLeadershipRequest__Output as _weir_v1_TransferLeadershipRequest__Output } from '../../weir/v1/TransferLeadershipRequest.ts';
import type { TransferLeadershipResponse as _weir_v1_TransferLeadershipResponse, TransferLeadershipResponse__Output as _weir_v1_TransferLeadershipResponse__Output } from '../../weir/v1/TransferLeadershipResponse.ts';
import type { UndeleteTopicRequest as _weir_v1_UndeleteTopicRequest, UndeleteTopicRequest__Output as _weir_v1_UndeleteTopicRequest__Output } from '../../weir/v1/UndeleteTopicRequest.ts';
import type { UndeleteTopicResponse as _weir_v1_UndeleteTopicResponse, UndeleteTopicResponse__Output as _weir_v1_UndeleteTopicResponse__Output } from '../../weir/v1/UndeleteTopicResponse.ts';
import type { UnregisterBrokerRequest as _weir_v1_UnregisterBrokerRequest, UnregisterBrokerRequest__Output as _weir_v1_UnregisterBrokerRequest__Output } from '../../weir/v1/UnregisterBrokerRequest.ts';
import type { UnregisterBrokerResponse as _weir_v1_UnregisterBrokerResponse, UnregisterBrokerResponse__Output as _weir_v1_UnregisterBrokerResponse__Output } from '../../weir/v1/UnregisterBrokerResponse.ts';

export interface AdminClient extends grpc.Client {
  AcknowledgeDataLosses(argument: _weir_v1_AcknowledgeDataLossesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcknowledgeDataLossesResponse__Output>): grpc.ClientUnaryCall;
  AcknowledgeDataLosses(argument: _weir_v1_AcknowledgeDataLossesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AcknowledgeDataLossesResponse__Output>): grpc.ClientUnaryCall;
  AcknowledgeDataLosses(argument: _weir_v1_AcknowledgeDataLossesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcknowledgeDataLossesResponse__Output>): grpc.ClientUnaryCall;
  AcknowledgeDataLosses(argument: _weir_v1_AcknowledgeDataLossesRequest, callback: grpc.requestCallback<_weir_v1_AcknowledgeDataLossesResponse__Output>): grpc.ClientUnaryCall;
  acknowledgeDataLosses(argument: _weir_v1_AcknowledgeDataLossesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcknowledgeDataLossesResponse__Output>): grpc.ClientUnaryCall;
  acknowledgeDataLosses(argument: _weir_v1_AcknowledgeDataLossesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AcknowledgeDataLossesResponse__Output>): grpc.ClientUnaryCall;
  acknowledgeDataLosses(argument: _weir_v1_AcknowledgeDataLossesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcknowledgeDataLossesResponse__Output>): grpc.ClientUnaryCall;
  acknowledgeDataLosses(argument: _weir_v1_AcknowledgeDataLossesRequest, callback: grpc.requestCallback<_weir_v1_AcknowledgeDataLossesResponse__Output>): grpc.ClientUnaryCall;
  
  AcknowledgeJobLosses(argument: _weir_v1_AcknowledgeJobLossesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcknowledgeJobLossesResponse__Output>): grpc.ClientUnaryCall;
  AcknowledgeJobLosses(argument: _weir_v1_AcknowledgeJobLossesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AcknowledgeJobLossesResponse__Output>): grpc.ClientUnaryCall;
  AcknowledgeJobLosses(argument: _weir_v1_AcknowledgeJobLossesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcknowledgeJobLossesResponse__Output>): grpc.ClientUnaryCall;
  AcknowledgeJobLosses(argument: _weir_v1_AcknowledgeJobLossesRequest, callback: grpc.requestCallback<_weir_v1_AcknowledgeJobLossesResponse__Output>): grpc.ClientUnaryCall;
  acknowledgeJobLosses(argument: _weir_v1_AcknowledgeJobLossesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcknowledgeJobLossesResponse__Output>): grpc.ClientUnaryCall;
  acknowledgeJobLosses(argument: _weir_v1_AcknowledgeJobLossesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AcknowledgeJobLossesResponse__Output>): grpc.ClientUnaryCall;
  acknowledgeJobLosses(argument: _weir_v1_AcknowledgeJobLossesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcknowledgeJobLossesResponse__Output>): grpc.ClientUnaryCall;
  acknowledgeJobLosses(argument: _weir_v1_AcknowledgeJobLossesRequest, callback: grpc.requestCallback<_weir_v1_AcknowledgeJobLossesResponse__Output>): grpc.ClientUnaryCall;
  
  AddController(argument: _weir_v1_AddControllerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AddControllerResponse__Output>): grpc.ClientUnaryCall;
  AddController(argument: _weir_v1_AddControllerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AddControllerResponse__Output>): grpc.ClientUnaryCall;
  AddController(argument: _weir_v1_AddControllerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AddControllerResponse__Output>): grpc.ClientUnaryCall;
  AddController(argument: _weir_v1_AddControllerRequest, callback: grpc.requestCallback<_weir_v1_AddControllerResponse__Output>): grpc.ClientUnaryCall;
  addController(argument: _weir_v1_AddControllerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AddControllerResponse__Output>): grpc.ClientUnaryCall;
  addController(argument: _weir_v1_AddControllerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AddControllerResponse__Output>): grpc.ClientUnaryCall;
  addController(argument: _weir_v1_AddControllerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AddControllerResponse__Output>): grpc.ClientUnaryCall;
  addController(argument: _weir_v1_AddControllerRequest, callback: grpc.requestCallback<_weir_v1_AddControllerResponse__Output>): grpc.ClientUnaryCall;
  
  AddPartitions(argument: _weir_v1_AddPartitionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AddPartitionsResponse__Output>): grpc.ClientUnaryCall;
  AddPartitions(argument: _weir_v1_AddPartitionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AddPartitionsResponse__Output>): grpc.ClientUnaryCall;
  AddPartitions(argument: _weir_v1_AddPartitionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AddPartitionsResponse__Output>): grpc.ClientUnaryCall;
  AddPartitions(argument: _weir_v1_AddPartitionsRequest, callback: grpc.requestCallback<_weir_v1_AddPartitionsResponse__Output>): grpc.ClientUnaryCall;
  addPartitions(argument: _weir_v1_AddPartitionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AddPartitionsResponse__Output>): grpc.ClientUnaryCall;
  addPartitions(argument: _weir_v1_AddPartitionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AddPartitionsResponse__Output>): grpc.ClientUnaryCall;
  addPartitions(argument: _weir_v1_AddPartitionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AddPartitionsResponse__Output>): grpc.ClientUnaryCall;
  addPartitions(argument: _weir_v1_AddPartitionsRequest, callback: grpc.requestCallback<_weir_v1_AddPartitionsResponse__Output>): grpc.ClientUnaryCall;
  
  AlterConfigs(argument: _weir_v1_AlterConfigsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterConfigsResponse__Output>): grpc.ClientUnaryCall;
  AlterConfigs(argument: _weir_v1_AlterConfigsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterConfigsResponse__Output>): grpc.ClientUnaryCall;
  AlterConfigs(argument: _weir_v1_AlterConfigsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterConfigsResponse__Output>): grpc.ClientUnaryCall;
  AlterConfigs(argument: _weir_v1_AlterConfigsRequest, callback: grpc.requestCallback<_weir_v1_AlterConfigsResponse__Output>): grpc.ClientUnaryCall;
  alterConfigs(argument: _weir_v1_AlterConfigsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterConfigsResponse__Output>): grpc.ClientUnaryCall;
  alterConfigs(argument: _weir_v1_AlterConfigsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterConfigsResponse__Output>): grpc.ClientUnaryCall;
  alterConfigs(argument: _weir_v1_AlterConfigsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterConfigsResponse__Output>): grpc.ClientUnaryCall;
  alterConfigs(argument: _weir_v1_AlterConfigsRequest, callback: grpc.requestCallback<_weir_v1_AlterConfigsResponse__Output>): grpc.ClientUnaryCall;
  
  AlterQuotas(argument: _weir_v1_AlterQuotasRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterQuotasResponse__Output>): grpc.ClientUnaryCall;
  AlterQuotas(argument: _weir_v1_AlterQuotasRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterQuotasResponse__Output>): grpc.ClientUnaryCall;
  AlterQuotas(argument: _weir_v1_AlterQuotasRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterQuotasResponse__Output>): grpc.ClientUnaryCall;
  AlterQuotas(argument: _weir_v1_AlterQuotasRequest, callback: grpc.requestCallback<_weir_v1_AlterQuotasResponse__Output>): grpc.ClientUnaryCall;
  alterQuotas(argument: _weir_v1_AlterQuotasRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterQuotasResponse__Output>): grpc.ClientUnaryCall;
  alterQuotas(argument: _weir_v1_AlterQuotasRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterQuotasResponse__Output>): grpc.ClientUnaryCall;
  alterQuotas(argument: _weir_v1_AlterQuotasRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterQuotasResponse__Output>): grpc.ClientUnaryCall;
  alterQuotas(argument: _weir_v1_AlterQuotasRequest, callback: grpc.requestCallback<_weir_v1_AlterQuotasResponse__Output>): grpc.ClientUnaryCall;
  
  AlterReplicationFactor(argument: _weir_v1_AlterReplicationFactorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  AlterReplicationFactor(argument: _weir_v1_AlterReplicationFactorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  AlterReplicationFactor(argument: _weir_v1_AlterReplicationFactorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  AlterReplicationFactor(argument: _weir_v1_AlterReplicationFactorRequest, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  alterReplicationFactor(argument: _weir_v1_AlterReplicationFactorRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  alterReplicationFactor(argument: _weir_v1_AlterReplicationFactorRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  alterReplicationFactor(argument: _weir_v1_AlterReplicationFactorRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  alterReplicationFactor(argument: _weir_v1_AlterReplicationFactorRequest, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  
  AlterUsers(argument: _weir_v1_AlterUsersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterUsersResponse__Output>): grpc.ClientUnaryCall;
  AlterUsers(argument: _weir_v1_AlterUsersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterUsersResponse__Output>): grpc.ClientUnaryCall;
  AlterUsers(argument: _weir_v1_AlterUsersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterUsersResponse__Output>): grpc.ClientUnaryCall;
  AlterUsers(argument: _weir_v1_AlterUsersRequest, callback: grpc.requestCallback<_weir_v1_AlterUsersResponse__Output>): grpc.ClientUnaryCall;
  alterUsers(argument: _weir_v1_AlterUsersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterUsersResponse__Output>): grpc.ClientUnaryCall;
  alterUsers(argument: _weir_v1_AlterUsersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterUsersResponse__Output>): grpc.ClientUnaryCall;
  alterUsers(argument: _weir_v1_AlterUsersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterUsersResponse__Output>): grpc.ClientUnaryCall;
  alterUsers(argument: _weir_v1_AlterUsersRequest, callback: grpc.requestCallback<_weir_v1_AlterUsersResponse__Output>): grpc.ClientUnaryCall;
  
  BackupQuorum(argument: _weir_v1_BackupQuorumRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_BackupQuorumResponse__Output>): grpc.ClientUnaryCall;
  BackupQuorum(argument: _weir_v1_BackupQuorumRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_BackupQuorumResponse__Output>): grpc.ClientUnaryCall;
  BackupQuorum(argument: _weir_v1_BackupQuorumRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_BackupQuorumResponse__Output>): grpc.ClientUnaryCall;
  BackupQuorum(argument: _weir_v1_BackupQuorumRequest, callback: grpc.requestCallback<_weir_v1_BackupQuorumResponse__Output>): grpc.ClientUnaryCall;
  backupQuorum(argument: _weir_v1_BackupQuorumRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_BackupQuorumResponse__Output>): grpc.ClientUnaryCall;
  backupQuorum(argument: _weir_v1_BackupQuorumRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_BackupQuorumResponse__Output>): grpc.ClientUnaryCall;
  backupQuorum(argument: _weir_v1_BackupQuorumRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_BackupQuorumResponse__Output>): grpc.ClientUnaryCall;
  backupQuorum(argument: _weir_v1_BackupQuorumRequest, callback: grpc.requestCallback<_weir_v1_BackupQuorumResponse__Output>): grpc.ClientUnaryCall;
  
  CheckStop(argument: _weir_v1_CheckStopRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  CheckStop(argument: _weir_v1_CheckStopRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  CheckStop(argument: _weir_v1_CheckStopRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  CheckStop(argument: _weir_v1_CheckStopRequest, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  checkStop(argument: _weir_v1_CheckStopRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  checkStop(argument: _weir_v1_CheckStopRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  checkStop(argument: _weir_v1_CheckStopRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  checkStop(argument: _weir_v1_CheckStopRequest, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  
  CreateAcls(argument: _weir_v1_CreateAclsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateAclsResponse__Output>): grpc.ClientUnaryCall;
  CreateAcls(argument: _weir_v1_CreateAclsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CreateAclsResponse__Output>): grpc.ClientUnaryCall;
  CreateAcls(argument: _weir_v1_CreateAclsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateAclsResponse__Output>): grpc.ClientUnaryCall;
  CreateAcls(argument: _weir_v1_CreateAclsRequest, callback: grpc.requestCallback<_weir_v1_CreateAclsResponse__Output>): grpc.ClientUnaryCall;
  createAcls(argument: _weir_v1_CreateAclsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateAclsResponse__Output>): grpc.ClientUnaryCall;
  createAcls(argument: _weir_v1_CreateAclsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CreateAclsResponse__Output>): grpc.ClientUnaryCall;
  createAcls(argument: _weir_v1_CreateAclsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateAclsResponse__Output>): grpc.ClientUnaryCall;
  createAcls(argument: _weir_v1_CreateAclsRequest, callback: grpc.requestCallback<_weir_v1_CreateAclsResponse__Output>): grpc.ClientUnaryCall;
  
  CreateTopics(argument: _weir_v1_CreateTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateTopicsResponse__Output>): grpc.ClientUnaryCall;
  CreateTopics(argument: _weir_v1_CreateTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CreateTopicsResponse__Output>): grpc.ClientUnaryCall;
  CreateTopics(argument: _weir_v1_CreateTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateTopicsResponse__Output>): grpc.ClientUnaryCall;
  CreateTopics(argument: _weir_v1_CreateTopicsRequest, callback: grpc.requestCallback<_weir_v1_CreateTopicsResponse__Output>): grpc.ClientUnaryCall;
  createTopics(argument: _weir_v1_CreateTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateTopicsResponse__Output>): grpc.ClientUnaryCall;
  createTopics(argument: _weir_v1_CreateTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CreateTopicsResponse__Output>): grpc.ClientUnaryCall;
  createTopics(argument: _weir_v1_CreateTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CreateTopicsResponse__Output>): grpc.ClientUnaryCall;
  createTopics(argument: _weir_v1_CreateTopicsRequest, callback: grpc.requestCallback<_weir_v1_CreateTopicsResponse__Output>): grpc.ClientUnaryCall;
  
  DecommissionBroker(argument: _weir_v1_DecommissionBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DecommissionBrokerResponse__Output>): grpc.ClientUnaryCall;
  DecommissionBroker(argument: _weir_v1_DecommissionBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DecommissionBrokerResponse__Output>): grpc.ClientUnaryCall;
  DecommissionBroker(argument: _weir_v1_DecommissionBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DecommissionBrokerResponse__Output>): grpc.ClientUnaryCall;
  DecommissionBroker(argument: _weir_v1_DecommissionBrokerRequest, callback: grpc.requestCallback<_weir_v1_DecommissionBrokerResponse__Output>): grpc.ClientUnaryCall;
  decommissionBroker(argument: _weir_v1_DecommissionBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DecommissionBrokerResponse__Output>): grpc.ClientUnaryCall;
  decommissionBroker(argument: _weir_v1_DecommissionBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DecommissionBrokerResponse__Output>): grpc.ClientUnaryCall;
  decommissionBroker(argument: _weir_v1_DecommissionBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DecommissionBrokerResponse__Output>): grpc.ClientUnaryCall;
  decommissionBroker(argument: _weir_v1_DecommissionBrokerRequest, callback: grpc.requestCallback<_weir_v1_DecommissionBrokerResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteAcls(argument: _weir_v1_DeleteAclsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteAclsResponse__Output>): grpc.ClientUnaryCall;
  DeleteAcls(argument: _weir_v1_DeleteAclsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteAclsResponse__Output>): grpc.ClientUnaryCall;
  DeleteAcls(argument: _weir_v1_DeleteAclsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteAclsResponse__Output>): grpc.ClientUnaryCall;
  DeleteAcls(argument: _weir_v1_DeleteAclsRequest, callback: grpc.requestCallback<_weir_v1_DeleteAclsResponse__Output>): grpc.ClientUnaryCall;
  deleteAcls(argument: _weir_v1_DeleteAclsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteAclsResponse__Output>): grpc.ClientUnaryCall;
  deleteAcls(argument: _weir_v1_DeleteAclsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteAclsResponse__Output>): grpc.ClientUnaryCall;
  deleteAcls(argument: _weir_v1_DeleteAclsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteAclsResponse__Output>): grpc.ClientUnaryCall;
  deleteAcls(argument: _weir_v1_DeleteAclsRequest, callback: grpc.requestCallback<_weir_v1_DeleteAclsResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteTopics(argument: _weir_v1_DeleteTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteTopicsResponse__Output>): grpc.ClientUnaryCall;
  DeleteTopics(argument: _weir_v1_DeleteTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteTopicsResponse__Output>): grpc.ClientUnaryCall;
  DeleteTopics(argument: _weir_v1_DeleteTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteTopicsResponse__Output>): grpc.ClientUnaryCall;
  DeleteTopics(argument: _weir_v1_DeleteTopicsRequest, callback: grpc.requestCallback<_weir_v1_DeleteTopicsResponse__Output>): grpc.ClientUnaryCall;
  deleteTopics(argument: _weir_v1_DeleteTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteTopicsResponse__Output>): grpc.ClientUnaryCall;
  deleteTopics(argument: _weir_v1_DeleteTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteTopicsResponse__Output>): grpc.ClientUnaryCall;
  deleteTopics(argument: _weir_v1_DeleteTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteTopicsResponse__Output>): grpc.ClientUnaryCall;
  deleteTopics(argument: _weir_v1_DeleteTopicsRequest, callback: grpc.requestCallback<_weir_v1_DeleteTopicsResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeAcls(argument: _weir_v1_DescribeAclsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeAclsResponse__Output>): grpc.ClientUnaryCall;
  DescribeAcls(argument: _weir_v1_DescribeAclsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeAclsResponse__Output>): grpc.ClientUnaryCall;
  DescribeAcls(argument: _weir_v1_DescribeAclsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeAclsResponse__Output>): grpc.ClientUnaryCall;
  DescribeAcls(argument: _weir_v1_DescribeAclsRequest, callback: grpc.requestCallback<_weir_v1_DescribeAclsResponse__Output>): grpc.ClientUnaryCall;
  describeAcls(argument: _weir_v1_DescribeAclsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeAclsResponse__Output>): grpc.ClientUnaryCall;
  describeAcls(argument: _weir_v1_DescribeAclsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeAclsResponse__Output>): grpc.ClientUnaryCall;
  describeAcls(argument: _weir_v1_DescribeAclsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeAclsResponse__Output>): grpc.ClientUnaryCall;
  describeAcls(argument: _weir_v1_DescribeAclsRequest, callback: grpc.requestCallback<_weir_v1_DescribeAclsResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeCluster(argument: _weir_v1_DescribeClusterRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeClusterResponse__Output>): grpc.ClientUnaryCall;
  DescribeCluster(argument: _weir_v1_DescribeClusterRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeClusterResponse__Output>): grpc.ClientUnaryCall;
  DescribeCluster(argument: _weir_v1_DescribeClusterRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeClusterResponse__Output>): grpc.ClientUnaryCall;
  DescribeCluster(argument: _weir_v1_DescribeClusterRequest, callback: grpc.requestCallback<_weir_v1_DescribeClusterResponse__Output>): grpc.ClientUnaryCall;
  describeCluster(argument: _weir_v1_DescribeClusterRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeClusterResponse__Output>): grpc.ClientUnaryCall;
  describeCluster(argument: _weir_v1_DescribeClusterRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeClusterResponse__Output>): grpc.ClientUnaryCall;
  describeCluster(argument: _weir_v1_DescribeClusterRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeClusterResponse__Output>): grpc.ClientUnaryCall;
  describeCluster(argument: _weir_v1_DescribeClusterRequest, callback: grpc.requestCallback<_weir_v1_DescribeClusterResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeConfigs(argument: _weir_v1_DescribeConfigsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeConfigsResponse__Output>): grpc.ClientUnaryCall;
  DescribeConfigs(argument: _weir_v1_DescribeConfigsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeConfigsResponse__Output>): grpc.ClientUnaryCall;
  DescribeConfigs(argument: _weir_v1_DescribeConfigsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeConfigsResponse__Output>): grpc.ClientUnaryCall;
  DescribeConfigs(argument: _weir_v1_DescribeConfigsRequest, callback: grpc.requestCallback<_weir_v1_DescribeConfigsResponse__Output>): grpc.ClientUnaryCall;
  describeConfigs(argument: _weir_v1_DescribeConfigsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeConfigsResponse__Output>): grpc.ClientUnaryCall;
  describeConfigs(argument: _weir_v1_DescribeConfigsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeConfigsResponse__Output>): grpc.ClientUnaryCall;
  describeConfigs(argument: _weir_v1_DescribeConfigsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeConfigsResponse__Output>): grpc.ClientUnaryCall;
  describeConfigs(argument: _weir_v1_DescribeConfigsRequest, callback: grpc.requestCallback<_weir_v1_DescribeConfigsResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeQuorum(argument: _weir_v1_DescribeQuorumRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQuorumResponse__Output>): grpc.ClientUnaryCall;
  DescribeQuorum(argument: _weir_v1_DescribeQuorumRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeQuorumResponse__Output>): grpc.ClientUnaryCall;
  DescribeQuorum(argument: _weir_v1_DescribeQuorumRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQuorumResponse__Output>): grpc.ClientUnaryCall;
  DescribeQuorum(argument: _weir_v1_DescribeQuorumRequest, callback: grpc.requestCallback<_weir_v1_DescribeQuorumResponse__Output>): grpc.ClientUnaryCall;
  describeQuorum(argument: _weir_v1_DescribeQuorumRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQuorumResponse__Output>): grpc.ClientUnaryCall;
  describeQuorum(argument: _weir_v1_DescribeQuorumRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeQuorumResponse__Output>): grpc.ClientUnaryCall;
  describeQuorum(argument: _weir_v1_DescribeQuorumRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQuorumResponse__Output>): grpc.ClientUnaryCall;
  describeQuorum(argument: _weir_v1_DescribeQuorumRequest, callback: grpc.requestCallback<_weir_v1_DescribeQuorumResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeQuotas(argument: _weir_v1_DescribeQuotasRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQuotasResponse__Output>): grpc.ClientUnaryCall;
  DescribeQuotas(argument: _weir_v1_DescribeQuotasRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeQuotasResponse__Output>): grpc.ClientUnaryCall;
  DescribeQuotas(argument: _weir_v1_DescribeQuotasRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQuotasResponse__Output>): grpc.ClientUnaryCall;
  DescribeQuotas(argument: _weir_v1_DescribeQuotasRequest, callback: grpc.requestCallback<_weir_v1_DescribeQuotasResponse__Output>): grpc.ClientUnaryCall;
  describeQuotas(argument: _weir_v1_DescribeQuotasRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQuotasResponse__Output>): grpc.ClientUnaryCall;
  describeQuotas(argument: _weir_v1_DescribeQuotasRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeQuotasResponse__Output>): grpc.ClientUnaryCall;
  describeQuotas(argument: _weir_v1_DescribeQuotasRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQuotasResponse__Output>): grpc.ClientUnaryCall;
  describeQuotas(argument: _weir_v1_DescribeQuotasRequest, callback: grpc.requestCallback<_weir_v1_DescribeQuotasResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeTopics(argument: _weir_v1_DescribeTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeTopicsResponse__Output>): grpc.ClientUnaryCall;
  DescribeTopics(argument: _weir_v1_DescribeTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeTopicsResponse__Output>): grpc.ClientUnaryCall;
  DescribeTopics(argument: _weir_v1_DescribeTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeTopicsResponse__Output>): grpc.ClientUnaryCall;
  DescribeTopics(argument: _weir_v1_DescribeTopicsRequest, callback: grpc.requestCallback<_weir_v1_DescribeTopicsResponse__Output>): grpc.ClientUnaryCall;
  describeTopics(argument: _weir_v1_DescribeTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeTopicsResponse__Output>): grpc.ClientUnaryCall;
  describeTopics(argument: _weir_v1_DescribeTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeTopicsResponse__Output>): grpc.ClientUnaryCall;
  describeTopics(argument: _weir_v1_DescribeTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeTopicsResponse__Output>): grpc.ClientUnaryCall;
  describeTopics(argument: _weir_v1_DescribeTopicsRequest, callback: grpc.requestCallback<_weir_v1_DescribeTopicsResponse__Output>): grpc.ClientUnaryCall;
  
  DrainBroker(argument: _weir_v1_DrainBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DrainBrokerResponse__Output>): grpc.ClientUnaryCall;
  DrainBroker(argument: _weir_v1_DrainBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DrainBrokerResponse__Output>): grpc.ClientUnaryCall;
  DrainBroker(argument: _weir_v1_DrainBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DrainBrokerResponse__Output>): grpc.ClientUnaryCall;
  DrainBroker(argument: _weir_v1_DrainBrokerRequest, callback: grpc.requestCallback<_weir_v1_DrainBrokerResponse__Output>): grpc.ClientUnaryCall;
  drainBroker(argument: _weir_v1_DrainBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DrainBrokerResponse__Output>): grpc.ClientUnaryCall;
  drainBroker(argument: _weir_v1_DrainBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DrainBrokerResponse__Output>): grpc.ClientUnaryCall;
  drainBroker(argument: _weir_v1_DrainBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DrainBrokerResponse__Output>): grpc.ClientUnaryCall;
  drainBroker(argument: _weir_v1_DrainBrokerRequest, callback: grpc.requestCallback<_weir_v1_DrainBrokerResponse__Output>): grpc.ClientUnaryCall;
  
  ElectLeaders(argument: _weir_v1_ElectLeadersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ElectLeadersResponse__Output>): grpc.ClientUnaryCall;
  ElectLeaders(argument: _weir_v1_ElectLeadersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ElectLeadersResponse__Output>): grpc.ClientUnaryCall;
  ElectLeaders(argument: _weir_v1_ElectLeadersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ElectLeadersResponse__Output>): grpc.ClientUnaryCall;
  ElectLeaders(argument: _weir_v1_ElectLeadersRequest, callback: grpc.requestCallback<_weir_v1_ElectLeadersResponse__Output>): grpc.ClientUnaryCall;
  electLeaders(argument: _weir_v1_ElectLeadersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ElectLeadersResponse__Output>): grpc.ClientUnaryCall;
  electLeaders(argument: _weir_v1_ElectLeadersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ElectLeadersResponse__Output>): grpc.ClientUnaryCall;
  electLeaders(argument: _weir_v1_ElectLeadersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ElectLeadersResponse__Output>): grpc.ClientUnaryCall;
  electLeaders(argument: _weir_v1_ElectLeadersRequest, callback: grpc.requestCallback<_weir_v1_ElectLeadersResponse__Output>): grpc.ClientUnaryCall;
  
  ElectUncleanLeader(argument: _weir_v1_ElectUncleanLeaderRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ElectUncleanLeaderResponse__Output>): grpc.ClientUnaryCall;
  ElectUncleanLeader(argument: _weir_v1_ElectUncleanLeaderRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ElectUncleanLeaderResponse__Output>): grpc.ClientUnaryCall;
  ElectUncleanLeader(argument: _weir_v1_ElectUncleanLeaderRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ElectUncleanLeaderResponse__Output>): grpc.ClientUnaryCall;
  ElectUncleanLeader(argument: _weir_v1_ElectUncleanLeaderRequest, callback: grpc.requestCallback<_weir_v1_ElectUncleanLeaderResponse__Output>): grpc.ClientUnaryCall;
  electUncleanLeader(argument: _weir_v1_ElectUncleanLeaderRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ElectUncleanLeaderResponse__Output>): grpc.ClientUnaryCall;
  electUncleanLeader(argument: _weir_v1_ElectUncleanLeaderRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ElectUncleanLeaderResponse__Output>): grpc.ClientUnaryCall;
  electUncleanLeader(argument: _weir_v1_ElectUncleanLeaderRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ElectUncleanLeaderResponse__Output>): grpc.ClientUnaryCall;
  electUncleanLeader(argument: _weir_v1_ElectUncleanLeaderRequest, callback: grpc.requestCallback<_weir_v1_ElectUncleanLeaderResponse__Output>): grpc.ClientUnaryCall;
  
  ExecuteBalance(argument: _weir_v1_BalanceRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  ExecuteBalance(argument: _weir_v1_BalanceRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  ExecuteBalance(argument: _weir_v1_BalanceRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  ExecuteBalance(argument: _weir_v1_BalanceRequest, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  executeBalance(argument: _weir_v1_BalanceRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  executeBalance(argument: _weir_v1_BalanceRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  executeBalance(argument: _weir_v1_BalanceRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  executeBalance(argument: _weir_v1_BalanceRequest, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  
  ExplainAccess(argument: _weir_v1_ExplainAccessRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExplainAccessResponse__Output>): grpc.ClientUnaryCall;
  ExplainAccess(argument: _weir_v1_ExplainAccessRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ExplainAccessResponse__Output>): grpc.ClientUnaryCall;
  ExplainAccess(argument: _weir_v1_ExplainAccessRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExplainAccessResponse__Output>): grpc.ClientUnaryCall;
  ExplainAccess(argument: _weir_v1_ExplainAccessRequest, callback: grpc.requestCallback<_weir_v1_ExplainAccessResponse__Output>): grpc.ClientUnaryCall;
  explainAccess(argument: _weir_v1_ExplainAccessRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExplainAccessResponse__Output>): grpc.ClientUnaryCall;
  explainAccess(argument: _weir_v1_ExplainAccessRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ExplainAccessResponse__Output>): grpc.ClientUnaryCall;
  explainAccess(argument: _weir_v1_ExplainAccessRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExplainAccessResponse__Output>): grpc.ClientUnaryCall;
  explainAccess(argument: _weir_v1_ExplainAccessRequest, callback: grpc.requestCallback<_weir_v1_ExplainAccessResponse__Output>): grpc.ClientUnaryCall;
  
  FinalizeUpgrade(argument: _weir_v1_FinalizeUpgradeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FinalizeUpgradeResponse__Output>): grpc.ClientUnaryCall;
  FinalizeUpgrade(argument: _weir_v1_FinalizeUpgradeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_FinalizeUpgradeResponse__Output>): grpc.ClientUnaryCall;
  FinalizeUpgrade(argument: _weir_v1_FinalizeUpgradeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FinalizeUpgradeResponse__Output>): grpc.ClientUnaryCall;
  FinalizeUpgrade(argument: _weir_v1_FinalizeUpgradeRequest, callback: grpc.requestCallback<_weir_v1_FinalizeUpgradeResponse__Output>): grpc.ClientUnaryCall;
  finalizeUpgrade(argument: _weir_v1_FinalizeUpgradeRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FinalizeUpgradeResponse__Output>): grpc.ClientUnaryCall;
  finalizeUpgrade(argument: _weir_v1_FinalizeUpgradeRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_FinalizeUpgradeResponse__Output>): grpc.ClientUnaryCall;
  finalizeUpgrade(argument: _weir_v1_FinalizeUpgradeRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FinalizeUpgradeResponse__Output>): grpc.ClientUnaryCall;
  finalizeUpgrade(argument: _weir_v1_FinalizeUpgradeRequest, callback: grpc.requestCallback<_weir_v1_FinalizeUpgradeResponse__Output>): grpc.ClientUnaryCall;
  
  ListConfigResources(argument: _weir_v1_ListConfigResourcesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListConfigResourcesResponse__Output>): grpc.ClientUnaryCall;
  ListConfigResources(argument: _weir_v1_ListConfigResourcesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListConfigResourcesResponse__Output>): grpc.ClientUnaryCall;
  ListConfigResources(argument: _weir_v1_ListConfigResourcesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListConfigResourcesResponse__Output>): grpc.ClientUnaryCall;
  ListConfigResources(argument: _weir_v1_ListConfigResourcesRequest, callback: grpc.requestCallback<_weir_v1_ListConfigResourcesResponse__Output>): grpc.ClientUnaryCall;
  listConfigResources(argument: _weir_v1_ListConfigResourcesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListConfigResourcesResponse__Output>): grpc.ClientUnaryCall;
  listConfigResources(argument: _weir_v1_ListConfigResourcesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListConfigResourcesResponse__Output>): grpc.ClientUnaryCall;
  listConfigResources(argument: _weir_v1_ListConfigResourcesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListConfigResourcesResponse__Output>): grpc.ClientUnaryCall;
  listConfigResources(argument: _weir_v1_ListConfigResourcesRequest, callback: grpc.requestCallback<_weir_v1_ListConfigResourcesResponse__Output>): grpc.ClientUnaryCall;
  
  ListDataLosses(argument: _weir_v1_ListDataLossesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DataLossList__Output>): grpc.ClientUnaryCall;
  ListDataLosses(argument: _weir_v1_ListDataLossesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DataLossList__Output>): grpc.ClientUnaryCall;
  ListDataLosses(argument: _weir_v1_ListDataLossesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DataLossList__Output>): grpc.ClientUnaryCall;
  ListDataLosses(argument: _weir_v1_ListDataLossesRequest, callback: grpc.requestCallback<_weir_v1_DataLossList__Output>): grpc.ClientUnaryCall;
  listDataLosses(argument: _weir_v1_ListDataLossesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DataLossList__Output>): grpc.ClientUnaryCall;
  listDataLosses(argument: _weir_v1_ListDataLossesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DataLossList__Output>): grpc.ClientUnaryCall;
  listDataLosses(argument: _weir_v1_ListDataLossesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DataLossList__Output>): grpc.ClientUnaryCall;
  listDataLosses(argument: _weir_v1_ListDataLossesRequest, callback: grpc.requestCallback<_weir_v1_DataLossList__Output>): grpc.ClientUnaryCall;
  
  ListDeletedTopics(argument: _weir_v1_ListDeletedTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  ListDeletedTopics(argument: _weir_v1_ListDeletedTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  ListDeletedTopics(argument: _weir_v1_ListDeletedTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  ListDeletedTopics(argument: _weir_v1_ListDeletedTopicsRequest, callback: grpc.requestCallback<_weir_v1_ListDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  listDeletedTopics(argument: _weir_v1_ListDeletedTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  listDeletedTopics(argument: _weir_v1_ListDeletedTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  listDeletedTopics(argument: _weir_v1_ListDeletedTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  listDeletedTopics(argument: _weir_v1_ListDeletedTopicsRequest, callback: grpc.requestCallback<_weir_v1_ListDeletedTopicsResponse__Output>): grpc.ClientUnaryCall;
  
  ListHistory(argument: _weir_v1_ListHistoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListHistoryResponse__Output>): grpc.ClientUnaryCall;
  ListHistory(argument: _weir_v1_ListHistoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListHistoryResponse__Output>): grpc.ClientUnaryCall;
  ListHistory(argument: _weir_v1_ListHistoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListHistoryResponse__Output>): grpc.ClientUnaryCall;
  ListHistory(argument: _weir_v1_ListHistoryRequest, callback: grpc.requestCallback<_weir_v1_ListHistoryResponse__Output>): grpc.ClientUnaryCall;
  listHistory(argument: _weir_v1_ListHistoryRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListHistoryResponse__Output>): grpc.ClientUnaryCall;
  listHistory(argument: _weir_v1_ListHistoryRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListHistoryResponse__Output>): grpc.ClientUnaryCall;
  listHistory(argument: _weir_v1_ListHistoryRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListHistoryResponse__Output>): grpc.ClientUnaryCall;
  listHistory(argument: _weir_v1_ListHistoryRequest, callback: grpc.requestCallback<_weir_v1_ListHistoryResponse__Output>): grpc.ClientUnaryCall;
  
  ListJobLosses(argument: _weir_v1_ListJobLossesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_JobLossList__Output>): grpc.ClientUnaryCall;
  ListJobLosses(argument: _weir_v1_ListJobLossesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_JobLossList__Output>): grpc.ClientUnaryCall;
  ListJobLosses(argument: _weir_v1_ListJobLossesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_JobLossList__Output>): grpc.ClientUnaryCall;
  ListJobLosses(argument: _weir_v1_ListJobLossesRequest, callback: grpc.requestCallback<_weir_v1_JobLossList__Output>): grpc.ClientUnaryCall;
  listJobLosses(argument: _weir_v1_ListJobLossesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_JobLossList__Output>): grpc.ClientUnaryCall;
  listJobLosses(argument: _weir_v1_ListJobLossesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_JobLossList__Output>): grpc.ClientUnaryCall;
  listJobLosses(argument: _weir_v1_ListJobLossesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_JobLossList__Output>): grpc.ClientUnaryCall;
  listJobLosses(argument: _weir_v1_ListJobLossesRequest, callback: grpc.requestCallback<_weir_v1_JobLossList__Output>): grpc.ClientUnaryCall;
  
  ListMoves(argument: _weir_v1_ListMovesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  ListMoves(argument: _weir_v1_ListMovesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  ListMoves(argument: _weir_v1_ListMovesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  ListMoves(argument: _weir_v1_ListMovesRequest, callback: grpc.requestCallback<_weir_v1_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  listMoves(argument: _weir_v1_ListMovesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  listMoves(argument: _weir_v1_ListMovesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  listMoves(argument: _weir_v1_ListMovesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  listMoves(argument: _weir_v1_ListMovesRequest, callback: grpc.requestCallback<_weir_v1_ListMovesResponse__Output>): grpc.ClientUnaryCall;
  
  ListPartitions(argument: _weir_v1_ListPartitionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListPartitionsResponse__Output>): grpc.ClientUnaryCall;
  ListPartitions(argument: _weir_v1_ListPartitionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListPartitionsResponse__Output>): grpc.ClientUnaryCall;
  ListPartitions(argument: _weir_v1_ListPartitionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListPartitionsResponse__Output>): grpc.ClientUnaryCall;
  ListPartitions(argument: _weir_v1_ListPartitionsRequest, callback: grpc.requestCallback<_weir_v1_ListPartitionsResponse__Output>): grpc.ClientUnaryCall;
  listPartitions(argument: _weir_v1_ListPartitionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListPartitionsResponse__Output>): grpc.ClientUnaryCall;
  listPartitions(argument: _weir_v1_ListPartitionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListPartitionsResponse__Output>): grpc.ClientUnaryCall;
  listPartitions(argument: _weir_v1_ListPartitionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListPartitionsResponse__Output>): grpc.ClientUnaryCall;
  listPartitions(argument: _weir_v1_ListPartitionsRequest, callback: grpc.requestCallback<_weir_v1_ListPartitionsResponse__Output>): grpc.ClientUnaryCall;
  
  ListTopics(argument: _weir_v1_ListTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListTopicsResponse__Output>): grpc.ClientUnaryCall;
  ListTopics(argument: _weir_v1_ListTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListTopicsResponse__Output>): grpc.ClientUnaryCall;
  ListTopics(argument: _weir_v1_ListTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListTopicsResponse__Output>): grpc.ClientUnaryCall;
  ListTopics(argument: _weir_v1_ListTopicsRequest, callback: grpc.requestCallback<_weir_v1_ListTopicsResponse__Output>): grpc.ClientUnaryCall;
  listTopics(argument: _weir_v1_ListTopicsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListTopicsResponse__Output>): grpc.ClientUnaryCall;
  listTopics(argument: _weir_v1_ListTopicsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListTopicsResponse__Output>): grpc.ClientUnaryCall;
  listTopics(argument: _weir_v1_ListTopicsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListTopicsResponse__Output>): grpc.ClientUnaryCall;
  listTopics(argument: _weir_v1_ListTopicsRequest, callback: grpc.requestCallback<_weir_v1_ListTopicsResponse__Output>): grpc.ClientUnaryCall;
  
  ListUsers(argument: _weir_v1_ListUsersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  ListUsers(argument: _weir_v1_ListUsersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  ListUsers(argument: _weir_v1_ListUsersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  ListUsers(argument: _weir_v1_ListUsersRequest, callback: grpc.requestCallback<_weir_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  listUsers(argument: _weir_v1_ListUsersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  listUsers(argument: _weir_v1_ListUsersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  listUsers(argument: _weir_v1_ListUsersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  listUsers(argument: _weir_v1_ListUsersRequest, callback: grpc.requestCallback<_weir_v1_ListUsersResponse__Output>): grpc.ClientUnaryCall;
  
  MovePartitions(argument: _weir_v1_MovePartitionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePartitionsResponse__Output>): grpc.ClientUnaryCall;
  MovePartitions(argument: _weir_v1_MovePartitionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MovePartitionsResponse__Output>): grpc.ClientUnaryCall;
  MovePartitions(argument: _weir_v1_MovePartitionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePartitionsResponse__Output>): grpc.ClientUnaryCall;
  MovePartitions(argument: _weir_v1_MovePartitionsRequest, callback: grpc.requestCallback<_weir_v1_MovePartitionsResponse__Output>): grpc.ClientUnaryCall;
  movePartitions(argument: _weir_v1_MovePartitionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePartitionsResponse__Output>): grpc.ClientUnaryCall;
  movePartitions(argument: _weir_v1_MovePartitionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MovePartitionsResponse__Output>): grpc.ClientUnaryCall;
  movePartitions(argument: _weir_v1_MovePartitionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePartitionsResponse__Output>): grpc.ClientUnaryCall;
  movePartitions(argument: _weir_v1_MovePartitionsRequest, callback: grpc.requestCallback<_weir_v1_MovePartitionsResponse__Output>): grpc.ClientUnaryCall;
  
  PlanBalance(argument: _weir_v1_BalanceRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  PlanBalance(argument: _weir_v1_BalanceRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  PlanBalance(argument: _weir_v1_BalanceRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  PlanBalance(argument: _weir_v1_BalanceRequest, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  planBalance(argument: _weir_v1_BalanceRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  planBalance(argument: _weir_v1_BalanceRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  planBalance(argument: _weir_v1_BalanceRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  planBalance(argument: _weir_v1_BalanceRequest, callback: grpc.requestCallback<_weir_v1_MovePlan__Output>): grpc.ClientUnaryCall;
  
  PurgeDeletedTopic(argument: _weir_v1_PurgeDeletedTopicRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PurgeDeletedTopicResponse__Output>): grpc.ClientUnaryCall;
  PurgeDeletedTopic(argument: _weir_v1_PurgeDeletedTopicRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PurgeDeletedTopicResponse__Output>): grpc.ClientUnaryCall;
  PurgeDeletedTopic(argument: _weir_v1_PurgeDeletedTopicRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PurgeDeletedTopicResponse__Output>): grpc.ClientUnaryCall;
  PurgeDeletedTopic(argument: _weir_v1_PurgeDeletedTopicRequest, callback: grpc.requestCallback<_weir_v1_PurgeDeletedTopicResponse__Output>): grpc.ClientUnaryCall;
  purgeDeletedTopic(argument: _weir_v1_PurgeDeletedTopicRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PurgeDeletedTopicResponse__Output>): grpc.ClientUnaryCall;
  purgeDeletedTopic(argument: _weir_v1_PurgeDeletedTopicRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PurgeDeletedTopicResponse__Output>): grpc.ClientUnaryCall;
  purgeDeletedTopic(argument: _weir_v1_PurgeDeletedTopicRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PurgeDeletedTopicResponse__Output>): grpc.ClientUnaryCall;
  purgeDeletedTopic(argument: _weir_v1_PurgeDeletedTopicRequest, callback: grpc.requestCallback<_weir_v1_PurgeDeletedTopicResponse__Output>): grpc.ClientUnaryCall;
  
  RemoveController(argument: _weir_v1_RemoveControllerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RemoveControllerResponse__Output>): grpc.ClientUnaryCall;
  RemoveController(argument: _weir_v1_RemoveControllerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RemoveControllerResponse__Output>): grpc.ClientUnaryCall;
  RemoveController(argument: _weir_v1_RemoveControllerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RemoveControllerResponse__Output>): grpc.ClientUnaryCall;
  RemoveController(argument: _weir_v1_RemoveControllerRequest, callback: grpc.requestCallback<_weir_v1_RemoveControllerResponse__Output>): grpc.ClientUnaryCall;
  removeController(argument: _weir_v1_RemoveControllerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RemoveControllerResponse__Output>): grpc.ClientUnaryCall;
  removeController(argument: _weir_v1_RemoveControllerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RemoveControllerResponse__Output>): grpc.ClientUnaryCall;
  removeController(argument: _weir_v1_RemoveControllerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RemoveControllerResponse__Output>): grpc.ClientUnaryCall;
  removeController(argument: _weir_v1_RemoveControllerRequest, callback: grpc.requestCallback<_weir_v1_RemoveControllerResponse__Output>): grpc.ClientUnaryCall;
  
  ReserveStop(argument: _weir_v1_CheckStopRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  ReserveStop(argument: _weir_v1_CheckStopRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  ReserveStop(argument: _weir_v1_CheckStopRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  ReserveStop(argument: _weir_v1_CheckStopRequest, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  reserveStop(argument: _weir_v1_CheckStopRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  reserveStop(argument: _weir_v1_CheckStopRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  reserveStop(argument: _weir_v1_CheckStopRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  reserveStop(argument: _weir_v1_CheckStopRequest, callback: grpc.requestCallback<_weir_v1_CheckStopResponse__Output>): grpc.ClientUnaryCall;
  
  ResumeBroker(argument: _weir_v1_ResumeBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResumeBrokerResponse__Output>): grpc.ClientUnaryCall;
  ResumeBroker(argument: _weir_v1_ResumeBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ResumeBrokerResponse__Output>): grpc.ClientUnaryCall;
  ResumeBroker(argument: _weir_v1_ResumeBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResumeBrokerResponse__Output>): grpc.ClientUnaryCall;
  ResumeBroker(argument: _weir_v1_ResumeBrokerRequest, callback: grpc.requestCallback<_weir_v1_ResumeBrokerResponse__Output>): grpc.ClientUnaryCall;
  resumeBroker(argument: _weir_v1_ResumeBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResumeBrokerResponse__Output>): grpc.ClientUnaryCall;
  resumeBroker(argument: _weir_v1_ResumeBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ResumeBrokerResponse__Output>): grpc.ClientUnaryCall;
  resumeBroker(argument: _weir_v1_ResumeBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResumeBrokerResponse__Output>): grpc.ClientUnaryCall;
  resumeBroker(argument: _weir_v1_ResumeBrokerRequest, callback: grpc.requestCallback<_weir_v1_ResumeBrokerResponse__Output>): grpc.ClientUnaryCall;
  
  TransferLeadership(argument: _weir_v1_TransferLeadershipRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  TransferLeadership(argument: _weir_v1_TransferLeadershipRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  TransferLeadership(argument: _weir_v1_TransferLeadershipRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  TransferLeadership(argument: _weir_v1_TransferLeadershipRequest, callback: grpc.requestCallback<_weir_v1_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  transferLeadership(argument: _weir_v1_TransferLeadershipRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  transferLeadership(argument: _weir_v1_TransferLeadershipRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  transferLeadership(argument: _weir_v1_TransferLeadershipRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  transferLeadership(argument: _weir_v1_TransferLeadershipRequest, callback: grpc.requestCallback<_weir_v1_TransferLeadershipResponse__Output>): grpc.ClientUnaryCall;
  
  UndeleteTopic(argument: _weir_v1_UndeleteTopicRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UndeleteTopicResponse__Output>): grpc.ClientUnaryCall;
  UndeleteTopic(argument: _weir_v1_UndeleteTopicRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_UndeleteTopicResponse__Output>): grpc.ClientUnaryCall;
  UndeleteTopic(argument: _weir_v1_UndeleteTopicRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UndeleteTopicResponse__Output>): grpc.ClientUnaryCall;
  UndeleteTopic(argument: _weir_v1_UndeleteTopicRequest, callback: grpc.requestCallback<_weir_v1_UndeleteTopicResponse__Output>): grpc.ClientUnaryCall;
  undeleteTopic(argument: _weir_v1_UndeleteTopicRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UndeleteTopicResponse__Output>): grpc.ClientUnaryCall;
  undeleteTopic(argument: _weir_v1_UndeleteTopicRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_UndeleteTopicResponse__Output>): grpc.ClientUnaryCall;
  undeleteTopic(argument: _weir_v1_UndeleteTopicRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UndeleteTopicResponse__Output>): grpc.ClientUnaryCall;
  undeleteTopic(argument: _weir_v1_UndeleteTopicRequest, callback: grpc.requestCallback<_weir_v1_UndeleteTopicResponse__Output>): grpc.ClientUnaryCall;
  
  UnregisterBroker(argument: _weir_v1_UnregisterBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UnregisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  UnregisterBroker(argument: _weir_v1_UnregisterBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_UnregisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  UnregisterBroker(argument: _weir_v1_UnregisterBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UnregisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  UnregisterBroker(argument: _weir_v1_UnregisterBrokerRequest, callback: grpc.requestCallback<_weir_v1_UnregisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  unregisterBroker(argument: _weir_v1_UnregisterBrokerRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UnregisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  unregisterBroker(argument: _weir_v1_UnregisterBrokerRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_UnregisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  unregisterBroker(argument: _weir_v1_UnregisterBrokerRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_UnregisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  unregisterBroker(argument: _weir_v1_UnregisterBrokerRequest, callback: grpc.requestCallback<_weir_v1_UnregisterBrokerResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface AdminHandlers extends grpc.UntypedServiceImplementation {
  AcknowledgeDataLosses: grpc.handleUnaryCall<_weir_v1_AcknowledgeDataLossesRequest__Output, _weir_v1_AcknowledgeDataLossesResponse>;
  
  AcknowledgeJobLosses: grpc.handleUnaryCall<_weir_v1_AcknowledgeJobLossesRequest__Output, _weir_v1_AcknowledgeJobLossesResponse>;
  
  AddController: grpc.handleUnaryCall<_weir_v1_AddControllerRequest__Output, _weir_v1_AddControllerResponse>;
  
  AddPartitions: grpc.handleUnaryCall<_weir_v1_AddPartitionsRequest__Output, _weir_v1_AddPartitionsResponse>;
  
  AlterConfigs: grpc.handleUnaryCall<_weir_v1_AlterConfigsRequest__Output, _weir_v1_AlterConfigsResponse>;
  
  AlterQuotas: grpc.handleUnaryCall<_weir_v1_AlterQuotasRequest__Output, _weir_v1_AlterQuotasResponse>;
  
  AlterReplicationFactor: grpc.handleUnaryCall<_weir_v1_AlterReplicationFactorRequest__Output, _weir_v1_MovePlan>;
  
  AlterUsers: grpc.handleUnaryCall<_weir_v1_AlterUsersRequest__Output, _weir_v1_AlterUsersResponse>;
  
  BackupQuorum: grpc.handleUnaryCall<_weir_v1_BackupQuorumRequest__Output, _weir_v1_BackupQuorumResponse>;
  
  CheckStop: grpc.handleUnaryCall<_weir_v1_CheckStopRequest__Output, _weir_v1_CheckStopResponse>;
  
  CreateAcls: grpc.handleUnaryCall<_weir_v1_CreateAclsRequest__Output, _weir_v1_CreateAclsResponse>;
  
  CreateTopics: grpc.handleUnaryCall<_weir_v1_CreateTopicsRequest__Output, _weir_v1_CreateTopicsResponse>;
  
  DecommissionBroker: grpc.handleUnaryCall<_weir_v1_DecommissionBrokerRequest__Output, _weir_v1_DecommissionBrokerResponse>;
  
  DeleteAcls: grpc.handleUnaryCall<_weir_v1_DeleteAclsRequest__Output, _weir_v1_DeleteAclsResponse>;
  
  DeleteTopics: grpc.handleUnaryCall<_weir_v1_DeleteTopicsRequest__Output, _weir_v1_DeleteTopicsResponse>;
  
  DescribeAcls: grpc.handleUnaryCall<_weir_v1_DescribeAclsRequest__Output, _weir_v1_DescribeAclsResponse>;
  
  DescribeCluster: grpc.handleUnaryCall<_weir_v1_DescribeClusterRequest__Output, _weir_v1_DescribeClusterResponse>;
  
  DescribeConfigs: grpc.handleUnaryCall<_weir_v1_DescribeConfigsRequest__Output, _weir_v1_DescribeConfigsResponse>;
  
  DescribeQuorum: grpc.handleUnaryCall<_weir_v1_DescribeQuorumRequest__Output, _weir_v1_DescribeQuorumResponse>;
  
  DescribeQuotas: grpc.handleUnaryCall<_weir_v1_DescribeQuotasRequest__Output, _weir_v1_DescribeQuotasResponse>;
  
  DescribeTopics: grpc.handleUnaryCall<_weir_v1_DescribeTopicsRequest__Output, _weir_v1_DescribeTopicsResponse>;
  
  DrainBroker: grpc.handleUnaryCall<_weir_v1_DrainBrokerRequest__Output, _weir_v1_DrainBrokerResponse>;
  
  ElectLeaders: grpc.handleUnaryCall<_weir_v1_ElectLeadersRequest__Output, _weir_v1_ElectLeadersResponse>;
  
  ElectUncleanLeader: grpc.handleUnaryCall<_weir_v1_ElectUncleanLeaderRequest__Output, _weir_v1_ElectUncleanLeaderResponse>;
  
  ExecuteBalance: grpc.handleUnaryCall<_weir_v1_BalanceRequest__Output, _weir_v1_MovePlan>;
  
  ExplainAccess: grpc.handleUnaryCall<_weir_v1_ExplainAccessRequest__Output, _weir_v1_ExplainAccessResponse>;
  
  FinalizeUpgrade: grpc.handleUnaryCall<_weir_v1_FinalizeUpgradeRequest__Output, _weir_v1_FinalizeUpgradeResponse>;
  
  ListConfigResources: grpc.handleUnaryCall<_weir_v1_ListConfigResourcesRequest__Output, _weir_v1_ListConfigResourcesResponse>;
  
  ListDataLosses: grpc.handleUnaryCall<_weir_v1_ListDataLossesRequest__Output, _weir_v1_DataLossList>;
  
  ListDeletedTopics: grpc.handleUnaryCall<_weir_v1_ListDeletedTopicsRequest__Output, _weir_v1_ListDeletedTopicsResponse>;
  
  ListHistory: grpc.handleUnaryCall<_weir_v1_ListHistoryRequest__Output, _weir_v1_ListHistoryResponse>;
  
  ListJobLosses: grpc.handleUnaryCall<_weir_v1_ListJobLossesRequest__Output, _weir_v1_JobLossList>;
  
  ListMoves: grpc.handleUnaryCall<_weir_v1_ListMovesRequest__Output, _weir_v1_ListMovesResponse>;
  
  ListPartitions: grpc.handleUnaryCall<_weir_v1_ListPartitionsRequest__Output, _weir_v1_ListPartitionsResponse>;
  
  ListTopics: grpc.handleUnaryCall<_weir_v1_ListTopicsRequest__Output, _weir_v1_ListTopicsResponse>;
  
  ListUsers: grpc.handleUnaryCall<_weir_v1_ListUsersRequest__Output, _weir_v1_ListUsersResponse>;
  
  MovePartitions: grpc.handleUnaryCall<_weir_v1_MovePartitionsRequest__Output, _weir_v1_MovePartitionsResponse>;
  
  PlanBalance: grpc.handleUnaryCall<_weir_v1_BalanceRequest__Output, _weir_v1_MovePlan>;
  
  PurgeDeletedTopic: grpc.handleUnaryCall<_weir_v1_PurgeDeletedTopicRequest__Output, _weir_v1_PurgeDeletedTopicResponse>;
  
  RemoveController: grpc.handleUnaryCall<_weir_v1_RemoveControllerRequest__Output, _weir_v1_RemoveControllerResponse>;
  
  ReserveStop: grpc.handleUnaryCall<_weir_v1_CheckStopRequest__Output, _weir_v1_CheckStopResponse>;
  
  ResumeBroker: grpc.handleUnaryCall<_weir_v1_ResumeBrokerRequest__Output, _weir_v1_ResumeBrokerResponse>;
  
  TransferLeadership: grpc.handleUnaryCall<_weir_v1_TransferLeadershipRequest__Output, _weir_v1_TransferLeadershipResponse>;
  
  UndeleteTopic: grpc.handleUnaryCall<_weir_v1_UndeleteTopicRequest__Output, _weir_v1_UndeleteTopicResponse>;
  
  UnregisterBroker: grpc.handleUnaryCall<_weir_v1_UnregisterBrokerRequest__Output, _weir_v1_UnregisterBrokerResponse>;
  
}

export interface AdminDefinition extends grpc.ServiceDefinition {
  AcknowledgeDataLosses: MethodDefinition<_weir_v1_AcknowledgeDataLossesRequest, _weir_v1_AcknowledgeDataLossesResponse, _weir_v1_AcknowledgeDataLossesRequest__Output, _weir_v1_AcknowledgeDataLossesResponse__Output>
  AcknowledgeJobLosses: MethodDefinition<_weir_v1_AcknowledgeJobLossesRequest, _weir_v1_AcknowledgeJobLossesResponse, _weir_v1_AcknowledgeJobLossesRequest__Output, _weir_v1_AcknowledgeJobLossesResponse__Output>
  AddController: MethodDefinition<_weir_v1_AddControllerRequest, _weir_v1_AddControllerResponse, _weir_v1_AddControllerRequest__Output, _weir_v1_AddControllerResponse__Output>
  AddPartitions: MethodDefinition<_weir_v1_AddPartitionsRequest, _weir_v1_AddPartitionsResponse, _weir_v1_AddPartitionsRequest__Output, _weir_v1_AddPartitionsResponse__Output>
  AlterConfigs: MethodDefinition<_weir_v1_AlterConfigsRequest, _weir_v1_AlterConfigsResponse, _weir_v1_AlterConfigsRequest__Output, _weir_v1_AlterConfigsResponse__Output>
  AlterQuotas: MethodDefinition<_weir_v1_AlterQuotasRequest, _weir_v1_AlterQuotasResponse, _weir_v1_AlterQuotasRequest__Output, _weir_v1_AlterQuotasResponse__Output>
  AlterReplicationFactor: MethodDefinition<_weir_v1_AlterReplicationFactorRequest, _weir_v1_MovePlan, _weir_v1_AlterReplicationFactorRequest__Output, _weir_v1_MovePlan__Output>
  AlterUsers: MethodDefinition<_weir_v1_AlterUsersRequest, _weir_v1_AlterUsersResponse, _weir_v1_AlterUsersRequest__Output, _weir_v1_AlterUsersResponse__Output>
  BackupQuorum: MethodDefinition<_weir_v1_BackupQuorumRequest, _weir_v1_BackupQuorumResponse, _weir_v1_BackupQuorumRequest__Output, _weir_v1_BackupQuorumResponse__Output>
  CheckStop: MethodDefinition<_weir_v1_CheckStopRequest, _weir_v1_CheckStopResponse, _weir_v1_CheckStopRequest__Output, _weir_v1_CheckStopResponse__Output>
  CreateAcls: MethodDefinition<_weir_v1_CreateAclsRequest, _weir_v1_CreateAclsResponse, _weir_v1_CreateAclsRequest__Output, _weir_v1_CreateAclsResponse__Output>
  CreateTopics: MethodDefinition<_weir_v1_CreateTopicsRequest, _weir_v1_CreateTopicsResponse, _weir_v1_CreateTopicsRequest__Output, _weir_v1_CreateTopicsResponse__Output>
  DecommissionBroker: MethodDefinition<_weir_v1_DecommissionBrokerRequest, _weir_v1_DecommissionBrokerResponse, _weir_v1_DecommissionBrokerRequest__Output, _weir_v1_DecommissionBrokerResponse__Output>
  DeleteAcls: MethodDefinition<_weir_v1_DeleteAclsRequest, _weir_v1_DeleteAclsResponse, _weir_v1_DeleteAclsRequest__Output, _weir_v1_DeleteAclsResponse__Output>
  DeleteTopics: MethodDefinition<_weir_v1_DeleteTopicsRequest, _weir_v1_DeleteTopicsResponse, _weir_v1_DeleteTopicsRequest__Output, _weir_v1_DeleteTopicsResponse__Output>
  DescribeAcls: MethodDefinition<_weir_v1_DescribeAclsRequest, _weir_v1_DescribeAclsResponse, _weir_v1_DescribeAclsRequest__Output, _weir_v1_DescribeAclsResponse__Output>
  DescribeCluster: MethodDefinition<_weir_v1_DescribeClusterRequest, _weir_v1_DescribeClusterResponse, _weir_v1_DescribeClusterRequest__Output, _weir_v1_DescribeClusterResponse__Output>
  DescribeConfigs: MethodDefinition<_weir_v1_DescribeConfigsRequest, _weir_v1_DescribeConfigsResponse, _weir_v1_DescribeConfigsRequest__Output, _weir_v1_DescribeConfigsResponse__Output>
  DescribeQuorum: MethodDefinition<_weir_v1_DescribeQuorumRequest, _weir_v1_DescribeQuorumResponse, _weir_v1_DescribeQuorumRequest__Output, _weir_v1_DescribeQuorumResponse__Output>
  DescribeQuotas: MethodDefinition<_weir_v1_DescribeQuotasRequest, _weir_v1_DescribeQuotasResponse, _weir_v1_DescribeQuotasRequest__Output, _weir_v1_DescribeQuotasResponse__Output>
  DescribeTopics: MethodDefinition<_weir_v1_DescribeTopicsRequest, _weir_v1_DescribeTopicsResponse, _weir_v1_DescribeTopicsRequest__Output, _weir_v1_DescribeTopicsResponse__Output>
  DrainBroker: MethodDefinition<_weir_v1_DrainBrokerRequest, _weir_v1_DrainBrokerResponse, _weir_v1_DrainBrokerRequest__Output, _weir_v1_DrainBrokerResponse__Output>
  ElectLeaders: MethodDefinition<_weir_v1_ElectLeadersRequest, _weir_v1_ElectLeadersResponse, _weir_v1_ElectLeadersRequest__Output, _weir_v1_ElectLeadersResponse__Output>
  ElectUncleanLeader: MethodDefinition<_weir_v1_ElectUncleanLeaderRequest, _weir_v1_ElectUncleanLeaderResponse, _weir_v1_ElectUncleanLeaderRequest__Output, _weir_v1_ElectUncleanLeaderResponse__Output>
  ExecuteBalance: MethodDefinition<_weir_v1_BalanceRequest, _weir_v1_MovePlan, _weir_v1_BalanceRequest__Output, _weir_v1_MovePlan__Output>
  ExplainAccess: MethodDefinition<_weir_v1_ExplainAccessRequest, _weir_v1_ExplainAccessResponse, _weir_v1_ExplainAccessRequest__Output, _weir_v1_ExplainAccessResponse__Output>
  FinalizeUpgrade: MethodDefinition<_weir_v1_FinalizeUpgradeRequest, _weir_v1_FinalizeUpgradeResponse, _weir_v1_FinalizeUpgradeRequest__Output, _weir_v1_FinalizeUpgradeResponse__Output>
  ListConfigResources: MethodDefinition<_weir_v1_ListConfigResourcesRequest, _weir_v1_ListConfigResourcesResponse, _weir_v1_ListConfigResourcesRequest__Output, _weir_v1_ListConfigResourcesResponse__Output>
  ListDataLosses: MethodDefinition<_weir_v1_ListDataLossesRequest, _weir_v1_DataLossList, _weir_v1_ListDataLossesRequest__Output, _weir_v1_DataLossList__Output>
  ListDeletedTopics: MethodDefinition<_weir_v1_ListDeletedTopicsRequest, _weir_v1_ListDeletedTopicsResponse, _weir_v1_ListDeletedTopicsRequest__Output, _weir_v1_ListDeletedTopicsResponse__Output>
  ListHistory: MethodDefinition<_weir_v1_ListHistoryRequest, _weir_v1_ListHistoryResponse, _weir_v1_ListHistoryRequest__Output, _weir_v1_ListHistoryResponse__Output>
  ListJobLosses: MethodDefinition<_weir_v1_ListJobLossesRequest, _weir_v1_JobLossList, _weir_v1_ListJobLossesRequest__Output, _weir_v1_JobLossList__Output>
  ListMoves: MethodDefinition<_weir_v1_ListMovesRequest, _weir_v1_ListMovesResponse, _weir_v1_ListMovesRequest__Output, _weir_v1_ListMovesResponse__Output>
  ListPartitions: MethodDefinition<_weir_v1_ListPartitionsRequest, _weir_v1_ListPartitionsResponse, _weir_v1_ListPartitionsRequest__Output, _weir_v1_ListPartitionsResponse__Output>
  ListTopics: MethodDefinition<_weir_v1_ListTopicsRequest, _weir_v1_ListTopicsResponse, _weir_v1_ListTopicsRequest__Output, _weir_v1_ListTopicsResponse__Output>
  ListUsers: MethodDefinition<_weir_v1_ListUsersRequest, _weir_v1_ListUsersResponse, _weir_v1_ListUsersRequest__Output, _weir_v1_ListUsersResponse__Output>
  MovePartitions: MethodDefinition<_weir_v1_MovePartitionsRequest, _weir_v1_MovePartitionsResponse, _weir_v1_MovePartitionsRequest__Output, _weir_v1_MovePartitionsResponse__Output>
  PlanBalance: MethodDefinition<_weir_v1_BalanceRequest, _weir_v1_MovePlan, _weir_v1_BalanceRequest__Output, _weir_v1_MovePlan__Output>
  PurgeDeletedTopic: MethodDefinition<_weir_v1_PurgeDeletedTopicRequest, _weir_v1_PurgeDeletedTopicResponse, _weir_v1_PurgeDeletedTopicRequest__Output, _weir_v1_PurgeDeletedTopicResponse__Output>
  RemoveController: MethodDefinition<_weir_v1_RemoveControllerRequest, _weir_v1_RemoveControllerResponse, _weir_v1_RemoveControllerRequest__Output, _weir_v1_RemoveControllerResponse__Output>
  ReserveStop: MethodDefinition<_weir_v1_CheckStopRequest, _weir_v1_CheckStopResponse, _weir_v1_CheckStopRequest__Output, _weir_v1_CheckStopResponse__Output>
  ResumeBroker: MethodDefinition<_weir_v1_ResumeBrokerRequest, _weir_v1_ResumeBrokerResponse, _weir_v1_ResumeBrokerRequest__Output, _weir_v1_ResumeBrokerResponse__Output>
  TransferLeadership: MethodDefinition<_weir_v1_TransferLeadershipRequest, _weir_v1_TransferLeadershipResponse, _weir_v1_TransferLeadershipRequest__Output, _weir_v1_TransferLeadershipResponse__Output>
  UndeleteTopic: MethodDefinition<_weir_v1_UndeleteTopicRequest, _weir_v1_UndeleteTopicResponse, _weir_v1_UndeleteTopicRequest__Output, _weir_v1_UndeleteTopicResponse__Output>
  UnregisterBroker: MethodDefinition<_weir_v1_UnregisterBrokerRequest, _weir_v1_UnregisterBrokerResponse, _weir_v1_UnregisterBrokerRequest__Output, _weir_v1_UnregisterBrokerResponse__Output>
}
