import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AcceptLossRequest as _weir_v1_AcceptLossRequest, AcceptLossRequest__Output as _weir_v1_AcceptLossRequest__Output } from './weir/v1/AcceptLossRequest.ts';
import type { AcceptLossResponse as _weir_v1_AcceptLossResponse, AcceptLossResponse__Output as _weir_v1_AcceptLossResponse__Output } from './weir/v1/AcceptLossResponse.ts';
import type { ActiveProducer as _weir_v1_ActiveProducer, ActiveProducer__Output as _weir_v1_ActiveProducer__Output } from './weir/v1/ActiveProducer.ts';
import type { BrokerAddress as _weir_v1_BrokerAddress, BrokerAddress__Output as _weir_v1_BrokerAddress__Output } from './weir/v1/BrokerAddress.ts';
import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from './weir/v1/CleanupHold.ts';
import type { CompactionProgress as _weir_v1_CompactionProgress, CompactionProgress__Output as _weir_v1_CompactionProgress__Output } from './weir/v1/CompactionProgress.ts';
import type { ConfigEntry as _weir_v1_ConfigEntry, ConfigEntry__Output as _weir_v1_ConfigEntry__Output } from './weir/v1/ConfigEntry.ts';
import type { ConnectionDescription as _weir_v1_ConnectionDescription, ConnectionDescription__Output as _weir_v1_ConnectionDescription__Output } from './weir/v1/ConnectionDescription.ts';
import type { DamagedRange as _weir_v1_DamagedRange, DamagedRange__Output as _weir_v1_DamagedRange__Output } from './weir/v1/DamagedRange.ts';
import type { DataClient as _weir_v1_DataClient, DataDefinition as _weir_v1_DataDefinition } from './weir/v1/Data.ts';
import type { DescribeLagRequest as _weir_v1_DescribeLagRequest, DescribeLagRequest__Output as _weir_v1_DescribeLagRequest__Output } from './weir/v1/DescribeLagRequest.ts';
import type { DescribeLagResponse as _weir_v1_DescribeLagResponse, DescribeLagResponse__Output as _weir_v1_DescribeLagResponse__Output } from './weir/v1/DescribeLagResponse.ts';
import type { DescribeLogDirRequest as _weir_v1_DescribeLogDirRequest, DescribeLogDirRequest__Output as _weir_v1_DescribeLogDirRequest__Output } from './weir/v1/DescribeLogDirRequest.ts';
import type { DescribeLogDirResponse as _weir_v1_DescribeLogDirResponse, DescribeLogDirResponse__Output as _weir_v1_DescribeLogDirResponse__Output } from './weir/v1/DescribeLogDirResponse.ts';
import type { DescribeProducersRequest as _weir_v1_DescribeProducersRequest, DescribeProducersRequest__Output as _weir_v1_DescribeProducersRequest__Output } from './weir/v1/DescribeProducersRequest.ts';
import type { DescribeProducersResponse as _weir_v1_DescribeProducersResponse, DescribeProducersResponse__Output as _weir_v1_DescribeProducersResponse__Output } from './weir/v1/DescribeProducersResponse.ts';
import type { DescribeReplicasRequest as _weir_v1_DescribeReplicasRequest, DescribeReplicasRequest__Output as _weir_v1_DescribeReplicasRequest__Output } from './weir/v1/DescribeReplicasRequest.ts';
import type { DescribeReplicasResponse as _weir_v1_DescribeReplicasResponse, DescribeReplicasResponse__Output as _weir_v1_DescribeReplicasResponse__Output } from './weir/v1/DescribeReplicasResponse.ts';
import type { DescribeStaticConfigRequest as _weir_v1_DescribeStaticConfigRequest, DescribeStaticConfigRequest__Output as _weir_v1_DescribeStaticConfigRequest__Output } from './weir/v1/DescribeStaticConfigRequest.ts';
import type { DescribeStaticConfigResponse as _weir_v1_DescribeStaticConfigResponse, DescribeStaticConfigResponse__Output as _weir_v1_DescribeStaticConfigResponse__Output } from './weir/v1/DescribeStaticConfigResponse.ts';
import type { FetchPartition as _weir_v1_FetchPartition, FetchPartition__Output as _weir_v1_FetchPartition__Output } from './weir/v1/FetchPartition.ts';
import type { FetchRequest as _weir_v1_FetchRequest, FetchRequest__Output as _weir_v1_FetchRequest__Output } from './weir/v1/FetchRequest.ts';
import type { FetchResponse as _weir_v1_FetchResponse, FetchResponse__Output as _weir_v1_FetchResponse__Output } from './weir/v1/FetchResponse.ts';
import type { FetchResult as _weir_v1_FetchResult, FetchResult__Output as _weir_v1_FetchResult__Output } from './weir/v1/FetchResult.ts';
import type { FetchStreamOpen as _weir_v1_FetchStreamOpen, FetchStreamOpen__Output as _weir_v1_FetchStreamOpen__Output } from './weir/v1/FetchStreamOpen.ts';
import type { FetchStreamRequest as _weir_v1_FetchStreamRequest, FetchStreamRequest__Output as _weir_v1_FetchStreamRequest__Output } from './weir/v1/FetchStreamRequest.ts';
import type { FetchStreamResponse as _weir_v1_FetchStreamResponse, FetchStreamResponse__Output as _weir_v1_FetchStreamResponse__Output } from './weir/v1/FetchStreamResponse.ts';
import type { FetchStreamSubscribe as _weir_v1_FetchStreamSubscribe, FetchStreamSubscribe__Output as _weir_v1_FetchStreamSubscribe__Output } from './weir/v1/FetchStreamSubscribe.ts';
import type { FollowerProgress as _weir_v1_FollowerProgress, FollowerProgress__Output as _weir_v1_FollowerProgress__Output } from './weir/v1/FollowerProgress.ts';
import type { GetMetadataRequest as _weir_v1_GetMetadataRequest, GetMetadataRequest__Output as _weir_v1_GetMetadataRequest__Output } from './weir/v1/GetMetadataRequest.ts';
import type { GetMetadataResponse as _weir_v1_GetMetadataResponse, GetMetadataResponse__Output as _weir_v1_GetMetadataResponse__Output } from './weir/v1/GetMetadataResponse.ts';
import type { Header as _weir_v1_Header, Header__Output as _weir_v1_Header__Output } from './weir/v1/Header.ts';
import type { LagPartition as _weir_v1_LagPartition, LagPartition__Output as _weir_v1_LagPartition__Output } from './weir/v1/LagPartition.ts';
import type { Leader as _weir_v1_Leader, Leader__Output as _weir_v1_Leader__Output } from './weir/v1/Leader.ts';
import type { ListOffsetsPartition as _weir_v1_ListOffsetsPartition, ListOffsetsPartition__Output as _weir_v1_ListOffsetsPartition__Output } from './weir/v1/ListOffsetsPartition.ts';
import type { ListOffsetsRequest as _weir_v1_ListOffsetsRequest, ListOffsetsRequest__Output as _weir_v1_ListOffsetsRequest__Output } from './weir/v1/ListOffsetsRequest.ts';
import type { ListOffsetsResponse as _weir_v1_ListOffsetsResponse, ListOffsetsResponse__Output as _weir_v1_ListOffsetsResponse__Output } from './weir/v1/ListOffsetsResponse.ts';
import type { ListOffsetsResult as _weir_v1_ListOffsetsResult, ListOffsetsResult__Output as _weir_v1_ListOffsetsResult__Output } from './weir/v1/ListOffsetsResult.ts';
import type { LocalReplica as _weir_v1_LocalReplica, LocalReplica__Output as _weir_v1_LocalReplica__Output } from './weir/v1/LocalReplica.ts';
import type { LostRange as _weir_v1_LostRange, LostRange__Output as _weir_v1_LostRange__Output } from './weir/v1/LostRange.ts';
import type { LostTransaction as _weir_v1_LostTransaction, LostTransaction__Output as _weir_v1_LostTransaction__Output } from './weir/v1/LostTransaction.ts';
import type { OffsetRange as _weir_v1_OffsetRange, OffsetRange__Output as _weir_v1_OffsetRange__Output } from './weir/v1/OffsetRange.ts';
import type { PartitionLag as _weir_v1_PartitionLag, PartitionLag__Output as _weir_v1_PartitionLag__Output } from './weir/v1/PartitionLag.ts';
import type { PartitionMetadata as _weir_v1_PartitionMetadata, PartitionMetadata__Output as _weir_v1_PartitionMetadata__Output } from './weir/v1/PartitionMetadata.ts';
import type { PartitionReplica as _weir_v1_PartitionReplica, PartitionReplica__Output as _weir_v1_PartitionReplica__Output } from './weir/v1/PartitionReplica.ts';
import type { PreviewRetentionRequest as _weir_v1_PreviewRetentionRequest, PreviewRetentionRequest__Output as _weir_v1_PreviewRetentionRequest__Output } from './weir/v1/PreviewRetentionRequest.ts';
import type { PreviewRetentionResponse as _weir_v1_PreviewRetentionResponse, PreviewRetentionResponse__Output as _weir_v1_PreviewRetentionResponse__Output } from './weir/v1/PreviewRetentionResponse.ts';
import type { ProducePartition as _weir_v1_ProducePartition, ProducePartition__Output as _weir_v1_ProducePartition__Output } from './weir/v1/ProducePartition.ts';
import type { ProduceRequest as _weir_v1_ProduceRequest, ProduceRequest__Output as _weir_v1_ProduceRequest__Output } from './weir/v1/ProduceRequest.ts';
import type { ProduceResponse as _weir_v1_ProduceResponse, ProduceResponse__Output as _weir_v1_ProduceResponse__Output } from './weir/v1/ProduceResponse.ts';
import type { ProduceResult as _weir_v1_ProduceResult, ProduceResult__Output as _weir_v1_ProduceResult__Output } from './weir/v1/ProduceResult.ts';
import type { Record as _weir_v1_Record, Record__Output as _weir_v1_Record__Output } from './weir/v1/Record.ts';
import type { RecordError as _weir_v1_RecordError, RecordError__Output as _weir_v1_RecordError__Output } from './weir/v1/RecordError.ts';
import type { RecordList as _weir_v1_RecordList, RecordList__Output as _weir_v1_RecordList__Output } from './weir/v1/RecordList.ts';
import type { ReplicaRetention as _weir_v1_ReplicaRetention, ReplicaRetention__Output as _weir_v1_ReplicaRetention__Output } from './weir/v1/ReplicaRetention.ts';
import type { ReplicaSize as _weir_v1_ReplicaSize, ReplicaSize__Output as _weir_v1_ReplicaSize__Output } from './weir/v1/ReplicaSize.ts';
import type { ReplicaStorage as _weir_v1_ReplicaStorage, ReplicaStorage__Output as _weir_v1_ReplicaStorage__Output } from './weir/v1/ReplicaStorage.ts';
import type { ReplicaTier as _weir_v1_ReplicaTier, ReplicaTier__Output as _weir_v1_ReplicaTier__Output } from './weir/v1/ReplicaTier.ts';
import type { SegmentDescription as _weir_v1_SegmentDescription, SegmentDescription__Output as _weir_v1_SegmentDescription__Output } from './weir/v1/SegmentDescription.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from './weir/v1/Status.ts';
import type { TopicMetadata as _weir_v1_TopicMetadata, TopicMetadata__Output as _weir_v1_TopicMetadata__Output } from './weir/v1/TopicMetadata.ts';
import type { Transaction as _weir_v1_Transaction, Transaction__Output as _weir_v1_Transaction__Output } from './weir/v1/Transaction.ts';
import type { TrimPartitionRequest as _weir_v1_TrimPartitionRequest, TrimPartitionRequest__Output as _weir_v1_TrimPartitionRequest__Output } from './weir/v1/TrimPartitionRequest.ts';
import type { TrimPartitionResponse as _weir_v1_TrimPartitionResponse, TrimPartitionResponse__Output as _weir_v1_TrimPartitionResponse__Output } from './weir/v1/TrimPartitionResponse.ts';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  weir: {
    v1: {
      AcceptLossRequest: MessageTypeDefinition<_weir_v1_AcceptLossRequest, _weir_v1_AcceptLossRequest__Output>
      AcceptLossResponse: MessageTypeDefinition<_weir_v1_AcceptLossResponse, _weir_v1_AcceptLossResponse__Output>
      ActiveProducer: MessageTypeDefinition<_weir_v1_ActiveProducer, _weir_v1_ActiveProducer__Output>
      BrokerAddress: MessageTypeDefinition<_weir_v1_BrokerAddress, _weir_v1_BrokerAddress__Output>
      CleanupHold: MessageTypeDefinition<_weir_v1_CleanupHold, _weir_v1_CleanupHold__Output>
      CompactionProgress: MessageTypeDefinition<_weir_v1_CompactionProgress, _weir_v1_CompactionProgress__Output>
      ConfigEntry: MessageTypeDefinition<_weir_v1_ConfigEntry, _weir_v1_ConfigEntry__Output>
      ConnectionDescription: MessageTypeDefinition<_weir_v1_ConnectionDescription, _weir_v1_ConnectionDescription__Output>
      DamagedRange: MessageTypeDefinition<_weir_v1_DamagedRange, _weir_v1_DamagedRange__Output>
      Data: SubtypeConstructor<typeof grpc.Client, _weir_v1_DataClient> & { service: _weir_v1_DataDefinition }
      DescribeLagRequest: MessageTypeDefinition<_weir_v1_DescribeLagRequest, _weir_v1_DescribeLagRequest__Output>
      DescribeLagResponse: MessageTypeDefinition<_weir_v1_DescribeLagResponse, _weir_v1_DescribeLagResponse__Output>
      DescribeLogDirRequest: MessageTypeDefinition<_weir_v1_DescribeLogDirRequest, _weir_v1_DescribeLogDirRequest__Output>
      DescribeLogDirResponse: MessageTypeDefinition<_weir_v1_DescribeLogDirResponse, _weir_v1_DescribeLogDirResponse__Output>
      DescribeProducersRequest: MessageTypeDefinition<_weir_v1_DescribeProducersRequest, _weir_v1_DescribeProducersRequest__Output>
      DescribeProducersResponse: MessageTypeDefinition<_weir_v1_DescribeProducersResponse, _weir_v1_DescribeProducersResponse__Output>
      DescribeReplicasRequest: MessageTypeDefinition<_weir_v1_DescribeReplicasRequest, _weir_v1_DescribeReplicasRequest__Output>
      DescribeReplicasResponse: MessageTypeDefinition<_weir_v1_DescribeReplicasResponse, _weir_v1_DescribeReplicasResponse__Output>
      DescribeStaticConfigRequest: MessageTypeDefinition<_weir_v1_DescribeStaticConfigRequest, _weir_v1_DescribeStaticConfigRequest__Output>
      DescribeStaticConfigResponse: MessageTypeDefinition<_weir_v1_DescribeStaticConfigResponse, _weir_v1_DescribeStaticConfigResponse__Output>
      FetchForm: EnumTypeDefinition
      FetchPartition: MessageTypeDefinition<_weir_v1_FetchPartition, _weir_v1_FetchPartition__Output>
      FetchRequest: MessageTypeDefinition<_weir_v1_FetchRequest, _weir_v1_FetchRequest__Output>
      FetchResponse: MessageTypeDefinition<_weir_v1_FetchResponse, _weir_v1_FetchResponse__Output>
      FetchResult: MessageTypeDefinition<_weir_v1_FetchResult, _weir_v1_FetchResult__Output>
      FetchStreamOpen: MessageTypeDefinition<_weir_v1_FetchStreamOpen, _weir_v1_FetchStreamOpen__Output>
      FetchStreamRequest: MessageTypeDefinition<_weir_v1_FetchStreamRequest, _weir_v1_FetchStreamRequest__Output>
      FetchStreamResponse: MessageTypeDefinition<_weir_v1_FetchStreamResponse, _weir_v1_FetchStreamResponse__Output>
      FetchStreamSubscribe: MessageTypeDefinition<_weir_v1_FetchStreamSubscribe, _weir_v1_FetchStreamSubscribe__Output>
      FollowerProgress: MessageTypeDefinition<_weir_v1_FollowerProgress, _weir_v1_FollowerProgress__Output>
      GetMetadataRequest: MessageTypeDefinition<_weir_v1_GetMetadataRequest, _weir_v1_GetMetadataRequest__Output>
      GetMetadataResponse: MessageTypeDefinition<_weir_v1_GetMetadataResponse, _weir_v1_GetMetadataResponse__Output>
      Header: MessageTypeDefinition<_weir_v1_Header, _weir_v1_Header__Output>
      Isolation: EnumTypeDefinition
      LagPartition: MessageTypeDefinition<_weir_v1_LagPartition, _weir_v1_LagPartition__Output>
      Leader: MessageTypeDefinition<_weir_v1_Leader, _weir_v1_Leader__Output>
      ListOffsetsPartition: MessageTypeDefinition<_weir_v1_ListOffsetsPartition, _weir_v1_ListOffsetsPartition__Output>
      ListOffsetsRequest: MessageTypeDefinition<_weir_v1_ListOffsetsRequest, _weir_v1_ListOffsetsRequest__Output>
      ListOffsetsResponse: MessageTypeDefinition<_weir_v1_ListOffsetsResponse, _weir_v1_ListOffsetsResponse__Output>
      ListOffsetsResult: MessageTypeDefinition<_weir_v1_ListOffsetsResult, _weir_v1_ListOffsetsResult__Output>
      LocalReplica: MessageTypeDefinition<_weir_v1_LocalReplica, _weir_v1_LocalReplica__Output>
      LostRange: MessageTypeDefinition<_weir_v1_LostRange, _weir_v1_LostRange__Output>
      LostTransaction: MessageTypeDefinition<_weir_v1_LostTransaction, _weir_v1_LostTransaction__Output>
      OffsetRange: MessageTypeDefinition<_weir_v1_OffsetRange, _weir_v1_OffsetRange__Output>
      PartitionLag: MessageTypeDefinition<_weir_v1_PartitionLag, _weir_v1_PartitionLag__Output>
      PartitionMetadata: MessageTypeDefinition<_weir_v1_PartitionMetadata, _weir_v1_PartitionMetadata__Output>
      PartitionReplica: MessageTypeDefinition<_weir_v1_PartitionReplica, _weir_v1_PartitionReplica__Output>
      PreviewRetentionRequest: MessageTypeDefinition<_weir_v1_PreviewRetentionRequest, _weir_v1_PreviewRetentionRequest__Output>
      PreviewRetentionResponse: MessageTypeDefinition<_weir_v1_PreviewRetentionResponse, _weir_v1_PreviewRetentionResponse__Output>
      ProducePartition: MessageTypeDefinition<_weir_v1_ProducePartition, _weir_v1_ProducePartition__Output>
      ProduceRequest: MessageTypeDefinition<_weir_v1_ProduceRequest, _weir_v1_ProduceRequest__Output>
      ProduceResponse: MessageTypeDefinition<_weir_v1_ProduceResponse, _weir_v1_ProduceResponse__Output>
      ProduceResult: MessageTypeDefinition<_weir_v1_ProduceResult, _weir_v1_ProduceResult__Output>
      Record: MessageTypeDefinition<_weir_v1_Record, _weir_v1_Record__Output>
      RecordError: MessageTypeDefinition<_weir_v1_RecordError, _weir_v1_RecordError__Output>
      RecordList: MessageTypeDefinition<_weir_v1_RecordList, _weir_v1_RecordList__Output>
      ReplicaRetention: MessageTypeDefinition<_weir_v1_ReplicaRetention, _weir_v1_ReplicaRetention__Output>
      ReplicaSize: MessageTypeDefinition<_weir_v1_ReplicaSize, _weir_v1_ReplicaSize__Output>
      ReplicaStorage: MessageTypeDefinition<_weir_v1_ReplicaStorage, _weir_v1_ReplicaStorage__Output>
      ReplicaTier: MessageTypeDefinition<_weir_v1_ReplicaTier, _weir_v1_ReplicaTier__Output>
      SegmentDescription: MessageTypeDefinition<_weir_v1_SegmentDescription, _weir_v1_SegmentDescription__Output>
      Status: MessageTypeDefinition<_weir_v1_Status, _weir_v1_Status__Output>
      TopicMetadata: MessageTypeDefinition<_weir_v1_TopicMetadata, _weir_v1_TopicMetadata__Output>
      Transaction: MessageTypeDefinition<_weir_v1_Transaction, _weir_v1_Transaction__Output>
      TrimPartitionRequest: MessageTypeDefinition<_weir_v1_TrimPartitionRequest, _weir_v1_TrimPartitionRequest__Output>
      TrimPartitionResponse: MessageTypeDefinition<_weir_v1_TrimPartitionResponse, _weir_v1_TrimPartitionResponse__Output>
    }
  }
}

