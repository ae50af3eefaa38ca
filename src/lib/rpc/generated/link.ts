import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AcceptLossRequest as _weir_v1_AcceptLossRequest, AcceptLossRequest__Output as _weir_v1_AcceptLossRequest__Output } from './weir/v1/AcceptLossRequest.ts';
import type { AcceptLossResponse as _weir_v1_AcceptLossResponse, AcceptLossResponse__Output as _weir_v1_AcceptLossResponse__Output } from './weir/v1/AcceptLossResponse.ts';
import type { AcknowledgeDataLossesRequest as _weir_v1_AcknowledgeDataLossesRequest, AcknowledgeDataLossesRequest__Output as _weir_v1_AcknowledgeDataLossesRequest__Output } from './weir/v1/AcknowledgeDataLossesRequest.ts';
import type { AcknowledgeDataLossesResponse as _weir_v1_AcknowledgeDataLossesResponse, AcknowledgeDataLossesResponse__Output as _weir_v1_AcknowledgeDataLossesResponse__Output } from './weir/v1/AcknowledgeDataLossesResponse.ts';
import type { AcknowledgeJobLossesRequest as _weir_v1_AcknowledgeJobLossesRequest, AcknowledgeJobLossesRequest__Output as _weir_v1_AcknowledgeJobLossesRequest__Output } from './weir/v1/AcknowledgeJobLossesRequest.ts';
import type { AcknowledgeJobLossesResponse as _weir_v1_AcknowledgeJobLossesResponse, AcknowledgeJobLossesResponse__Output as _weir_v1_AcknowledgeJobLossesResponse__Output } from './weir/v1/AcknowledgeJobLossesResponse.ts';
import type { Acl as _weir_v1_Acl, Acl__Output as _weir_v1_Acl__Output } from './weir/v1/Acl.ts';
import type { ActiveProducer as _weir_v1_ActiveProducer, ActiveProducer__Output as _weir_v1_ActiveProducer__Output } from './weir/v1/ActiveProducer.ts';
import type { AddControllerRequest as _weir_v1_AddControllerRequest, AddControllerRequest__Output as _weir_v1_AddControllerRequest__Output } from './weir/v1/AddControllerRequest.ts';
import type { AddControllerResponse as _weir_v1_AddControllerResponse, AddControllerResponse__Output as _weir_v1_AddControllerResponse__Output } from './weir/v1/AddControllerResponse.ts';
import type { AddPartitionsRequest as _weir_v1_AddPartitionsRequest, AddPartitionsRequest__Output as _weir_v1_AddPartitionsRequest__Output } from './weir/v1/AddPartitionsRequest.ts';
import type { AddPartitionsResponse as _weir_v1_AddPartitionsResponse, AddPartitionsResponse__Output as _weir_v1_AddPartitionsResponse__Output } from './weir/v1/AddPartitionsResponse.ts';
import type { AddPartitionsTopic as _weir_v1_AddPartitionsTopic, AddPartitionsTopic__Output as _weir_v1_AddPartitionsTopic__Output } from './weir/v1/AddPartitionsTopic.ts';
import type { AdminClient as _weir_v1_AdminClient, AdminDefinition as _weir_v1_AdminDefinition } from './weir/v1/Admin.ts';
import type { AffectedPartition as _weir_v1_AffectedPartition, AffectedPartition__Output as _weir_v1_AffectedPartition__Output } from './weir/v1/AffectedPartition.ts';
import type { AllocateProducerIdsRequest as _weir_v1_AllocateProducerIdsRequest, AllocateProducerIdsRequest__Output as _weir_v1_AllocateProducerIdsRequest__Output } from './weir/v1/AllocateProducerIdsRequest.ts';
import type { AllocateProducerIdsResponse as _weir_v1_AllocateProducerIdsResponse, AllocateProducerIdsResponse__Output as _weir_v1_AllocateProducerIdsResponse__Output } from './weir/v1/AllocateProducerIdsResponse.ts';
import type { AlterConfigsRequest as _weir_v1_AlterConfigsRequest, AlterConfigsRequest__Output as _weir_v1_AlterConfigsRequest__Output } from './weir/v1/AlterConfigsRequest.ts';
import type { AlterConfigsResponse as _weir_v1_AlterConfigsResponse, AlterConfigsResponse__Output as _weir_v1_AlterConfigsResponse__Output } from './weir/v1/AlterConfigsResponse.ts';
import type { AlterMirrorRequest as _weir_v1_AlterMirrorRequest, AlterMirrorRequest__Output as _weir_v1_AlterMirrorRequest__Output } from './weir/v1/AlterMirrorRequest.ts';
import type { AlterMirrorResponse as _weir_v1_AlterMirrorResponse, AlterMirrorResponse__Output as _weir_v1_AlterMirrorResponse__Output } from './weir/v1/AlterMirrorResponse.ts';
import type { AlterPartition as _weir_v1_AlterPartition, AlterPartition__Output as _weir_v1_AlterPartition__Output } from './weir/v1/AlterPartition.ts';
import type { AlterPartitionResult as _weir_v1_AlterPartitionResult, AlterPartitionResult__Output as _weir_v1_AlterPartitionResult__Output } from './weir/v1/AlterPartitionResult.ts';
import type { AlterPartitionsRequest as _weir_v1_AlterPartitionsRequest, AlterPartitionsRequest__Output as _weir_v1_AlterPartitionsRequest__Output } from './weir/v1/AlterPartitionsRequest.ts';
import type { AlterPartitionsResponse as _weir_v1_AlterPartitionsResponse, AlterPartitionsResponse__Output as _weir_v1_AlterPartitionsResponse__Output } from './weir/v1/AlterPartitionsResponse.ts';
import type { AlterQuotasRequest as _weir_v1_AlterQuotasRequest, AlterQuotasRequest__Output as _weir_v1_AlterQuotasRequest__Output } from './weir/v1/AlterQuotasRequest.ts';
import type { AlterQuotasResponse as _weir_v1_AlterQuotasResponse, AlterQuotasResponse__Output as _weir_v1_AlterQuotasResponse__Output } from './weir/v1/AlterQuotasResponse.ts';
import type { AlterReplicationFactorRequest as _weir_v1_AlterReplicationFactorRequest, AlterReplicationFactorRequest__Output as _weir_v1_AlterReplicationFactorRequest__Output } from './weir/v1/AlterReplicationFactorRequest.ts';
import type { AlterRestoreRequest as _weir_v1_AlterRestoreRequest, AlterRestoreRequest__Output as _weir_v1_AlterRestoreRequest__Output } from './weir/v1/AlterRestoreRequest.ts';
import type { AlterRestoreResponse as _weir_v1_AlterRestoreResponse, AlterRestoreResponse__Output as _weir_v1_AlterRestoreResponse__Output } from './weir/v1/AlterRestoreResponse.ts';
import type { AlterUsersRequest as _weir_v1_AlterUsersRequest, AlterUsersRequest__Output as _weir_v1_AlterUsersRequest__Output } from './weir/v1/AlterUsersRequest.ts';
import type { AlterUsersResponse as _weir_v1_AlterUsersResponse, AlterUsersResponse__Output as _weir_v1_AlterUsersResponse__Output } from './weir/v1/AlterUsersResponse.ts';
import type { BackupQuorumRequest as _weir_v1_BackupQuorumRequest, BackupQuorumRequest__Output as _weir_v1_BackupQuorumRequest__Output } from './weir/v1/BackupQuorumRequest.ts';
import type { BackupQuorumResponse as _weir_v1_BackupQuorumResponse, BackupQuorumResponse__Output as _weir_v1_BackupQuorumResponse__Output } from './weir/v1/BackupQuorumResponse.ts';
import type { BalanceRequest as _weir_v1_BalanceRequest, BalanceRequest__Output as _weir_v1_BalanceRequest__Output } from './weir/v1/BalanceRequest.ts';
import type { BeginRestoreChange as _weir_v1_BeginRestoreChange, BeginRestoreChange__Output as _weir_v1_BeginRestoreChange__Output } from './weir/v1/BeginRestoreChange.ts';
import type { BrokerAddress as _weir_v1_BrokerAddress, BrokerAddress__Output as _weir_v1_BrokerAddress__Output } from './weir/v1/BrokerAddress.ts';
import type { BrokerDescription as _weir_v1_BrokerDescription, BrokerDescription__Output as _weir_v1_BrokerDescription__Output } from './weir/v1/BrokerDescription.ts';
import type { BrokerFile as _weir_v1_BrokerFile, BrokerFile__Output as _weir_v1_BrokerFile__Output } from './weir/v1/BrokerFile.ts';
import type { BrokerLinkClient as _weir_v1_BrokerLinkClient, BrokerLinkDefinition as _weir_v1_BrokerLinkDefinition } from './weir/v1/BrokerLink.ts';
import type { BrokerShare as _weir_v1_BrokerShare, BrokerShare__Output as _weir_v1_BrokerShare__Output } from './weir/v1/BrokerShare.ts';
import type { BrokerUsage as _weir_v1_BrokerUsage, BrokerUsage__Output as _weir_v1_BrokerUsage__Output } from './weir/v1/BrokerUsage.ts';
import type { BucketStatus as _weir_v1_BucketStatus, BucketStatus__Output as _weir_v1_BucketStatus__Output } from './weir/v1/BucketStatus.ts';
import type { CheckStopRequest as _weir_v1_CheckStopRequest, CheckStopRequest__Output as _weir_v1_CheckStopRequest__Output } from './weir/v1/CheckStopRequest.ts';
import type { CheckStopResponse as _weir_v1_CheckStopResponse, CheckStopResponse__Output as _weir_v1_CheckStopResponse__Output } from './weir/v1/CheckStopResponse.ts';
import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from './weir/v1/CleanupHold.ts';
import type { ClockHealth as _weir_v1_ClockHealth, ClockHealth__Output as _weir_v1_ClockHealth__Output } from './weir/v1/ClockHealth.ts';
import type { ClockReading as _weir_v1_ClockReading, ClockReading__Output as _weir_v1_ClockReading__Output } from './weir/v1/ClockReading.ts';
import type { ClusterHealth as _weir_v1_ClusterHealth, ClusterHealth__Output as _weir_v1_ClusterHealth__Output } from './weir/v1/ClusterHealth.ts';
import type { ClusterTime as _weir_v1_ClusterTime, ClusterTime__Output as _weir_v1_ClusterTime__Output } from './weir/v1/ClusterTime.ts';
import type { CommitBackupRequest as _weir_v1_CommitBackupRequest, CommitBackupRequest__Output as _weir_v1_CommitBackupRequest__Output } from './weir/v1/CommitBackupRequest.ts';
import type { CommitBackupResponse as _weir_v1_CommitBackupResponse, CommitBackupResponse__Output as _weir_v1_CommitBackupResponse__Output } from './weir/v1/CommitBackupResponse.ts';
import type { CommitTiersRequest as _weir_v1_CommitTiersRequest, CommitTiersRequest__Output as _weir_v1_CommitTiersRequest__Output } from './weir/v1/CommitTiersRequest.ts';
import type { CommitTiersResponse as _weir_v1_CommitTiersResponse, CommitTiersResponse__Output as _weir_v1_CommitTiersResponse__Output } from './weir/v1/CommitTiersResponse.ts';
import type { CompactionProgress as _weir_v1_CompactionProgress, CompactionProgress__Output as _weir_v1_CompactionProgress__Output } from './weir/v1/CompactionProgress.ts';
import type { ComparedLog as _weir_v1_ComparedLog, ComparedLog__Output as _weir_v1_ComparedLog__Output } from './weir/v1/ComparedLog.ts';
import type { ComparedReplica as _weir_v1_ComparedReplica, ComparedReplica__Output as _weir_v1_ComparedReplica__Output } from './weir/v1/ComparedReplica.ts';
import type { ConfigAlteration as _weir_v1_ConfigAlteration, ConfigAlteration__Output as _weir_v1_ConfigAlteration__Output } from './weir/v1/ConfigAlteration.ts';
import type { ConfigAlterationResult as _weir_v1_ConfigAlterationResult, ConfigAlterationResult__Output as _weir_v1_ConfigAlterationResult__Output } from './weir/v1/ConfigAlterationResult.ts';
import type { ConfigDescription as _weir_v1_ConfigDescription, ConfigDescription__Output as _weir_v1_ConfigDescription__Output } from './weir/v1/ConfigDescription.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { ConfigResource as _weir_v1_ConfigResource, ConfigResource__Output as _weir_v1_ConfigResource__Output } from './weir/v1/ConfigResource.ts';
import type { ConfigSynonym as _weir_v1_ConfigSynonym, ConfigSynonym__Output as _weir_v1_ConfigSynonym__Output } from './weir/v1/ConfigSynonym.ts';
import type { ConfigValue as _weir_v1_ConfigValue, ConfigValue__Output as _weir_v1_ConfigValue__Output } from './weir/v1/ConfigValue.ts';
import type { ConfirmJobMarksRequest as _weir_v1_ConfirmJobMarksRequest, ConfirmJobMarksRequest__Output as _weir_v1_ConfirmJobMarksRequest__Output } from './weir/v1/ConfirmJobMarksRequest.ts';
import type { ConfirmJobMarksResponse as _weir_v1_ConfirmJobMarksResponse, ConfirmJobMarksResponse__Output as _weir_v1_ConfirmJobMarksResponse__Output } from './weir/v1/ConfirmJobMarksResponse.ts';
import type { ConnectionDescription as _weir_v1_ConnectionDescription, ConnectionDescription__Output as _weir_v1_ConnectionDescription__Output } from './weir/v1/ConnectionDescription.ts';
import type { ControllerDescription as _weir_v1_ControllerDescription, ControllerDescription__Output as _weir_v1_ControllerDescription__Output } from './weir/v1/ControllerDescription.ts';
import type { CreateAclsRequest as _weir_v1_CreateAclsRequest, CreateAclsRequest__Output as _weir_v1_CreateAclsRequest__Output } from './weir/v1/CreateAclsRequest.ts';
import type { CreateAclsResponse as _weir_v1_CreateAclsResponse, CreateAclsResponse__Output as _weir_v1_CreateAclsResponse__Output } from './weir/v1/CreateAclsResponse.ts';
import type { CreateMirrorChange as _weir_v1_CreateMirrorChange, CreateMirrorChange__Output as _weir_v1_CreateMirrorChange__Output } from './weir/v1/CreateMirrorChange.ts';
import type { CreateTopicResult as _weir_v1_CreateTopicResult, CreateTopicResult__Output as _weir_v1_CreateTopicResult__Output } from './weir/v1/CreateTopicResult.ts';
import type { CreateTopicsRequest as _weir_v1_CreateTopicsRequest, CreateTopicsRequest__Output as _weir_v1_CreateTopicsRequest__Output } from './weir/v1/CreateTopicsRequest.ts';
import type { CreateTopicsResponse as _weir_v1_CreateTopicsResponse, CreateTopicsResponse__Output as _weir_v1_CreateTopicsResponse__Output } from './weir/v1/CreateTopicsResponse.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { DataClient as _weir_v1_DataClient, DataDefinition as _weir_v1_DataDefinition } from './weir/v1/Data.ts';
import type { DataLoss as _weir_v1_DataLoss, DataLoss__Output as _weir_v1_DataLoss__Output } from './weir/v1/DataLoss.ts';
import type { DataLossList as _weir_v1_DataLossList, DataLossList__Output as _weir_v1_DataLossList__Output } from './weir/v1/DataLossList.ts';
import type { DecommissionBrokerRequest as _weir_v1_DecommissionBrokerRequest, DecommissionBrokerRequest__Output as _weir_v1_DecommissionBrokerRequest__Output } from './weir/v1/DecommissionBrokerRequest.ts';
import type { DecommissionBrokerResponse as _weir_v1_DecommissionBrokerResponse, DecommissionBrokerResponse__Output as _weir_v1_DecommissionBrokerResponse__Output } from './weir/v1/DecommissionBrokerResponse.ts';
import type { DecommissionedBrokers as _weir_v1_DecommissionedBrokers, DecommissionedBrokers__Output as _weir_v1_DecommissionedBrokers__Output } from './weir/v1/DecommissionedBrokers.ts';
import type { DeleteAclsRequest as _weir_v1_DeleteAclsRequest, DeleteAclsRequest__Output as _weir_v1_DeleteAclsRequest__Output } from './weir/v1/DeleteAclsRequest.ts';
import type { DeleteAclsResponse as _weir_v1_DeleteAclsResponse, DeleteAclsResponse__Output as _weir_v1_DeleteAclsResponse__Output } from './weir/v1/DeleteAclsResponse.ts';
import type { DeleteTopicsRequest as _weir_v1_DeleteTopicsRequest, DeleteTopicsRequest__Output as _weir_v1_DeleteTopicsRequest__Output } from './weir/v1/DeleteTopicsRequest.ts';
import type { DeleteTopicsResponse as _weir_v1_DeleteTopicsResponse, DeleteTopicsResponse__Output as _weir_v1_DeleteTopicsResponse__Output } from './weir/v1/DeleteTopicsResponse.ts';
import type { DeletedAcls as _weir_v1_DeletedAcls, DeletedAcls__Output as _weir_v1_DeletedAcls__Output } from './weir/v1/DeletedAcls.ts';
import type { DeletedTopicListing as _weir_v1_DeletedTopicListing, DeletedTopicListing__Output as _weir_v1_DeletedTopicListing__Output } from './weir/v1/DeletedTopicListing.ts';
import type { DescribeAclsRequest as _weir_v1_DescribeAclsRequest, DescribeAclsRequest__Output as _weir_v1_DescribeAclsRequest__Output } from './weir/v1/DescribeAclsRequest.ts';
import type { DescribeAclsResponse as _weir_v1_DescribeAclsResponse, DescribeAclsResponse__Output as _weir_v1_DescribeAclsResponse__Output } from './weir/v1/DescribeAclsResponse.ts';
import type { DescribeClusterRequest as _weir_v1_DescribeClusterRequest, DescribeClusterRequest__Output as _weir_v1_DescribeClusterRequest__Output } from './weir/v1/DescribeClusterRequest.ts';
import type { DescribeClusterResponse as _weir_v1_DescribeClusterResponse, DescribeClusterResponse__Output as _weir_v1_DescribeClusterResponse__Output } from './weir/v1/DescribeClusterResponse.ts';
import type { DescribeConfigsRequest as _weir_v1_DescribeConfigsRequest, DescribeConfigsRequest__Output as _weir_v1_DescribeConfigsRequest__Output } from './weir/v1/DescribeConfigsRequest.ts';
import type { DescribeConfigsResponse as _weir_v1_DescribeConfigsResponse, DescribeConfigsResponse__Output as _weir_v1_DescribeConfigsResponse__Output } from './weir/v1/DescribeConfigsResponse.ts';
import type { DescribeLagRequest as _weir_v1_DescribeLagRequest, DescribeLagRequest__Output as _weir_v1_DescribeLagRequest__Output } from './weir/v1/DescribeLagRequest.ts';
import type { DescribeLagResponse as _weir_v1_DescribeLagResponse, DescribeLagResponse__Output as _weir_v1_DescribeLagResponse__Output } from './weir/v1/DescribeLagResponse.ts';
import type { DescribeLogDirRequest as _weir_v1_DescribeLogDirRequest, DescribeLogDirRequest__Output as _weir_v1_DescribeLogDirRequest__Output } from './weir/v1/DescribeLogDirRequest.ts';
import type { DescribeLogDirResponse as _weir_v1_DescribeLogDirResponse, DescribeLogDirResponse__Output as _weir_v1_DescribeLogDirResponse__Output } from './weir/v1/DescribeLogDirResponse.ts';
import type { DescribeNodeRequest as _weir_v1_DescribeNodeRequest, DescribeNodeRequest__Output as _weir_v1_DescribeNodeRequest__Output } from './weir/v1/DescribeNodeRequest.ts';
import type { DescribeNodeResponse as _weir_v1_DescribeNodeResponse, DescribeNodeResponse__Output as _weir_v1_DescribeNodeResponse__Output } from './weir/v1/DescribeNodeResponse.ts';
import type { DescribeProducersRequest as _weir_v1_DescribeProducersRequest, DescribeProducersRequest__Output as _weir_v1_DescribeProducersRequest__Output } from './weir/v1/DescribeProducersRequest.ts';
import type { DescribeProducersResponse as _weir_v1_DescribeProducersResponse, DescribeProducersResponse__Output as _weir_v1_DescribeProducersResponse__Output } from './weir/v1/DescribeProducersResponse.ts';
import type { DescribeQuorumRequest as _weir_v1_DescribeQuorumRequest, DescribeQuorumRequest__Output as _weir_v1_DescribeQuorumRequest__Output } from './weir/v1/DescribeQuorumRequest.ts';
import type { DescribeQuorumResponse as _weir_v1_DescribeQuorumResponse, DescribeQuorumResponse__Output as _weir_v1_DescribeQuorumResponse__Output } from './weir/v1/DescribeQuorumResponse.ts';
import type { DescribeQuotasRequest as _weir_v1_DescribeQuotasRequest, DescribeQuotasRequest__Output as _weir_v1_DescribeQuotasRequest__Output } from './weir/v1/DescribeQuotasRequest.ts';
import type { DescribeQuotasResponse as _weir_v1_DescribeQuotasResponse, DescribeQuotasResponse__Output as _weir_v1_DescribeQuotasResponse__Output } from './weir/v1/DescribeQuotasResponse.ts';
import type { DescribeReplicasRequest as _weir_v1_DescribeReplicasRequest, DescribeReplicasRequest__Output as _weir_v1_DescribeReplicasRequest__Output } from './weir/v1/DescribeReplicasRequest.ts';
import type { DescribeReplicasResponse as _weir_v1_DescribeReplicasResponse, DescribeReplicasResponse__Output as _weir_v1_DescribeReplicasResponse__Output } from './weir/v1/DescribeReplicasResponse.ts';
import type { DescribeStaticConfigRequest as _weir_v1_DescribeStaticConfigRequest, DescribeStaticConfigRequest__Output as _weir_v1_DescribeStaticConfigRequest__Output } from './weir/v1/DescribeStaticConfigRequest.ts';
import type { DescribeStaticConfigResponse as _weir_v1_DescribeStaticConfigResponse, DescribeStaticConfigResponse__Output as _weir_v1_DescribeStaticConfigResponse__Output } from './weir/v1/DescribeStaticConfigResponse.ts';
import type { DescribeTopicsRequest as _weir_v1_DescribeTopicsRequest, DescribeTopicsRequest__Output as _weir_v1_DescribeTopicsRequest__Output } from './weir/v1/DescribeTopicsRequest.ts';
import type { DescribeTopicsResponse as _weir_v1_DescribeTopicsResponse, DescribeTopicsResponse__Output as _weir_v1_DescribeTopicsResponse__Output } from './weir/v1/DescribeTopicsResponse.ts';
import type { DiscardDeletedTopicsRequest as _weir_v1_DiscardDeletedTopicsRequest, DiscardDeletedTopicsRequest__Output as _weir_v1_DiscardDeletedTopicsRequest__Output } from './weir/v1/DiscardDeletedTopicsRequest.ts';
import type { DiscardDeletedTopicsResponse as _weir_v1_DiscardDeletedTopicsResponse, DiscardDeletedTopicsResponse__Output as _weir_v1_DiscardDeletedTopicsResponse__Output } from './weir/v1/DiscardDeletedTopicsResponse.ts';
import type { DiscardedTopic as _weir_v1_DiscardedTopic, DiscardedTopic__Output as _weir_v1_DiscardedTopic__Output } from './weir/v1/DiscardedTopic.ts';
import type { DrainBrokerRequest as _weir_v1_DrainBrokerRequest, DrainBrokerRequest__Output as _weir_v1_DrainBrokerRequest__Output } from './weir/v1/DrainBrokerRequest.ts';
import type { DrainBrokerResponse as _weir_v1_DrainBrokerResponse, DrainBrokerResponse__Output as _weir_v1_DrainBrokerResponse__Output } from './weir/v1/DrainBrokerResponse.ts';
import type { DropBorrowedTierChange as _weir_v1_DropBorrowedTierChange, DropBorrowedTierChange__Output as _weir_v1_DropBorrowedTierChange__Output } from './weir/v1/DropBorrowedTierChange.ts';
import type { ElectLeadersRequest as _weir_v1_ElectLeadersRequest, ElectLeadersRequest__Output as _weir_v1_ElectLeadersRequest__Output } from './weir/v1/ElectLeadersRequest.ts';
import type { ElectLeadersResponse as _weir_v1_ElectLeadersResponse, ElectLeadersResponse__Output as _weir_v1_ElectLeadersResponse__Output } from './weir/v1/ElectLeadersResponse.ts';
import type { ElectPartition as _weir_v1_ElectPartition, ElectPartition__Output as _weir_v1_ElectPartition__Output } from './weir/v1/ElectPartition.ts';
import type { ElectResult as _weir_v1_ElectResult, ElectResult__Output as _weir_v1_ElectResult__Output } from './weir/v1/ElectResult.ts';
import type { ElectUncleanLeaderRequest as _weir_v1_ElectUncleanLeaderRequest, ElectUncleanLeaderRequest__Output as _weir_v1_ElectUncleanLeaderRequest__Output } from './weir/v1/ElectUncleanLeaderRequest.ts';
import type { ElectUncleanLeaderResponse as _weir_v1_ElectUncleanLeaderResponse, ElectUncleanLeaderResponse__Output as _weir_v1_ElectUncleanLeaderResponse__Output } from './weir/v1/ElectUncleanLeaderResponse.ts';
import type { ElectionLoss as _weir_v1_ElectionLoss, ElectionLoss__Output as _weir_v1_ElectionLoss__Output } from './weir/v1/ElectionLoss.ts';
import type { ExplainAccessRequest as _weir_v1_ExplainAccessRequest, ExplainAccessRequest__Output as _weir_v1_ExplainAccessRequest__Output } from './weir/v1/ExplainAccessRequest.ts';
import type { ExplainAccessResponse as _weir_v1_ExplainAccessResponse, ExplainAccessResponse__Output as _weir_v1_ExplainAccessResponse__Output } from './weir/v1/ExplainAccessResponse.ts';
import type { FailReplicasRequest as _weir_v1_FailReplicasRequest, FailReplicasRequest__Output as _weir_v1_FailReplicasRequest__Output } from './weir/v1/FailReplicasRequest.ts';
import type { FailReplicasResponse as _weir_v1_FailReplicasResponse, FailReplicasResponse__Output as _weir_v1_FailReplicasResponse__Output } from './weir/v1/FailReplicasResponse.ts';
import type { FailedReplica as _weir_v1_FailedReplica, FailedReplica__Output as _weir_v1_FailedReplica__Output } from './weir/v1/FailedReplica.ts';
import type { FetchPartition as _weir_v1_FetchPartition, FetchPartition__Output as _weir_v1_FetchPartition__Output } from './weir/v1/FetchPartition.ts';
import type { FetchRequest as _weir_v1_FetchRequest, FetchRequest__Output as _weir_v1_FetchRequest__Output } from './weir/v1/FetchRequest.ts';
import type { FetchResponse as _weir_v1_FetchResponse, FetchResponse__Output as _weir_v1_FetchResponse__Output } from './weir/v1/FetchResponse.ts';
import type { FetchResult as _weir_v1_FetchResult, FetchResult__Output as _weir_v1_FetchResult__Output } from './weir/v1/FetchResult.ts';
import type { FetchStreamOpen as _weir_v1_FetchStreamOpen, FetchStreamOpen__Output as _weir_v1_FetchStreamOpen__Output } from './weir/v1/FetchStreamOpen.ts';
import type { FetchStreamRequest as _weir_v1_FetchStreamRequest, FetchStreamRequest__Output as _weir_v1_FetchStreamRequest__Output } from './weir/v1/FetchStreamRequest.ts';
import type { FetchStreamResponse as _weir_v1_FetchStreamResponse, FetchStreamResponse__Output as _weir_v1_FetchStreamResponse__Output } from './weir/v1/FetchStreamResponse.ts';
import type { FetchStreamSubscribe as _weir_v1_FetchStreamSubscribe, FetchStreamSubscribe__Output as _weir_v1_FetchStreamSubscribe__Output } from './weir/v1/FetchStreamSubscribe.ts';
import type { FinalizeUpgradeRequest as _weir_v1_FinalizeUpgradeRequest, FinalizeUpgradeRequest__Output as _weir_v1_FinalizeUpgradeRequest__Output } from './weir/v1/FinalizeUpgradeRequest.ts';
import type { FinalizeUpgradeResponse as _weir_v1_FinalizeUpgradeResponse, FinalizeUpgradeResponse__Output as _weir_v1_FinalizeUpgradeResponse__Output } from './weir/v1/FinalizeUpgradeResponse.ts';
import type { FollowSchemasChange as _weir_v1_FollowSchemasChange, FollowSchemasChange__Output as _weir_v1_FollowSchemasChange__Output } from './weir/v1/FollowSchemasChange.ts';
import type { FollowerProgress as _weir_v1_FollowerProgress, FollowerProgress__Output as _weir_v1_FollowerProgress__Output } from './weir/v1/FollowerProgress.ts';
import type { FullTable as _weir_v1_FullTable, FullTable__Output as _weir_v1_FullTable__Output } from './weir/v1/FullTable.ts';
import type { FullTables as _weir_v1_FullTables, FullTables__Output as _weir_v1_FullTables__Output } from './weir/v1/FullTables.ts';
import type { GetMetadataRequest as _weir_v1_GetMetadataRequest, GetMetadataRequest__Output as _weir_v1_GetMetadataRequest__Output } from './weir/v1/GetMetadataRequest.ts';
import type { GetMetadataResponse as _weir_v1_GetMetadataResponse, GetMetadataResponse__Output as _weir_v1_GetMetadataResponse__Output } from './weir/v1/GetMetadataResponse.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { HeldTopic as _weir_v1_HeldTopic, HeldTopic__Output as _weir_v1_HeldTopic__Output } from './weir/v1/HeldTopic.ts';
import type { HeldTopics as _weir_v1_HeldTopics, HeldTopics__Output as _weir_v1_HeldTopics__Output } from './weir/v1/HeldTopics.ts';
import type { HistoryEntry as _weir_v1_HistoryEntry, HistoryEntry__Output as _weir_v1_HistoryEntry__Output } from './weir/v1/HistoryEntry.ts';
import type { HistoryPartition as _weir_v1_HistoryPartition, HistoryPartition__Output as _weir_v1_HistoryPartition__Output } from './weir/v1/HistoryPartition.ts';
import type { HistorySetting as _weir_v1_HistorySetting, HistorySetting__Output as _weir_v1_HistorySetting__Output } from './weir/v1/HistorySetting.ts';
import type { IsrMember as _weir_v1_IsrMember, IsrMember__Output as _weir_v1_IsrMember__Output } from './weir/v1/IsrMember.ts';
import type { JobLoss as _weir_v1_JobLoss, JobLoss__Output as _weir_v1_JobLoss__Output } from './weir/v1/JobLoss.ts';
import type { JobLossList as _weir_v1_JobLossList, JobLossList__Output as _weir_v1_JobLossList__Output } from './weir/v1/JobLossList.ts';
import type { JoinStatus as _weir_v1_JoinStatus, JoinStatus__Output as _weir_v1_JoinStatus__Output } from './weir/v1/JoinStatus.ts';
import type { LagPartition as _weir_v1_LagPartition, LagPartition__Output as _weir_v1_LagPartition__Output } from './weir/v1/LagPartition.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { LeaderlessPartition as _weir_v1_LeaderlessPartition, LeaderlessPartition__Output as _weir_v1_LeaderlessPartition__Output } from './weir/v1/LeaderlessPartition.ts';
import type { ListConfigResourcesRequest as _weir_v1_ListConfigResourcesRequest, ListConfigResourcesRequest__Output as _weir_v1_ListConfigResourcesRequest__Output } from './weir/v1/ListConfigResourcesRequest.ts';
import type { ListConfigResourcesResponse as _weir_v1_ListConfigResourcesResponse, ListConfigResourcesResponse__Output as _weir_v1_ListConfigResourcesResponse__Output } from './weir/v1/ListConfigResourcesResponse.ts';
import type { ListDataLossesRequest as _weir_v1_ListDataLossesRequest, ListDataLossesRequest__Output as _weir_v1_ListDataLossesRequest__Output } from './weir/v1/ListDataLossesRequest.ts';
import type { ListDeletedTopicsRequest as _weir_v1_ListDeletedTopicsRequest, ListDeletedTopicsRequest__Output as _weir_v1_ListDeletedTopicsRequest__Output } from './weir/v1/ListDeletedTopicsRequest.ts';
import type { ListDeletedTopicsResponse as _weir_v1_ListDeletedTopicsResponse, ListDeletedTopicsResponse__Output as _weir_v1_ListDeletedTopicsResponse__Output } from './weir/v1/ListDeletedTopicsResponse.ts';
import type { ListHistoryRequest as _weir_v1_ListHistoryRequest, ListHistoryRequest__Output as _weir_v1_ListHistoryRequest__Output } from './weir/v1/ListHistoryRequest.ts';
import type { ListHistoryResponse as _weir_v1_ListHistoryResponse, ListHistoryResponse__Output as _weir_v1_ListHistoryResponse__Output } from './weir/v1/ListHistoryResponse.ts';
import type { ListJobLossesRequest as _weir_v1_ListJobLossesRequest, ListJobLossesRequest__Output as _weir_v1_ListJobLossesRequest__Output } from './weir/v1/ListJobLossesRequest.ts';
import type { ListMovesRequest as _weir_v1_ListMovesRequest, ListMovesRequest__Output as _weir_v1_ListMovesRequest__Output } from './weir/v1/ListMovesRequest.ts';
import type { ListMovesResponse as _weir_v1_ListMovesResponse, ListMovesResponse__Output as _weir_v1_ListMovesResponse__Output } from './weir/v1/ListMovesResponse.ts';
import type { ListOffsetsPartition as _weir_v1_ListOffsetsPartition, ListOffsetsPartition__Output as _weir_v1_ListOffsetsPartition__Output } from './weir/v1/ListOffsetsPartition.ts';
import type { ListOffsetsRequest as _weir_v1_ListOffsetsRequest, ListOffsetsRequest__Output as _weir_v1_ListOffsetsRequest__Output } from './weir/v1/ListOffsetsRequest.ts';
import type { ListOffsetsResponse as _weir_v1_ListOffsetsResponse, ListOffsetsResponse__Output as _weir_v1_ListOffsetsResponse__Output } from './weir/v1/ListOffsetsResponse.ts';
import type { ListOffsetsResult as _weir_v1_ListOffsetsResult, ListOffsetsResult__Output as _weir_v1_ListOffsetsResult__Output } from './weir/v1/ListOffsetsResult.ts';
import type { ListPartitionsRequest as _weir_v1_ListPartitionsRequest, ListPartitionsRequest__Output as _weir_v1_ListPartitionsRequest__Output } from './weir/v1/ListPartitionsRequest.ts';
import type { ListPartitionsResponse as _weir_v1_ListPartitionsResponse, ListPartitionsResponse__Output as _weir_v1_ListPartitionsResponse__Output } from './weir/v1/ListPartitionsResponse.ts';
import type { ListTopicsRequest as _weir_v1_ListTopicsRequest, ListTopicsRequest__Output as _weir_v1_ListTopicsRequest__Output } from './weir/v1/ListTopicsRequest.ts';
import type { ListTopicsResponse as _weir_v1_ListTopicsResponse, ListTopicsResponse__Output as _weir_v1_ListTopicsResponse__Output } from './weir/v1/ListTopicsResponse.ts';
import type { ListUsersRequest as _weir_v1_ListUsersRequest, ListUsersRequest__Output as _weir_v1_ListUsersRequest__Output } from './weir/v1/ListUsersRequest.ts';
import type { ListUsersResponse as _weir_v1_ListUsersResponse, ListUsersResponse__Output as _weir_v1_ListUsersResponse__Output } from './weir/v1/ListUsersResponse.ts';
import type { LocalReplica as _weir_v1_LocalReplica, LocalReplica__Output as _weir_v1_LocalReplica__Output } from './weir/v1/LocalReplica.ts';
import type { LogConflict as _weir_v1_LogConflict, LogConflict__Output as _weir_v1_LogConflict__Output } from './weir/v1/LogConflict.ts';
import type { LogConflictList as _weir_v1_LogConflictList, LogConflictList__Output as _weir_v1_LogConflictList__Output } from './weir/v1/LogConflictList.ts';
import type { LogDetails as _weir_v1_LogDetails, LogDetails__Output as _weir_v1_LogDetails__Output } from './weir/v1/LogDetails.ts';
import type { LogEnd as _weir_v1_LogEnd, LogEnd__Output as _weir_v1_LogEnd__Output } from './weir/v1/LogEnd.ts';
import type { LogEpoch as _weir_v1_LogEpoch, LogEpoch__Output as _weir_v1_LogEpoch__Output } from './weir/v1/LogEpoch.ts';
import type { LostRange as _weir_v1_LostRange, LostRange__Output as _weir_v1_LostRange__Output } from './weir/v1/LostRange.ts';
import type { LostTransaction as _weir_v1_LostTransaction, LostTransaction__Output as _weir_v1_LostTransaction__Output } from './weir/v1/LostTransaction.ts';
import type { MarkJobTopicRequest as _weir_v1_MarkJobTopicRequest, MarkJobTopicRequest__Output as _weir_v1_MarkJobTopicRequest__Output } from './weir/v1/MarkJobTopicRequest.ts';
import type { MarkJobTopicResponse as _weir_v1_MarkJobTopicResponse, MarkJobTopicResponse__Output as _weir_v1_MarkJobTopicResponse__Output } from './weir/v1/MarkJobTopicResponse.ts';
import type { MarkPartitionChange as _weir_v1_MarkPartitionChange, MarkPartitionChange__Output as _weir_v1_MarkPartitionChange__Output } from './weir/v1/MarkPartitionChange.ts';
import type { MirrorSettingsPatch as _weir_v1_MirrorSettingsPatch, MirrorSettingsPatch__Output as _weir_v1_MirrorSettingsPatch__Output } from './weir/v1/MirrorSettingsPatch.ts';
import type { MissingAddOn as _weir_v1_MissingAddOn, MissingAddOn__Output as _weir_v1_MissingAddOn__Output } from './weir/v1/MissingAddOn.ts';
import type { MissingAddOns as _weir_v1_MissingAddOns, MissingAddOns__Output as _weir_v1_MissingAddOns__Output } from './weir/v1/MissingAddOns.ts';
import type { MissingRecords as _weir_v1_MissingRecords, MissingRecords__Output as _weir_v1_MissingRecords__Output } from './weir/v1/MissingRecords.ts';
import type { MoveListing as _weir_v1_MoveListing, MoveListing__Output as _weir_v1_MoveListing__Output } from './weir/v1/MoveListing.ts';
import type { MovePartitionsRequest as _weir_v1_MovePartitionsRequest, MovePartitionsRequest__Output as _weir_v1_MovePartitionsRequest__Output } from './weir/v1/MovePartitionsRequest.ts';
import type { MovePartitionsResponse as _weir_v1_MovePartitionsResponse, MovePartitionsResponse__Output as _weir_v1_MovePartitionsResponse__Output } from './weir/v1/MovePartitionsResponse.ts';
import type { MovePlan as _weir_v1_MovePlan, MovePlan__Output as _weir_v1_MovePlan__Output } from './weir/v1/MovePlan.ts';
import type { MoveProgress as _weir_v1_MoveProgress, MoveProgress__Output as _weir_v1_MoveProgress__Output } from './weir/v1/MoveProgress.ts';
import type { MoveReport as _weir_v1_MoveReport, MoveReport__Output as _weir_v1_MoveReport__Output } from './weir/v1/MoveReport.ts';
import type { MoveResult as _weir_v1_MoveResult, MoveResult__Output as _weir_v1_MoveResult__Output } from './weir/v1/MoveResult.ts';
import type { MoveStall as _weir_v1_MoveStall, MoveStall__Output as _weir_v1_MoveStall__Output } from './weir/v1/MoveStall.ts';
import type { NewTopic as _weir_v1_NewTopic, NewTopic__Output as _weir_v1_NewTopic__Output } from './weir/v1/NewTopic.ts';
import type { NodeClient as _weir_v1_NodeClient, NodeDefinition as _weir_v1_NodeDefinition } from './weir/v1/Node.ts';
import type { NodeEndpoint as _weir_v1_NodeEndpoint, NodeEndpoint__Output as _weir_v1_NodeEndpoint__Output } from './weir/v1/NodeEndpoint.ts';
import type { OffsetRange as _weir_v1_OffsetRange, OffsetRange__Output as _weir_v1_OffsetRange__Output } from './weir/v1/OffsetRange.ts';
import type { PartitionLag as _weir_v1_PartitionLag, PartitionLag__Output as _weir_v1_PartitionLag__Output } from './weir/v1/PartitionLag.ts';
import type { PartitionListing as _weir_v1_PartitionListing, PartitionListing__Output as _weir_v1_PartitionListing__Output } from './weir/v1/PartitionListing.ts';
import type { PartitionMetadata as _weir_v1_PartitionMetadata, PartitionMetadata__Output as _weir_v1_PartitionMetadata__Output } from './weir/v1/PartitionMetadata.ts';
import type { PartitionMove as _weir_v1_PartitionMove, PartitionMove__Output as _weir_v1_PartitionMove__Output } from './weir/v1/PartitionMove.ts';
import type { PartitionReplica as _weir_v1_PartitionReplica, PartitionReplica__Output as _weir_v1_PartitionReplica__Output } from './weir/v1/PartitionReplica.ts';
import type { PauseMirrorChange as _weir_v1_PauseMirrorChange, PauseMirrorChange__Output as _weir_v1_PauseMirrorChange__Output } from './weir/v1/PauseMirrorChange.ts';
import type { PeerList as _weir_v1_PeerList, PeerList__Output as _weir_v1_PeerList__Output } from './weir/v1/PeerList.ts';
import type { PlannedBroker as _weir_v1_PlannedBroker, PlannedBroker__Output as _weir_v1_PlannedBroker__Output } from './weir/v1/PlannedBroker.ts';
import type { PlannedMove as _weir_v1_PlannedMove, PlannedMove__Output as _weir_v1_PlannedMove__Output } from './weir/v1/PlannedMove.ts';
import type { PreviewRetentionRequest as _weir_v1_PreviewRetentionRequest, PreviewRetentionRequest__Output as _weir_v1_PreviewRetentionRequest__Output } from './weir/v1/PreviewRetentionRequest.ts';
import type { PreviewRetentionResponse as _weir_v1_PreviewRetentionResponse, PreviewRetentionResponse__Output as _weir_v1_PreviewRetentionResponse__Output } from './weir/v1/PreviewRetentionResponse.ts';
import type { ProducePartition as _weir_v1_ProducePartition, ProducePartition__Output as _weir_v1_ProducePartition__Output } from './weir/v1/ProducePartition.ts';
import type { ProduceRequest as _weir_v1_ProduceRequest, ProduceRequest__Output as _weir_v1_ProduceRequest__Output } from './weir/v1/ProduceRequest.ts';
import type { ProduceResponse as _weir_v1_ProduceResponse, ProduceResponse__Output as _weir_v1_ProduceResponse__Output } from './weir/v1/ProduceResponse.ts';
import type { ProduceResult as _weir_v1_ProduceResult, ProduceResult__Output as _weir_v1_ProduceResult__Output } from './weir/v1/ProduceResult.ts';
import type { PromoteTopicsChange as _weir_v1_PromoteTopicsChange, PromoteTopicsChange__Output as _weir_v1_PromoteTopicsChange__Output } from './weir/v1/PromoteTopicsChange.ts';
import type { PromotedTopicEnds as _weir_v1_PromotedTopicEnds, PromotedTopicEnds__Output as _weir_v1_PromotedTopicEnds__Output } from './weir/v1/PromotedTopicEnds.ts';
import type { PurgeDeletedTopicRequest as _weir_v1_PurgeDeletedTopicRequest, PurgeDeletedTopicRequest__Output as _weir_v1_PurgeDeletedTopicRequest__Output } from './weir/v1/PurgeDeletedTopicRequest.ts';
import type { PurgeDeletedTopicResponse as _weir_v1_PurgeDeletedTopicResponse, PurgeDeletedTopicResponse__Output as _weir_v1_PurgeDeletedTopicResponse__Output } from './weir/v1/PurgeDeletedTopicResponse.ts';
import type { QuorumVoter as _weir_v1_QuorumVoter, QuorumVoter__Output as _weir_v1_QuorumVoter__Output } from './weir/v1/QuorumVoter.ts';
import type { Quota as _weir_v1_Quota, Quota__Output as _weir_v1_Quota__Output } from './weir/v1/Quota.ts';
import type { QuotaAlteration as _weir_v1_QuotaAlteration, QuotaAlteration__Output as _weir_v1_QuotaAlteration__Output } from './weir/v1/QuotaAlteration.ts';
import type { QuotaLimit as _weir_v1_QuotaLimit, QuotaLimit__Output as _weir_v1_QuotaLimit__Output } from './weir/v1/QuotaLimit.ts';
import type { QuotaPart as _weir_v1_QuotaPart, QuotaPart__Output as _weir_v1_QuotaPart__Output } from './weir/v1/QuotaPart.ts';
import type { RaftClient as _weir_v1_RaftClient, RaftDefinition as _weir_v1_RaftDefinition } from './weir/v1/Raft.ts';
import type { RaftEntry as _weir_v1_RaftEntry, RaftEntry__Output as _weir_v1_RaftEntry__Output } from './weir/v1/RaftEntry.ts';
import type { RaftEnvelope as _weir_v1_RaftEnvelope, RaftEnvelope__Output as _weir_v1_RaftEnvelope__Output } from './weir/v1/RaftEnvelope.ts';
import type { RaftHello as _weir_v1_RaftHello, RaftHello__Output as _weir_v1_RaftHello__Output } from './weir/v1/RaftHello.ts';
import type { RaftMember as _weir_v1_RaftMember, RaftMember__Output as _weir_v1_RaftMember__Output } from './weir/v1/RaftMember.ts';
import type { RaftMembership as _weir_v1_RaftMembership, RaftMembership__Output as _weir_v1_RaftMembership__Output } from './weir/v1/RaftMembership.ts';
import type { RaftMessage as _weir_v1_RaftMessage, RaftMessage__Output as _weir_v1_RaftMessage__Output } from './weir/v1/RaftMessage.ts';
import type { RaftReceipt as _weir_v1_RaftReceipt, RaftReceipt__Output as _weir_v1_RaftReceipt__Output } from './weir/v1/RaftReceipt.ts';
import type { RaftSnapshotChunk as _weir_v1_RaftSnapshotChunk, RaftSnapshotChunk__Output as _weir_v1_RaftSnapshotChunk__Output } from './weir/v1/RaftSnapshotChunk.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { RecordError as _weir_v1_RecordError, RecordError__Output as _weir_v1_RecordError__Output } from './weir/v1/RecordError.ts';
import type { RecordJobLossRequest as _weir_v1_RecordJobLossRequest, RecordJobLossRequest__Output as _weir_v1_RecordJobLossRequest__Output } from './weir/v1/RecordJobLossRequest.ts';
import type { RecordJobLossResponse as _weir_v1_RecordJobLossResponse, RecordJobLossResponse__Output as _weir_v1_RecordJobLossResponse__Output } from './weir/v1/RecordJobLossResponse.ts';
import type { RecordList as _weir_v1_RecordList, RecordList__Output as _weir_v1_RecordList__Output } from './weir/v1/RecordList.ts';
import type { RegisterBrokerRequest as _weir_v1_RegisterBrokerRequest, RegisterBrokerRequest__Output as _weir_v1_RegisterBrokerRequest__Output } from './weir/v1/RegisterBrokerRequest.ts';
import type { RegisterBrokerResponse as _weir_v1_RegisterBrokerResponse, RegisterBrokerResponse__Output as _weir_v1_RegisterBrokerResponse__Output } from './weir/v1/RegisterBrokerResponse.ts';
import type { RemoveControllerRequest as _weir_v1_RemoveControllerRequest, RemoveControllerRequest__Output as _weir_v1_RemoveControllerRequest__Output } from './weir/v1/RemoveControllerRequest.ts';
import type { RemoveControllerResponse as _weir_v1_RemoveControllerResponse, RemoveControllerResponse__Output as _weir_v1_RemoveControllerResponse__Output } from './weir/v1/RemoveControllerResponse.ts';
import type { RemoveMirrorChange as _weir_v1_RemoveMirrorChange, RemoveMirrorChange__Output as _weir_v1_RemoveMirrorChange__Output } from './weir/v1/RemoveMirrorChange.ts';
import type { ReplicaCopy as _weir_v1_ReplicaCopy, ReplicaCopy__Output as _weir_v1_ReplicaCopy__Output } from './weir/v1/ReplicaCopy.ts';
import type { ReplicaList as _weir_v1_ReplicaList, ReplicaList__Output as _weir_v1_ReplicaList__Output } from './weir/v1/ReplicaList.ts';
import type { ReplicaLoad as _weir_v1_ReplicaLoad, ReplicaLoad__Output as _weir_v1_ReplicaLoad__Output } from './weir/v1/ReplicaLoad.ts';
import type { ReplicaRetention as _weir_v1_ReplicaRetention, ReplicaRetention__Output as _weir_v1_ReplicaRetention__Output } from './weir/v1/ReplicaRetention.ts';
import type { ReplicaSize as _weir_v1_ReplicaSize, ReplicaSize__Output as _weir_v1_ReplicaSize__Output } from './weir/v1/ReplicaSize.ts';
import type { ReplicaStorage as _weir_v1_ReplicaStorage, ReplicaStorage__Output as _weir_v1_ReplicaStorage__Output } from './weir/v1/ReplicaStorage.ts';
import type { ReplicaTier as _weir_v1_ReplicaTier, ReplicaTier__Output as _weir_v1_ReplicaTier__Output } from './weir/v1/ReplicaTier.ts';
import type { ReportLoadRequest as _weir_v1_ReportLoadRequest, ReportLoadRequest__Output as _weir_v1_ReportLoadRequest__Output } from './weir/v1/ReportLoadRequest.ts';
import type { ReportLoadResponse as _weir_v1_ReportLoadResponse, ReportLoadResponse__Output as _weir_v1_ReportLoadResponse__Output } from './weir/v1/ReportLoadResponse.ts';
import type { ReportLogEndsRequest as _weir_v1_ReportLogEndsRequest, ReportLogEndsRequest__Output as _weir_v1_ReportLogEndsRequest__Output } from './weir/v1/ReportLogEndsRequest.ts';
import type { ReportLogEndsResponse as _weir_v1_ReportLogEndsResponse, ReportLogEndsResponse__Output as _weir_v1_ReportLogEndsResponse__Output } from './weir/v1/ReportLogEndsResponse.ts';
import type { ReportMissingRecordsRequest as _weir_v1_ReportMissingRecordsRequest, ReportMissingRecordsRequest__Output as _weir_v1_ReportMissingRecordsRequest__Output } from './weir/v1/ReportMissingRecordsRequest.ts';
import type { ReportMissingRecordsResponse as _weir_v1_ReportMissingRecordsResponse, ReportMissingRecordsResponse__Output as _weir_v1_ReportMissingRecordsResponse__Output } from './weir/v1/ReportMissingRecordsResponse.ts';
import type { RestoreLossChange as _weir_v1_RestoreLossChange, RestoreLossChange__Output as _weir_v1_RestoreLossChange__Output } from './weir/v1/RestoreLossChange.ts';
import type { RestoreStep as _weir_v1_RestoreStep, RestoreStep__Output as _weir_v1_RestoreStep__Output } from './weir/v1/RestoreStep.ts';
import type { RestoreStepTopic as _weir_v1_RestoreStepTopic, RestoreStepTopic__Output as _weir_v1_RestoreStepTopic__Output } from './weir/v1/RestoreStepTopic.ts';
import type { RestoreTopicChange as _weir_v1_RestoreTopicChange, RestoreTopicChange__Output as _weir_v1_RestoreTopicChange__Output } from './weir/v1/RestoreTopicChange.ts';
import type { RestoredArchive as _weir_v1_RestoredArchive, RestoredArchive__Output as _weir_v1_RestoredArchive__Output } from './weir/v1/RestoredArchive.ts';
import type { ResumeBrokerRequest as _weir_v1_ResumeBrokerRequest, ResumeBrokerRequest__Output as _weir_v1_ResumeBrokerRequest__Output } from './weir/v1/ResumeBrokerRequest.ts';
import type { ResumeBrokerResponse as _weir_v1_ResumeBrokerResponse, ResumeBrokerResponse__Output as _weir_v1_ResumeBrokerResponse__Output } from './weir/v1/ResumeBrokerResponse.ts';
import type { ResumeTopicsChange as _weir_v1_ResumeTopicsChange, ResumeTopicsChange__Output as _weir_v1_ResumeTopicsChange__Output } from './weir/v1/ResumeTopicsChange.ts';
import type { ScramCredential as _weir_v1_ScramCredential, ScramCredential__Output as _weir_v1_ScramCredential__Output } from './weir/v1/ScramCredential.ts';
import type { SegmentDescription as _weir_v1_SegmentDescription, SegmentDescription__Output as _weir_v1_SegmentDescription__Output } from './weir/v1/SegmentDescription.ts';
import type { SkewedClock as _weir_v1_SkewedClock, SkewedClock__Output as _weir_v1_SkewedClock__Output } from './weir/v1/SkewedClock.ts';
import type { StalledMoves as _weir_v1_StalledMoves, StalledMoves__Output as _weir_v1_StalledMoves__Output } from './weir/v1/StalledMoves.ts';
import type { StartArchiveRequest as _weir_v1_StartArchiveRequest, StartArchiveRequest__Output as _weir_v1_StartArchiveRequest__Output } from './weir/v1/StartArchiveRequest.ts';
import type { StartArchiveResponse as _weir_v1_StartArchiveResponse, StartArchiveResponse__Output as _weir_v1_StartArchiveResponse__Output } from './weir/v1/StartArchiveResponse.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { StopReason as _weir_v1_StopReason, StopReason__Output as _weir_v1_StopReason__Output } from './weir/v1/StopReason.ts';
import type { StopTopicsChange as _weir_v1_StopTopicsChange, StopTopicsChange__Output as _weir_v1_StopTopicsChange__Output } from './weir/v1/StopTopicsChange.ts';
import type { StoreMissedMarkerRequest as _weir_v1_StoreMissedMarkerRequest, StoreMissedMarkerRequest__Output as _weir_v1_StoreMissedMarkerRequest__Output } from './weir/v1/StoreMissedMarkerRequest.ts';
import type { StoreMissedMarkerResponse as _weir_v1_StoreMissedMarkerResponse, StoreMissedMarkerResponse__Output as _weir_v1_StoreMissedMarkerResponse__Output } from './weir/v1/StoreMissedMarkerResponse.ts';
import type { StoredMirrorConnection as _weir_v1_StoredMirrorConnection, StoredMirrorConnection__Output as _weir_v1_StoredMirrorConnection__Output } from './weir/v1/StoredMirrorConnection.ts';
import type { StoredMirrorRegistry as _weir_v1_StoredMirrorRegistry, StoredMirrorRegistry__Output as _weir_v1_StoredMirrorRegistry__Output } from './weir/v1/StoredMirrorRegistry.ts';
import type { StoredMirrorSecrets as _weir_v1_StoredMirrorSecrets, StoredMirrorSecrets__Output as _weir_v1_StoredMirrorSecrets__Output } from './weir/v1/StoredMirrorSecrets.ts';
import type { StoredMirrorSettings as _weir_v1_StoredMirrorSettings, StoredMirrorSettings__Output as _weir_v1_StoredMirrorSettings__Output } from './weir/v1/StoredMirrorSettings.ts';
import type { StoredMirrorSource as _weir_v1_StoredMirrorSource, StoredMirrorSource__Output as _weir_v1_StoredMirrorSource__Output } from './weir/v1/StoredMirrorSource.ts';
import type { StoredNameFilter as _weir_v1_StoredNameFilter, StoredNameFilter__Output as _weir_v1_StoredNameFilter__Output } from './weir/v1/StoredNameFilter.ts';
import type { SuspectDisks as _weir_v1_SuspectDisks, SuspectDisks__Output as _weir_v1_SuspectDisks__Output } from './weir/v1/SuspectDisks.ts';
import type { SyncAclsChange as _weir_v1_SyncAclsChange, SyncAclsChange__Output as _weir_v1_SyncAclsChange__Output } from './weir/v1/SyncAclsChange.ts';
import type { SyncTopicsChange as _weir_v1_SyncTopicsChange, SyncTopicsChange__Output as _weir_v1_SyncTopicsChange__Output } from './weir/v1/SyncTopicsChange.ts';
import type { TierProposal as _weir_v1_TierProposal, TierProposal__Output as _weir_v1_TierProposal__Output } from './weir/v1/TierProposal.ts';
import type { TopicDescription as _weir_v1_TopicDescription, TopicDescription__Output as _weir_v1_TopicDescription__Output } from './weir/v1/TopicDescription.ts';
import type { TopicListing as _weir_v1_TopicListing, TopicListing__Output as _weir_v1_TopicListing__Output } from './weir/v1/TopicListing.ts';
import type { TopicMetadata as _weir_v1_TopicMetadata, TopicMetadata__Output as _weir_v1_TopicMetadata__Output } from './weir/v1/TopicMetadata.ts';
import type { TopicStatus as _weir_v1_TopicStatus, TopicStatus__Output as _weir_v1_TopicStatus__Output } from './weir/v1/TopicStatus.ts';
import type { TopicToResume as _weir_v1_TopicToResume, TopicToResume__Output as _weir_v1_TopicToResume__Output } from './weir/v1/TopicToResume.ts';
import type { TopicToStop as _weir_v1_TopicToStop, TopicToStop__Output as _weir_v1_TopicToStop__Output } from './weir/v1/TopicToStop.ts';
import type { TopicToSync as _weir_v1_TopicToSync, TopicToSync__Output as _weir_v1_TopicToSync__Output } from './weir/v1/TopicToSync.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';
import type { TransferLeadershipRequest as _weir_v1_TransferLeadershipRequest, TransferLeadershipRequest__Output as _weir_v1_TransferLeadershipRequest__Output } from './weir/v1/TransferLeadershipRequest.ts';
import type { TransferLeadershipResponse as _weir_v1_TransferLeadershipResponse, TransferLeadershipResponse__Output as _weir_v1_TransferLeadershipResponse__Output } from './weir/v1/TransferLeadershipResponse.ts';
import type { TrimPartitionRequest as _weir_v1_TrimPartitionRequest, TrimPartitionRequest__Output as _weir_v1_TrimPartitionRequest__Output } from './weir/v1/TrimPartitionRequest.ts';
import type { TrimPartitionResponse as _weir_v1_TrimPartitionResponse, TrimPartitionResponse__Output as _weir_v1_TrimPartitionResponse__Output } from './weir/v1/TrimPartitionResponse.ts';
import type { UndeleteTopicRequest as _weir_v1_UndeleteTopicRequest, UndeleteTopicRequest__Output as _weir_v1_UndeleteTopicRequest__Output } from './weir/v1/UndeleteTopicRequest.ts';
import type { UndeleteTopicResponse as _weir_v1_UndeleteTopicResponse, UndeleteTopicResponse__Output as _weir_v1_UndeleteTopicResponse__Output } from './weir/v1/UndeleteTopicResponse.ts';
import type { UnregisterBrokerRequest as _weir_v1_UnregisterBrokerRequest, UnregisterBrokerRequest__Output as _weir_v1_UnregisterBrokerRequest__Output } from './weir/v1/UnregisterBrokerRequest.ts';
import type { UnregisterBrokerResponse as _weir_v1_UnregisterBrokerResponse, UnregisterBrokerResponse__Output as _weir_v1_UnregisterBrokerResponse__Output } from './weir/v1/UnregisterBrokerResponse.ts';
import type { UpdateMirrorChange as _weir_v1_UpdateMirrorChange, UpdateMirrorChange__Output as _weir_v1_UpdateMirrorChange__Output } from './weir/v1/UpdateMirrorChange.ts';
import type { User as _weir_v1_User, User__Output as _weir_v1_User__Output } from './weir/v1/User.ts';
import type { UserAlteration as _weir_v1_UserAlteration, UserAlteration__Output as _weir_v1_UserAlteration__Output } from './weir/v1/UserAlteration.ts';
import type { UserMechanism as _weir_v1_UserMechanism, UserMechanism__Output as _weir_v1_UserMechanism__Output } from './weir/v1/UserMechanism.ts';
import type { UserStatus as _weir_v1_UserStatus, UserStatus__Output as _weir_v1_UserStatus__Output } from './weir/v1/UserStatus.ts';
import type { VoterList as _weir_v1_VoterList, VoterList__Output as _weir_v1_VoterList__Output } from './weir/v1/VoterList.ts';
import type { WarningList as _weir_v1_WarningList, WarningList__Output as _weir_v1_WarningList__Output } from './weir/v1/WarningList.ts';
import type { WatchRequest as _weir_v1_WatchRequest, WatchRequest__Output as _weir_v1_WatchRequest__Output } from './weir/v1/WatchRequest.ts';
import type { WatchResponse as _weir_v1_WatchResponse, WatchResponse__Output as _weir_v1_WatchResponse__Output } from './weir/v1/WatchResponse.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      AcceptLossRequest: MessageTypeDefinition<_weir_v1_AcceptLossRequest, _weir_v1_AcceptLossRequest__Output>
      AcceptLossResponse: MessageTypeDefinition<_weir_v1_AcceptLossResponse, _weir_v1_AcceptLossResponse__Output>
      AcknowledgeDataLossesRequest: MessageTypeDefinition<_weir_v1_AcknowledgeDataLossesRequest, _weir_v1_AcknowledgeDataLossesRequest__Output>
      AcknowledgeDataLossesResponse: MessageTypeDefinition<_weir_v1_AcknowledgeDataLossesResponse, _weir_v1_AcknowledgeDataLossesResponse__Output>
      AcknowledgeJobLossesRequest: MessageTypeDefinition<_weir_v1_AcknowledgeJobLossesRequest, _weir_v1_AcknowledgeJobLossesRequest__Output>
      AcknowledgeJobLossesResponse: MessageTypeDefinition<_weir_v1_AcknowledgeJobLossesResponse, _weir_v1_AcknowledgeJobLossesResponse__Output>
      Acl: MessageTypeDefinition<_weir_v1_Acl, _weir_v1_Acl__Output>
      ActiveProducer: MessageTypeDefinition<_weir_v1_ActiveProducer, _weir_v1_ActiveProducer__Output>
      AddControllerRequest: MessageTypeDefinition<_weir_v1_AddControllerRequest, _weir_v1_AddControllerRequest__Output>
      AddControllerResponse: MessageTypeDefinition<_weir_v1_AddControllerResponse, _weir_v1_AddControllerResponse__Output>
      AddPartitionsRequest: MessageTypeDefinition<_weir_v1_AddPartitionsRequest, _weir_v1_AddPartitionsRequest__Output>
      AddPartitionsResponse: MessageTypeDefinition<_weir_v1_AddPartitionsResponse, _weir_v1_AddPartitionsResponse__Output>
      AddPartitionsTopic: MessageTypeDefinition<_weir_v1_AddPartitionsTopic, _weir_v1_AddPartitionsTopic__Output>
      Admin: SubtypeConstructor<typeof grpc.Client, _weir_v1_AdminClient> & { service: _weir_v1_AdminDefinition }
      AffectedPartition: MessageTypeDefinition<_weir_v1_AffectedPartition, _weir_v1_AffectedPartition__Output>
      AllocateProducerIdsRequest: MessageTypeDefinition<_weir_v1_AllocateProducerIdsRequest, _weir_v1_AllocateProducerIdsRequest__Output>
      AllocateProducerIdsResponse: MessageTypeDefinition<_weir_v1_AllocateProducerIdsResponse, _weir_v1_AllocateProducerIdsResponse__Output>
      AlterConfigsRequest: MessageTypeDefinition<_weir_v1_AlterConfigsRequest, _weir_v1_AlterConfigsRequest__Output>
      AlterConfigsResponse: MessageTypeDefinition<_weir_v1_AlterConfigsResponse, _weir_v1_AlterConfigsResponse__Output>
      AlterMirrorRequest: MessageTypeDefinition<_weir_v1_AlterMirrorRequest, _weir_v1_AlterMirrorRequest__Output>
      AlterMirrorResponse: MessageTypeDefinition<_weir_v1_AlterMirrorResponse, _weir_v1_AlterMirrorResponse__Output>
      AlterPartition: MessageTypeDefinition<_weir_v1_AlterPartition, _weir_v1_AlterPartition__Output>
      AlterPartitionResult: MessageTypeDefinition<_weir_v1_AlterPartitionResult, _weir_v1_AlterPartitionResult__Output>
      AlterPartitionsRequest: MessageTypeDefinition<_weir_v1_AlterPartitionsRequest, _weir_v1_AlterPartitionsRequest__Output>
      AlterPartitionsResponse: MessageTypeDefinition<_weir_v1_AlterPartitionsResponse, _weir_v1_AlterPartitionsResponse__Output>
      AlterQuotasRequest: MessageTypeDefinition<_weir_v1_AlterQuotasRequest, _weir_v1_AlterQuotasRequest__Output>
      AlterQuotasResponse: MessageTypeDefinition<_weir_v1_AlterQuotasResponse, _weir_v1_AlterQuotasResponse__Output>
      AlterReplicationFactorRequest: MessageTypeDefinition<_weir_v1_AlterReplicationFactorRequest, _weir_v1_AlterReplicationFactorRequest__Output>
      AlterRestoreRequest: MessageTypeDefinition<_weir_v1_AlterRestoreRequest, _weir_v1_AlterRestoreRequest__Output>
      AlterRestoreResponse: MessageTypeDefinition<_weir_v1_AlterRestoreResponse, _weir_v1_AlterRestoreResponse__Output>
      AlterUsersRequest: MessageTypeDefinition<_weir_v1_AlterUsersRequest, _weir_v1_AlterUsersRequest__Output>
      AlterUsersResponse: MessageTypeDefinition<_weir_v1_AlterUsersResponse, _weir_v1_AlterUsersResponse__Output>
      BackupQuorumRequest: MessageTypeDefinition<_weir_v1_BackupQuorumRequest, _weir_v1_BackupQuorumRequest__Output>
      BackupQuorumResponse: MessageTypeDefinition<_weir_v1_BackupQuorumResponse, _weir_v1_BackupQuorumResponse__Output>
      BalanceRequest: MessageTypeDefinition<_weir_v1_BalanceRequest, _weir_v1_BalanceRequest__Output>
      BeginRestoreChange: MessageTypeDefinition<_weir_v1_BeginRestoreChange, _weir_v1_BeginRestoreChange__Output>
      BrokerAddress: MessageTypeDefinition<_weir_v1_BrokerAddress, _weir_v1_BrokerAddress__Output>
      BrokerDescription: MessageTypeDefinition<_weir_v1_BrokerDescription, _weir_v1_BrokerDescription__Output>
      BrokerFile: MessageTypeDefinition<_weir_v1_BrokerFile, _weir_v1_BrokerFile__Output>
      BrokerLink: SubtypeConstructor<typeof grpc.Client, _weir_v1_BrokerLinkClient> & { service: _weir_v1_BrokerLinkDefinition }
      BrokerShare: MessageTypeDefinition<_weir_v1_BrokerShare, _weir_v1_BrokerShare__Output>
      BrokerUsage: MessageTypeDefinition<_weir_v1_BrokerUsage, _weir_v1_BrokerUsage__Output>
      BucketStatus: MessageTypeDefinition<_weir_v1_BucketStatus, _weir_v1_BucketStatus__Output>
      CheckStopRequest: MessageTypeDefinition<_weir_v1_CheckStopRequest, _weir_v1_CheckStopRequest__Output>
      CheckStopResponse: MessageTypeDefinition<_weir_v1_CheckStopResponse, _weir_v1_CheckStopResponse__Output>
      CleanupHold: MessageTypeDefinition<_weir_v1_CleanupHold, _weir_v1_CleanupHold__Output>
      ClockHealth: MessageTypeDefinition<_weir_v1_ClockHealth, _weir_v1_ClockHealth__Output>
      ClockReading: MessageTypeDefinition<_weir_v1_ClockReading, _weir_v1_ClockReading__Output>
      ClusterHealth: MessageTypeDefinition<_weir_v1_ClusterHealth, _weir_v1_ClusterHealth__Output>
      ClusterTime: MessageTypeDefinition<_weir_v1_ClusterTime, _weir_v1_ClusterTime__Output>
      CommitBackupRequest: MessageTypeDefinition<_weir_v1_CommitBackupRequest, _weir_v1_CommitBackupRequest__Output>
      CommitBackupResponse: MessageTypeDefinition<_weir_v1_CommitBackupResponse, _weir_v1_CommitBackupResponse__Output>
      CommitTiersRequest: MessageTypeDefinition<_weir_v1_CommitTiersRequest, _weir_v1_CommitTiersRequest__Output>
      CommitTiersResponse: MessageTypeDefinition<_weir_v1_CommitTiersResponse, _weir_v1_CommitTiersResponse__Output>
      CompactionProgress: MessageTypeDefinition<_weir_v1_CompactionProgress, _weir_v1_CompactionProgress__Output>
      ComparedLog: MessageTypeDefinition<_weir_v1_ComparedLog, _weir_v1_ComparedLog__Output>
      ComparedReplica: MessageTypeDefinition<_weir_v1_ComparedReplica, _weir_v1_ComparedReplica__Output>
      ConfigAlteration: MessageTypeDefinition<_weir_v1_ConfigAlteration, _weir_v1_ConfigAlteration__Output>
      ConfigAlterationResult: MessageTypeDefinition<_weir_v1_ConfigAlterationResult, _weir_v1_ConfigAlterationResult__Output>
      ConfigDescription: MessageTypeDefinition<_weir_v1_ConfigDescription, _weir_v1_ConfigDescription__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      ConfigResource: MessageTypeDefinition<_weir_v1_ConfigResource, _weir_v1_ConfigResource__Output>
      ConfigScope: EnumTypeDefinition
      ConfigSynonym: MessageTypeDefinition<_weir_v1_ConfigSynonym, _weir_v1_ConfigSynonym__Output>
      ConfigValue: MessageTypeDefinition<_weir_v1_ConfigValue, _weir_v1_ConfigValue__Output>
      ConfirmJobMarksRequest: MessageTypeDefinition<_weir_v1_ConfirmJobMarksRequest, _weir_v1_ConfirmJobMarksRequest__Output>
      ConfirmJobMarksResponse: MessageTypeDefinition<_weir_v1_ConfirmJobMarksResponse, _weir_v1_ConfirmJobMarksResponse__Output>
      ConnectionDescription: MessageTypeDefinition<_weir_v1_ConnectionDescription, _weir_v1_ConnectionDescription__Output>
      ControllerDescription: MessageTypeDefinition<_weir_v1_ControllerDescription, _weir_v1_ControllerDescription__Output>
      CreateAclsRequest: MessageTypeDefinition<_weir_v1_CreateAclsRequest, _weir_v1_CreateAclsRequest__Output>
      CreateAclsResponse: MessageTypeDefinition<_weir_v1_CreateAclsResponse, _weir_v1_CreateAclsResponse__Output>
      CreateMirrorChange: MessageTypeDefinition<_weir_v1_CreateMirrorChange, _weir_v1_CreateMirrorChange__Output>
      CreateTopicResult: MessageTypeDefinition<_weir_v1_CreateTopicResult, _weir_v1_CreateTopicResult__Output>
      CreateTopicsRequest: MessageTypeDefinition<_weir_v1_CreateTopicsRequest, _weir_v1_CreateTopicsRequest__Output>
      CreateTopicsResponse: MessageTypeDefinition<_weir_v1_CreateTopicsResponse, _weir_v1_CreateTopicsResponse__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      Data: SubtypeConstructor<typeof grpc.Client, _weir_v1_DataClient> & { service: _weir_v1_DataDefinition }
      DataLoss: MessageTypeDefinition<_weir_v1_DataLoss, _weir_v1_DataLoss__Output>
      DataLossList: MessageTypeDefinition<_weir_v1_DataLossList, _weir_v1_DataLossList__Output>
      DecommissionBrokerRequest: MessageTypeDefinition<_weir_v1_DecommissionBrokerRequest, _weir_v1_DecommissionBrokerRequest__Output>
      DecommissionBrokerResponse: MessageTypeDefinition<_weir_v1_DecommissionBrokerResponse, _weir_v1_DecommissionBrokerResponse__Output>
      DecommissionedBrokers: MessageTypeDefinition<_weir_v1_DecommissionedBrokers, _weir_v1_DecommissionedBrokers__Output>
      DeleteAclsRequest: MessageTypeDefinition<_weir_v1_DeleteAclsRequest, _weir_v1_DeleteAclsRequest__Output>
      DeleteAclsResponse: MessageTypeDefinition<_weir_v1_DeleteAclsResponse, _weir_v1_DeleteAclsResponse__Output>
      DeleteTopicsRequest: MessageTypeDefinition<_weir_v1_DeleteTopicsRequest, _weir_v1_DeleteTopicsRequest__Output>
      DeleteTopicsResponse: MessageTypeDefinition<_weir_v1_DeleteTopicsResponse, _weir_v1_DeleteTopicsResponse__Output>
      DeletedAcls: MessageTypeDefinition<_weir_v1_DeletedAcls, _weir_v1_DeletedAcls__Output>
      DeletedTopicListing: MessageTypeDefinition<_weir_v1_DeletedTopicListing, _weir_v1_DeletedTopicListing__Output>
      DescribeAclsRequest: MessageTypeDefinition<_weir_v1_DescribeAclsRequest, _weir_v1_DescribeAclsRequest__Output>
      DescribeAclsResponse: MessageTypeDefinition<_weir_v1_DescribeAclsResponse, _weir_v1_DescribeAclsResponse__Output>
      DescribeClusterRequest: MessageTypeDefinition<_weir_v1_DescribeClusterRequest, _weir_v1_DescribeClusterRequest__Output>
      DescribeClusterResponse: MessageTypeDefinition<_weir_v1_DescribeClusterResponse, _weir_v1_DescribeClusterResponse__Output>
      DescribeConfigsRequest: MessageTypeDefinition<_weir_v1_DescribeConfigsRequest, _weir_v1_DescribeConfigsRequest__Output>
      DescribeConfigsResponse: MessageTypeDefinition<_weir_v1_DescribeConfigsResponse, _weir_v1_DescribeConfigsResponse__Output>
      DescribeLagRequest: MessageTypeDefinition<_weir_v1_DescribeLagRequest, _weir_v1_DescribeLagRequest__Output>
      DescribeLagResponse: MessageTypeDefinition<_weir_v1_DescribeLagResponse, _weir_v1_DescribeLagResponse__Output>
      DescribeLogDirRequest: MessageTypeDefinition<_weir_v1_DescribeLogDirRequest, _weir_v1_DescribeLogDirRequest__Output>
      DescribeLogDirResponse: MessageTypeDefinition<_weir_v1_DescribeLogDirResponse, _weir_v1_DescribeLogDirResponse__Output>
      DescribeNodeRequest: MessageTypeDefinition<_weir_v1_DescribeNodeRequest, _weir_v1_DescribeNodeRequest__Output>
      DescribeNodeResponse: MessageTypeDefinition<_weir_v1_DescribeNodeResponse, _weir_v1_DescribeNodeResponse__Output>
      DescribeProducersRequest: MessageTypeDefinition<_weir_v1_DescribeProducersRequest, _weir_v1_DescribeProducersRequest__Output>
      DescribeProducersResponse: MessageTypeDefinition<_weir_v1_DescribeProducersResponse, _weir_v1_DescribeProducersResponse__Output>
      DescribeQuorumRequest: MessageTypeDefinition<_weir_v1_DescribeQuorumRequest, _weir_v1_DescribeQuorumRequest__Output>
      DescribeQuorumResponse: MessageTypeDefinition<_weir_v1_DescribeQuorumResponse, _weir_v1_DescribeQuorumResponse__Output>
      DescribeQuotasRequest: MessageTypeDefinition<_weir_v1_DescribeQuotasRequest, _weir_v1_DescribeQuotasRequest__Output>
      DescribeQuotasResponse: MessageTypeDefinition<_weir_v1_DescribeQuotasResponse, _weir_v1_DescribeQuotasResponse__Output>
      DescribeReplicasRequest: MessageTypeDefinition<_weir_v1_DescribeReplicasRequest, _weir_v1_DescribeReplicasRequest__Output>
      DescribeReplicasResponse: MessageTypeDefinition<_weir_v1_DescribeReplicasResponse, _weir_v1_DescribeReplicasResponse__Output>
      DescribeStaticConfigRequest: MessageTypeDefinition<_weir_v1_DescribeStaticConfigRequest, _weir_v1_DescribeStaticConfigRequest__Output>
      DescribeStaticConfigResponse: MessageTypeDefinition<_weir_v1_DescribeStaticConfigResponse, _weir_v1_DescribeStaticConfigResponse__Output>
      DescribeTopicsRequest: MessageTypeDefinition<_weir_v1_DescribeTopicsRequest, _weir_v1_DescribeTopicsRequest__Output>
      DescribeTopicsResponse: MessageTypeDefinition<_weir_v1_DescribeTopicsResponse, _weir_v1_DescribeTopicsResponse__Output>
      DiscardDeletedTopicsRequest: MessageTypeDefinition<_weir_v1_DiscardDeletedTopicsRequest, _weir_v1_DiscardDeletedTopicsRequest__Output>
      DiscardDeletedTopicsResponse: MessageTypeDefinition<_weir_v1_DiscardDeletedTopicsResponse, _weir_v1_DiscardDeletedTopicsResponse__Output>
      DiscardedTopic: MessageTypeDefinition<_weir_v1_DiscardedTopic, _weir_v1_DiscardedTopic__Output>
      DrainBrokerRequest: MessageTypeDefinition<_weir_v1_DrainBrokerRequest, _weir_v1_DrainBrokerRequest__Output>
      DrainBrokerResponse: MessageTypeDefinition<_weir_v1_DrainBrokerResponse, _weir_v1_DrainBrokerResponse__Output>
      DropBorrowedTierChange: MessageTypeDefinition<_weir_v1_DropBorrowedTierChange, _weir_v1_DropBorrowedTierChange__Output>
      ElectLeadersRequest: MessageTypeDefinition<_weir_v1_ElectLeadersRequest, _weir_v1_ElectLeadersRequest__Output>
      ElectLeadersResponse: MessageTypeDefinition<_weir_v1_ElectLeadersResponse, _weir_v1_ElectLeadersResponse__Output>
      ElectPartition: MessageTypeDefinition<_weir_v1_ElectPartition, _weir_v1_ElectPartition__Output>
      ElectResult: MessageTypeDefinition<_weir_v1_ElectResult, _weir_v1_ElectResult__Output>
      ElectUncleanLeaderRequest: MessageTypeDefinition<_weir_v1_ElectUncleanLeaderRequest, _weir_v1_ElectUncleanLeaderRequest__Output>
      ElectUncleanLeaderResponse: MessageTypeDefinition<_weir_v1_ElectUncleanLeaderResponse, _weir_v1_ElectUncleanLeaderResponse__Output>
      ElectionLoss: MessageTypeDefinition<_weir_v1_ElectionLoss, _weir_v1_ElectionLoss__Output>
      ExplainAccessRequest: MessageTypeDefinition<_weir_v1_ExplainAccessRequest, _weir_v1_ExplainAccessRequest__Output>
      ExplainAccessResponse: MessageTypeDefinition<_weir_v1_ExplainAccessResponse, _weir_v1_ExplainAccessResponse__Output>
      FailReplicasRequest: MessageTypeDefinition<_weir_v1_FailReplicasRequest, _weir_v1_FailReplicasRequest__Output>
      FailReplicasResponse: MessageTypeDefinition<_weir_v1_FailReplicasResponse, _weir_v1_FailReplicasResponse__Output>
      FailedReplica: MessageTypeDefinition<_weir_v1_FailedReplica, _weir_v1_FailedReplica__Output>
      FetchForm: EnumTypeDefinition
      FetchPartition: MessageTypeDefinition<_weir_v1_FetchPartition, _weir_v1_FetchPartition__Output>
      FetchRequest: MessageTypeDefinition<_weir_v1_FetchRequest, _weir_v1_FetchRequest__Output>
      FetchResponse: MessageTypeDefinition<_weir_v1_FetchResponse, _weir_v1_FetchResponse__Output>
      FetchResult: MessageTypeDefinition<_weir_v1_FetchResult, _weir_v1_FetchResult__Output>
      FetchStreamOpen: MessageTypeDefinition<_weir_v1_FetchStreamOpen, _weir_v1_FetchStreamOpen__Output>
      FetchStreamRequest: MessageTypeDefinition<_weir_v1_FetchStreamRequest, _weir_v1_FetchStreamRequest__Output>
      FetchStreamResponse: MessageTypeDefinition<_weir_v1_FetchStreamResponse, _weir_v1_FetchStreamResponse__Output>
      FetchStreamSubscribe: MessageTypeDefinition<_weir_v1_FetchStreamSubscribe, _weir_v1_FetchStreamSubscribe__Output>
      FinalizeUpgradeRequest: MessageTypeDefinition<_weir_v1_FinalizeUpgradeRequest, _weir_v1_FinalizeUpgradeRequest__Output>
      FinalizeUpgradeResponse: MessageTypeDefinition<_weir_v1_FinalizeUpgradeResponse, _weir_v1_FinalizeUpgradeResponse__Output>
      FollowSchemasChange: MessageTypeDefinition<_weir_v1_FollowSchemasChange, _weir_v1_FollowSchemasChange__Output>
      FollowerProgress: MessageTypeDefinition<_weir_v1_FollowerProgress, _weir_v1_FollowerProgress__Output>
      FullTable: MessageTypeDefinition<_weir_v1_FullTable, _weir_v1_FullTable__Output>
      FullTables: MessageTypeDefinition<_weir_v1_FullTables, _weir_v1_FullTables__Output>
      GetMetadataRequest: MessageTypeDefinition<_weir_v1_GetMetadataRequest, _weir_v1_GetMetadataRequest__Output>
      GetMetadataResponse: MessageTypeDefinition<_weir_v1_GetMetadataResponse, _weir_v1_GetMetadataResponse__Output>
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      HeldTopic: MessageTypeDefinition<_weir_v1_HeldTopic, _weir_v1_HeldTopic__Output>
      HeldTopics: MessageTypeDefinition<_weir_v1_HeldTopics, _weir_v1_HeldTopics__Output>
      HistoryEntry: MessageTypeDefinition<_weir_v1_HistoryEntry, _weir_v1_HistoryEntry__Output>
      HistoryPartition: MessageTypeDefinition<_weir_v1_HistoryPartition, _weir_v1_HistoryPartition__Output>
      HistorySetting: MessageTypeDefinition<_weir_v1_HistorySetting, _weir_v1_HistorySetting__Output>
      Isolation: EnumTypeDefinition
      IsrMember: MessageTypeDefinition<_weir_v1_IsrMember, _weir_v1_IsrMember__Output>
      JobLoss: MessageTypeDefinition<_weir_v1_JobLoss, _weir_v1_JobLoss__Output>
      JobLossList: MessageTypeDefinition<_weir_v1_JobLossList, _weir_v1_JobLossList__Output>
      JoinStatus: MessageTypeDefinition<_weir_v1_JoinStatus, _weir_v1_JoinStatus__Output>
      LagPartition: MessageTypeDefinition<_weir_v1_LagPartition, _weir_v1_LagPartition__Output>
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      LeaderlessPartition: MessageTypeDefinition<_weir_v1_LeaderlessPartition, _weir_v1_LeaderlessPartition__Output>
      ListConfigResourcesRequest: MessageTypeDefinition<_weir_v1_ListConfigResourcesRequest, _weir_v1_ListConfigResourcesRequest__Output>
      ListConfigResourcesResponse: MessageTypeDefinition<_weir_v1_ListConfigResourcesResponse, _weir_v1_ListConfigResourcesResponse__Output>
      ListDataLossesRequest: MessageTypeDefinition<_weir_v1_ListDataLossesRequest, _weir_v1_ListDataLossesRequest__Output>
      ListDeletedTopicsRequest: MessageTypeDefinition<_weir_v1_ListDeletedTopicsRequest, _weir_v1_ListDeletedTopicsRequest__Output>
      ListDeletedTopicsResponse: MessageTypeDefinition<_weir_v1_ListDeletedTopicsResponse, _weir_v1_ListDeletedTopicsResponse__Output>
      ListHistoryRequest: MessageTypeDefinition<_weir_v1_ListHistoryRequest, _weir_v1_ListHistoryRequest__Output>
      ListHistoryResponse: MessageTypeDefinition<_weir_v1_ListHistoryResponse, _weir_v1_ListHistoryResponse__Output>
      ListJobLossesRequest: MessageTypeDefinition<_weir_v1_ListJobLossesRequest, _weir_v1_ListJobLossesRequest__Output>
      ListMovesRequest: MessageTypeDefinition<_weir_v1_ListMovesRequest, _weir_v1_ListMovesRequest__Output>
      ListMovesResponse: MessageTypeDefinition<_weir_v1_ListMovesResponse, _weir_v1_ListMovesResponse__Output>
      ListOffsetsPartition: MessageTypeDefinition<_weir_v1_ListOffsetsPartition, _weir_v1_ListOffsetsPartition__Output>
      ListOffsetsRequest: MessageTypeDefinition<_weir_v1_ListOffsetsRequest, _weir_v1_ListOffsetsRequest__Output>
      ListOffsetsResponse: MessageTypeDefinition<_weir_v1_ListOffsetsResponse, _weir_v1_ListOffsetsResponse__Output>
      ListOffsetsResult: MessageTypeDefinition<_weir_v1_ListOffsetsResult, _weir_v1_ListOffsetsResult__Output>
      ListPartitionsRequest: MessageTypeDefinition<_weir_v1_ListPartitionsRequest, _weir_v1_ListPartitionsRequest__Output>
      ListPartitionsResponse: MessageTypeDefinition<_weir_v1_ListPartitionsResponse, _weir_v1_ListPartitionsResponse__Output>
      ListTopicsRequest: MessageTypeDefinition<_weir_v1_ListTopicsRequest, _weir_v1_ListTopicsRequest__Output>
      ListTopicsResponse: MessageTypeDefinition<_weir_v1_ListTopicsResponse, _weir_v1_ListTopicsResponse__Output>
      ListUsersRequest: MessageTypeDefinition<_weir_v1_ListUsersRequest, _weir_v1_ListUsersRequest__Output>
      ListUsersResponse: MessageTypeDefinition<_weir_v1_ListUsersResponse, _weir_v1_ListUsersResponse__Output>
      LocalReplica: MessageTypeDefinition<_weir_v1_LocalReplica, _weir_v1_LocalReplica__Output>
      LogConflict: MessageTypeDefinition<_weir_v1_LogConflict, _weir_v1_LogConflict__Output>
      LogConflictList: MessageTypeDefinition<_weir_v1_LogConflictList, _weir_v1_LogConflictList__Output>
      LogDetails: MessageTypeDefinition<_weir_v1_LogDetails, _weir_v1_LogDetails__Output>
      LogEnd: MessageTypeDefinition<_weir_v1_LogEnd, _weir_v1_LogEnd__Output>
      LogEpoch: MessageTypeDefinition<_weir_v1_LogEpoch, _weir_v1_LogEpoch__Output>
      LostRange: MessageTypeDefinition<_weir_v1_LostRange, _weir_v1_LostRange__Output>
      LostTransaction: MessageTypeDefinition<_weir_v1_LostTransaction, _weir_v1_LostTransaction__Output>
      MarkJobTopicRequest: MessageTypeDefinition<_weir_v1_MarkJobTopicRequest, _weir_v1_MarkJobTopicRequest__Output>
      MarkJobTopicResponse: MessageTypeDefinition<_weir_v1_MarkJobTopicResponse, _weir_v1_MarkJobTopicResponse__Output>
      MarkPartitionChange: MessageTypeDefinition<_weir_v1_MarkPartitionChange, _weir_v1_MarkPartitionChange__Output>
      MirrorSettingsPatch: MessageTypeDefinition<_weir_v1_MirrorSettingsPatch, _weir_v1_MirrorSettingsPatch__Output>
      MissingAddOn: MessageTypeDefinition<_weir_v1_MissingAddOn, _weir_v1_MissingAddOn__Output>
      MissingAddOns: MessageTypeDefinition<_weir_v1_MissingAddOns, _weir_v1_MissingAddOns__Output>
      MissingRecords: MessageTypeDefinition<_weir_v1_MissingRecords, _weir_v1_MissingRecords__Output>
      MoveListing: MessageTypeDefinition<_weir_v1_MoveListing, _weir_v1_MoveListing__Output>
      MovePartitionsRequest: MessageTypeDefinition<_weir_v1_MovePartitionsRequest, _weir_v1_MovePartitionsRequest__Output>
      MovePartitionsResponse: MessageTypeDefinition<_weir_v1_MovePartitionsResponse, _weir_v1_MovePartitionsResponse__Output>
      MovePlan: MessageTypeDefinition<_weir_v1_MovePlan, _weir_v1_MovePlan__Output>
      MoveProgress: MessageTypeDefinition<_weir_v1_MoveProgress, _weir_v1_MoveProgress__Output>
      MoveReport: MessageTypeDefinition<_weir_v1_MoveReport, _weir_v1_MoveReport__Output>
      MoveResult: MessageTypeDefinition<_weir_v1_MoveResult, _weir_v1_MoveResult__Output>
      MoveStall: MessageTypeDefinition<_weir_v1_MoveStall, _weir_v1_MoveStall__Output>
      NewTopic: MessageTypeDefinition<_weir_v1_NewTopic, _weir_v1_NewTopic__Output>
      Node: SubtypeConstructor<typeof grpc.Client, _weir_v1_NodeClient> & { service: _weir_v1_NodeDefinition }
      NodeEndpoint: MessageTypeDefinition<_weir_v1_NodeEndpoint, _weir_v1_NodeEndpoint__Output>
      OffsetRange: MessageTypeDefinition<_weir_v1_OffsetRange, _weir_v1_OffsetRange__Output>
      PartitionLag: MessageTypeDefinition<_weir_v1_PartitionLag, _weir_v1_PartitionLag__Output>
      PartitionListing: MessageTypeDefinition<_weir_v1_PartitionListing, _weir_v1_PartitionListing__Output>
      PartitionMetadata: MessageTypeDefinition<_weir_v1_PartitionMetadata, _weir_v1_PartitionMetadata__Output>
      PartitionMove: MessageTypeDefinition<_weir_v1_PartitionMove, _weir_v1_PartitionMove__Output>
      PartitionReplica: MessageTypeDefinition<_weir_v1_PartitionReplica, _weir_v1_PartitionReplica__Output>
      PauseMirrorChange: MessageTypeDefinition<_weir_v1_PauseMirrorChange, _weir_v1_PauseMirrorChange__Output>
      PeerList: MessageTypeDefinition<_weir_v1_PeerList, _weir_v1_PeerList__Output>
      PlannedBroker: MessageTypeDefinition<_weir_v1_PlannedBroker, _weir_v1_PlannedBroker__Output>
      PlannedMove: MessageTypeDefinition<_weir_v1_PlannedMove, _weir_v1_PlannedMove__Output>
      PreviewRetentionRequest: MessageTypeDefinition<_weir_v1_PreviewRetentionRequest, _weir_v1_PreviewRetentionRequest__Output>
      PreviewRetentionResponse: MessageTypeDefinition<_weir_v1_PreviewRetentionResponse, _weir_v1_PreviewRetentionResponse__Output>
      ProducePartition: MessageTypeDefinition<_weir_v1_ProducePartition, _weir_v1_ProducePartition__Output>
      ProduceRequest: MessageTypeDefinition<_weir_v1_ProduceRequest, _weir_v1_ProduceRequest__Output>
      ProduceResponse: MessageTypeDefinition<_weir_v1_ProduceResponse, _weir_v1_ProduceResponse__Output>
      ProduceResult: MessageTypeDefinition<_weir_v1_ProduceResult, _weir_v1_ProduceResult__Output>
      PromoteTopicsChange: MessageTypeDefinition<_weir_v1_PromoteTopicsChange, _weir_v1_PromoteTopicsChange__Output>
      PromotedTopicEnds: MessageTypeDefinition<_weir_v1_PromotedTopicEnds, _weir_v1_PromotedTopicEnds__Output>
      PurgeDeletedTopicRequest: MessageTypeDefinition<_weir_v1_PurgeDeletedTopicRequest, _weir_v1_PurgeDeletedTopicRequest__Output>
      PurgeDeletedTopicResponse: MessageTypeDefinition<_weir_v1_PurgeDeletedTopicResponse, _weir_v1_PurgeDeletedTopicResponse__Output>
      QuorumVoter: MessageTypeDefinition<_weir_v1_QuorumVoter, _weir_v1_QuorumVoter__Output>
      Quota: MessageTypeDefinition<_weir_v1_Quota, _weir_v1_Quota__Output>
      QuotaAlteration: MessageTypeDefinition<_weir_v1_QuotaAlteration, _weir_v1_QuotaAlteration__Output>
      QuotaLimit: MessageTypeDefinition<_weir_v1_QuotaLimit, _weir_v1_QuotaLimit__Output>
      QuotaPart: MessageTypeDefinition<_weir_v1_QuotaPart, _weir_v1_QuotaPart__Output>
      Raft: SubtypeConstructor<typeof grpc.Client, _weir_v1_RaftClient> & { service: _weir_v1_RaftDefinition }
      RaftEntry: MessageTypeDefinition<_weir_v1_RaftEntry, _weir_v1_RaftEntry__Output>
      RaftEnvelope: MessageTypeDefinition<_weir_v1_RaftEnvelope, _weir_v1_RaftEnvelope__Output>
      RaftHello: MessageTypeDefinition<_weir_v1_RaftHello, _weir_v1_RaftHello__Output>
      RaftMember: MessageTypeDefinition<_weir_v1_RaftMember, _weir_v1_RaftMember__Output>
      RaftMembership: MessageTypeDefinition<_weir_v1_RaftMembership, _weir_v1_RaftMembership__Output>
      RaftMessage: MessageTypeDefinition<_weir_v1_RaftMessage, _weir_v1_RaftMessage__Output>
      RaftReceipt: MessageTypeDefinition<_weir_v1_RaftReceipt, _weir_v1_RaftReceipt__Output>
      RaftSnapshotChunk: MessageTypeDefinition<_weir_v1_RaftSnapshotChunk, _weir_v1_RaftSnapshotChunk__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      RecordError: MessageTypeDefinition<_weir_v1_RecordError, _weir_v1_RecordError__Output>
      RecordJobLossRequest: MessageTypeDefinition<_weir_v1_RecordJobLossRequest, _weir_v1_RecordJobLossRequest__Output>
      RecordJobLossResponse: MessageTypeDefinition<_weir_v1_RecordJobLossResponse, _weir_v1_RecordJobLossResponse__Output>
      RecordList: MessageTypeDefinition<_weir_v1_RecordList, _weir_v1_RecordList__Output>
      RegisterBrokerRequest: MessageTypeDefinition<_weir_v1_RegisterBrokerRequest, _weir_v1_RegisterBrokerRequest__Output>
      RegisterBrokerResponse: MessageTypeDefinition<_weir_v1_RegisterBrokerResponse, _weir_v1_RegisterBrokerResponse__Output>
      RemoveControllerRequest: MessageTypeDefinition<_weir_v1_RemoveControllerRequest, _weir_v1_RemoveControllerRequest__Output>
      RemoveControllerResponse: MessageTypeDefinition<_weir_v1_RemoveControllerResponse, _weir_v1_RemoveControllerResponse__Output>
      RemoveMirrorChange: MessageTypeDefinition<_weir_v1_RemoveMirrorChange, _weir_v1_RemoveMirrorChange__Output>
      ReplicaCopy: MessageTypeDefinition<_weir_v1_ReplicaCopy, _weir_v1_ReplicaCopy__Output>
      ReplicaList: MessageTypeDefinition<_weir_v1_ReplicaList, _weir_v1_ReplicaList__Output>
      ReplicaLoad: MessageTypeDefinition<_weir_v1_ReplicaLoad, _weir_v1_ReplicaLoad__Output>
      ReplicaRetention: MessageTypeDefinition<_weir_v1_ReplicaRetention, _weir_v1_ReplicaRetention__Output>
      ReplicaSize: MessageTypeDefinition<_weir_v1_ReplicaSize, _weir_v1_ReplicaSize__Output>
      ReplicaStorage: MessageTypeDefinition<_weir_v1_ReplicaStorage, _weir_v1_ReplicaStorage__Output>
      ReplicaTier: MessageTypeDefinition<_weir_v1_ReplicaTier, _weir_v1_ReplicaTier__Output>
      ReportLoadRequest: MessageTypeDefinition<_weir_v1_ReportLoadRequest, _weir_v1_ReportLoadRequest__Output>
      ReportLoadResponse: MessageTypeDefinition<_weir_v1_ReportLoadResponse, _weir_v1_ReportLoadResponse__Output>
      ReportLogEndsRequest: MessageTypeDefinition<_weir_v1_ReportLogEndsRequest, _weir_v1_ReportLogEndsRequest__Output>
      ReportLogEndsResponse: MessageTypeDefinition<_weir_v1_ReportLogEndsResponse, _weir_v1_ReportLogEndsResponse__Output>
      ReportMissingRecordsRequest: MessageTypeDefinition<_weir_v1_ReportMissingRecordsRequest, _weir_v1_ReportMissingRecordsRequest__Output>
      ReportMissingRecordsResponse: MessageTypeDefinition<_weir_v1_ReportMissingRecordsResponse, _weir_v1_ReportMissingRecordsResponse__Output>
      RestoreLossChange: MessageTypeDefinition<_weir_v1_RestoreLossChange, _weir_v1_RestoreLossChange__Output>
      RestoreStep: MessageTypeDefinition<_weir_v1_RestoreStep, _weir_v1_RestoreStep__Output>
      RestoreStepTopic: MessageTypeDefinition<_weir_v1_RestoreStepTopic, _weir_v1_RestoreStepTopic__Output>
      RestoreTopicChange: MessageTypeDefinition<_weir_v1_RestoreTopicChange, _weir_v1_RestoreTopicChange__Output>
      RestoredArchive: MessageTypeDefinition<_weir_v1_RestoredArchive, _weir_v1_RestoredArchive__Output>
      ResumeBrokerRequest: MessageTypeDefinition<_weir_v1_ResumeBrokerRequest, _weir_v1_ResumeBrokerRequest__Output>
      ResumeBrokerResponse: MessageTypeDefinition<_weir_v1_ResumeBrokerResponse, _weir_v1_ResumeBrokerResponse__Output>
      ResumeTopicsChange: MessageTypeDefinition<_weir_v1_ResumeTopicsChange, _weir_v1_ResumeTopicsChange__Output>
      ScramCredential: MessageTypeDefinition<_weir_v1_ScramCredential, _weir_v1_ScramCredential__Output>
      SegmentDescription: MessageTypeDefinition<_weir_v1_SegmentDescription, _weir_v1_SegmentDescription__Output>
      SkewedClock: MessageTypeDefinition<_weir_v1_SkewedClock, _weir_v1_SkewedClock__Output>
      StalledMoves: MessageTypeDefinition<_weir_v1_StalledMoves, _weir_v1_StalledMoves__Output>
      StartArchiveRequest: MessageTypeDefinition<_weir_v1_StartArchiveRequest, _weir_v1_StartArchiveRequest__Output>
      StartArchiveResponse: MessageTypeDefinition<_weir_v1_StartArchiveResponse, _weir_v1_StartArchiveResponse__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      StopReason: MessageTypeDefinition<_weir_v1_StopReason, _weir_v1_StopReason__Output>
      StopTopicsChange: MessageTypeDefinition<_weir_v1_StopTopicsChange, _weir_v1_StopTopicsChange__Output>
      StoreMissedMarkerRequest: MessageTypeDefinition<_weir_v1_StoreMissedMarkerRequest, _weir_v1_StoreMissedMarkerRequest__Output>
      StoreMissedMarkerResponse: MessageTypeDefinition<_weir_v1_StoreMissedMarkerResponse, _weir_v1_StoreMissedMarkerResponse__Output>
      StoredMirrorConnection: MessageTypeDefinition<_weir_v1_StoredMirrorConnection, _weir_v1_StoredMirrorConnection__Output>
      StoredMirrorRegistry: MessageTypeDefinition<_weir_v1_StoredMirrorRegistry, _weir_v1_StoredMirrorRegistry__Output>
      StoredMirrorSecrets: MessageTypeDefinition<_weir_v1_StoredMirrorSecrets, _weir_v1_StoredMirrorSecrets__Output>
      StoredMirrorSettings: MessageTypeDefinition<_weir_v1_StoredMirrorSettings, _weir_v1_StoredMirrorSettings__Output>
      StoredMirrorSource: MessageTypeDefinition<_weir_v1_StoredMirrorSource, _weir_v1_StoredMirrorSource__Output>
      StoredNameFilter: MessageTypeDefinition<_weir_v1_StoredNameFilter, _weir_v1_StoredNameFilter__Output>
      SuspectDisks: MessageTypeDefinition<_weir_v1_SuspectDisks, _weir_v1_SuspectDisks__Output>
      SyncAclsChange: MessageTypeDefinition<_weir_v1_SyncAclsChange, _weir_v1_SyncAclsChange__Output>
      SyncTopicsChange: MessageTypeDefinition<_weir_v1_SyncTopicsChange, _weir_v1_SyncTopicsChange__Output>
      TierProposal: MessageTypeDefinition<_weir_v1_TierProposal, _weir_v1_TierProposal__Output>
      TopicDescription: MessageTypeDefinition<_weir_v1_TopicDescription, _weir_v1_TopicDescription__Output>
      TopicListing: MessageTypeDefinition<_weir_v1_TopicListing, _weir_v1_TopicListing__Output>
      TopicMetadata: MessageTypeDefinition<_weir_v1_TopicMetadata, _weir_v1_TopicMetadata__Output>
      TopicStatus: MessageTypeDefinition<_weir_v1_TopicStatus, _weir_v1_TopicStatus__Output>
      TopicToResume: MessageTypeDefinition<_weir_v1_TopicToResume, _weir_v1_TopicToResume__Output>
      TopicToStop: MessageTypeDefinition<_weir_v1_TopicToStop, _weir_v1_TopicToStop__Output>
      TopicToSync: MessageTypeDefinition<_weir_v1_TopicToSync, _weir_v1_TopicToSync__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
      TransferLeadershipRequest: MessageTypeDefinition<_weir_v1_TransferLeadershipRequest, _weir_v1_TransferLeadershipRequest__Output>
      TransferLeadershipResponse: MessageTypeDefinition<_weir_v1_TransferLeadershipResponse, _weir_v1_TransferLeadershipResponse__Output>
      TrimPartitionRequest: MessageTypeDefinition<_weir_v1_TrimPartitionRequest, _weir_v1_TrimPartitionRequest__Output>
      TrimPartitionResponse: MessageTypeDefinition<_weir_v1_TrimPartitionResponse, _weir_v1_TrimPartitionResponse__Output>
      UndeleteTopicRequest: MessageTypeDefinition<_weir_v1_UndeleteTopicRequest, _weir_v1_UndeleteTopicRequest__Output>
      UndeleteTopicResponse: MessageTypeDefinition<_weir_v1_UndeleteTopicResponse, _weir_v1_UndeleteTopicResponse__Output>
      UnregisterBrokerRequest: MessageTypeDefinition<_weir_v1_UnregisterBrokerRequest, _weir_v1_UnregisterBrokerRequest__Output>
      UnregisterBrokerResponse: MessageTypeDefinition<_weir_v1_UnregisterBrokerResponse, _weir_v1_UnregisterBrokerResponse__Output>
      UpdateMirrorChange: MessageTypeDefinition<_weir_v1_UpdateMirrorChange, _weir_v1_UpdateMirrorChange__Output>
      User: MessageTypeDefinition<_weir_v1_User, _weir_v1_User__Output>
      UserAlteration: MessageTypeDefinition<_weir_v1_UserAlteration, _weir_v1_UserAlteration__Output>
      UserMechanism: MessageTypeDefinition<_weir_v1_UserMechanism, _weir_v1_UserMechanism__Output>
      UserStatus: MessageTypeDefinition<_weir_v1_UserStatus, _weir_v1_UserStatus__Output>
      VoterList: MessageTypeDefinition<_weir_v1_VoterList, _weir_v1_VoterList__Output>
      WarningList: MessageTypeDefinition<_weir_v1_WarningList, _weir_v1_WarningList__Output>
      WatchRequest: MessageTypeDefinition<_weir_v1_WatchRequest, _weir_v1_WatchRequest__Output>
      WatchResponse: MessageTypeDefinition<_weir_v1_WatchResponse, _weir_v1_WatchResponse__Output>
    }
  }
}

