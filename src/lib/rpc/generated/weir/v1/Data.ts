// Original file: src/proto/weir/v1/data.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AcceptLossRequest as _weir_v1_AcceptLossRequest, AcceptLossRequest__Output as _weir_v1_AcceptLossRequest__Output } from '../../weir/v1/AcceptLossRequest.ts';
import type { AcceptLossResponse as _weir_v1_AcceptLossResponse, AcceptLossResponse__Output as _weir_v1_AcceptLossResponse__Output } from '../../weir/v1/AcceptLossResponse.ts';
import type { DescribeLagRequest as _weir_v1_DescribeLagRequest, DescribeLagRequest__Output as _weir_v1_DescribeLagRequest__Output } from '../../weir/v1/DescribeLagRequest.ts';
import type { DescribeLagResponse as _weir_v1_DescribeLagResponse, DescribeLagResponse__Output as _weir_v1_DescribeLagResponse__Output } from '../../weir/v1/DescribeLagResponse.ts';
import type { DescribeLogDirRequest as _weir_v1_DescribeLogDirRequest, DescribeLogDirRequest__Output as _weir_v1_DescribeLogDirRequest__Output } from '../../weir/v1/DescribeLogDirRequest.ts';
import type { DescribeLogDirResponse as _weir_v1_DescribeLogDirResponse, DescribeLogDirResponse__Output as _weir_v1_DescribeLogDirResponse__Output } from '../../weir/v1/DescribeLogDirResponse.ts';
import type { DescribeProducersRequest as _weir_v1_DescribeProducersRequest, DescribeProducersRequest__Output as _weir_v1_DescribeProducersRequest__Output } from '../../weir/v1/DescribeProducersRequest.ts';
import type { DescribeProducersResponse as _weir_v1_DescribeProducersResponse, DescribeProducersResponse__Output as _weir_v1_DescribeProducersResponse__Output } from '../../weir/v1/DescribeProducersResponse.ts';
import type { DescribeReplicasRequest as _weir_v1_DescribeReplicasRequest, DescribeReplicasRequest__Output as _weir_v1_DescribeReplicasRequest__Output } from '../../weir/v1/DescribeReplicasRequest.ts';
import type { DescribeReplicasResponse as _weir_v1_DescribeReplicasResponse, DescribeReplicasResponse__Output as _weir_v1_DescribeReplicasResponse__Output } from '../../weir/v1/DescribeReplicasResponse.ts';
import type { DescribeStaticConfigRequest as _weir_v1_DescribeStaticConfigRequest, DescribeStaticConfigRequest__Output as _weir_v1_DescribeStaticConfigRequest__Output } from '../../weir/v1/DescribeStaticConfigRequest.ts';
import type { DescribeStaticConfigResponse as _weir_v1_DescribeStaticConfigResponse, DescribeStaticConfigResponse__Output as _weir_v1_DescribeStaticConfigResponse__Output } from '../../weir/v1/DescribeStaticConfigResponse.ts';
import type { FetchRequest as _weir_v1_FetchRequest, FetchRequest__Output as _weir_v1_FetchRequest__Output } from '../../weir/v1/FetchRequest.ts';
import type { FetchResponse as _weir_v1_FetchResponse, FetchResponse__Output as _weir_v1_FetchResponse__Output } from '../../weir/v1/FetchResponse.ts';
import type { FetchStreamRequest as _weir_v1_FetchStreamRequest, FetchStreamRequest__Output as _weir_v1_FetchStreamRequest__Output } from '../../weir/v1/FetchStreamRequest.ts';
import type { FetchStreamResponse as _weir_v1_FetchStreamResponse, FetchStreamResponse__Output as _weir_v1_FetchStreamResponse__Output } from '../../weir/v1/FetchStreamResponse.ts';
import type { GetMetadataRequest as _weir_v1_GetMetadataRequest, GetMetadataRequest__Output as _weir_v1_GetMetadataRequest__Output } from '../../weir/v1/GetMetadataRequest.ts';
import type { GetMetadataResponse as _weir_v1_GetMetadataResponse, GetMetadataResponse__Output as _weir_v1_GetMetadataResponse__Output } from '../../weir/v1/GetMetadataResponse.ts';
import type { ListOffsetsRequest as _weir_v1_ListOffsetsRequest, ListOffsetsRequest__Output as _weir_v1_ListOffsetsRequest__Output } from '../../weir/v1/ListOffsetsRequest.ts';
import type { ListOffsetsResponse as _weir_v1_ListOffsetsResponse, ListOffsetsResponse__Output as _weir_v1_ListOffsetsResponse__Output } from '../../weir/v1/ListOffsetsResponse.ts';
import type { PreviewRetentionRequest as _weir_v1_PreviewRetentionRequest, PreviewRetentionRequest__Output as _weir_v1_PreviewRetentionRequest__Output } from '../../weir/v1/PreviewRetentionRequest.ts';
import type { PreviewRetentionResponse as _weir_v1_PreviewRetentionResponse, PreviewRetentionResponse__Output as _weir_v1_PreviewRetentionResponse__Output } from '../../weir/v1/PreviewRetentionResponse.ts';
import type { ProduceRequest as _weir_v1_ProduceRequest, ProduceRequest__Output as _weir_v1_ProduceRequest__Output } from '../../weir/v1/ProduceRequest.ts';
import type { ProduceResponse as _weir_v1_ProduceResponse, ProduceResponse__Output as _weir_v1_ProduceResponse__Output } from '../../weir/v1/ProduceResponse.ts';
import type { TrimPartitionRequest as _weir_v1_TrimPartitionRequest, TrimPartitionRequest__Output as _weir_v1_TrimPartitionRequest__Output } from '../../weir/v1/TrimPartitionRequest.ts';
import type { TrimPartitionResponse as _weir_v1_TrimPartitionResponse, TrimPartitionResponse__Output as _weir_v1_TrimPartitionResponse__Output } from '../../weir/v1/TrimPartitionResponse.ts';

export interface DataClient extends grpc.Client {
  AcceptLoss(argument: _weir_v1_AcceptLossRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcceptLossResponse__Output>): grpc.ClientUnaryCall;
  AcceptLoss(argument: _weir_v1_AcceptLossRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AcceptLossResponse__Output>): grpc.ClientUnaryCall;
  AcceptLoss(argument: _weir_v1_AcceptLossRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcceptLossResponse__Output>): grpc.ClientUnaryCall;
  AcceptLoss(argument: _weir_v1_AcceptLossRequest, callback: grpc.requestCallback<_weir_v1_AcceptLossResponse__Output>): grpc.ClientUnaryCall;
  acceptLoss(argument: _weir_v1_AcceptLossRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcceptLossResponse__Output>): grpc.ClientUnaryCall;
  acceptLoss(argument: _weir_v1_AcceptLossRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AcceptLossResponse__Output>): grpc.ClientUnaryCall;
  acceptLoss(argument: _weir_v1_AcceptLossRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AcceptLossResponse__Output>): grpc.ClientUnaryCall;
  acceptLoss(argument: _weir_v1_AcceptLossRequest, callback: grpc.requestCallback<_weir_v1_AcceptLossResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeLag(argument: _weir_v1_DescribeLagRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeLagResponse__Output>): grpc.ClientUnaryCall;
  DescribeLag(argument: _weir_v1_DescribeLagRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeLagResponse__Output>): grpc.ClientUnaryCall;
  DescribeLag(argument: _weir_v1_DescribeLagRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeLagResponse__Output>): grpc.ClientUnaryCall;
  DescribeLag(argument: _weir_v1_DescribeLagRequest, callback: grpc.requestCallback<_weir_v1_DescribeLagResponse__Output>): grpc.ClientUnaryCall;
  describeLag(argument: _weir_v1_DescribeLagRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeLagResponse__Output>): grpc.ClientUnaryCall;
  describeLag(argument: _weir_v1_DescribeLagRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeLagResponse__Output>): grpc.ClientUnaryCall;
  describeLag(argument: _weir_v1_DescribeLagRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeLagResponse__Output>): grpc.ClientUnaryCall;
  describeLag(argument: _weir_v1_DescribeLagRequest, callback: grpc.requestCallback<_weir_v1_DescribeLagResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeLogDir(argument: _weir_v1_DescribeLogDirRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeLogDirResponse__Output>): grpc.ClientUnaryCall;
  DescribeLogDir(argument: _weir_v1_DescribeLogDirRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeLogDirResponse__Output>): grpc.ClientUnaryCall;
  DescribeLogDir(argument: _weir_v1_DescribeLogDirRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeLogDirResponse__Output>): grpc.ClientUnaryCall;
  DescribeLogDir(argument: _weir_v1_DescribeLogDirRequest, callback: grpc.requestCallback<_weir_v1_DescribeLogDirResponse__Output>): grpc.ClientUnaryCall;
  describeLogDir(argument: _weir_v1_DescribeLogDirRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeLogDirResponse__Output>): grpc.ClientUnaryCall;
  describeLogDir(argument: _weir_v1_DescribeLogDirRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeLogDirResponse__Output>): grpc.ClientUnaryCall;
  describeLogDir(argument: _weir_v1_DescribeLogDirRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeLogDirResponse__Output>): grpc.ClientUnaryCall;
  describeLogDir(argument: _weir_v1_DescribeLogDirRequest, callback: grpc.requestCallback<_weir_v1_DescribeLogDirResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeProducers(argument: _weir_v1_DescribeProducersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeProducersResponse__Output>): grpc.ClientUnaryCall;
  DescribeProducers(argument: _weir_v1_DescribeProducersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeProducersResponse__Output>): grpc.ClientUnaryCall;
  DescribeProducers(argument: _weir_v1_DescribeProducersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeProducersResponse__Output>): grpc.ClientUnaryCall;
  DescribeProducers(argument: _weir_v1_DescribeProducersRequest, callback: grpc.requestCallback<_weir_v1_DescribeProducersResponse__Output>): grpc.ClientUnaryCall;
  describeProducers(argument: _weir_v1_DescribeProducersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeProducersResponse__Output>): grpc.ClientUnaryCall;
  describeProducers(argument: _weir_v1_DescribeProducersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeProducersResponse__Output>): grpc.ClientUnaryCall;
  describeProducers(argument: _weir_v1_DescribeProducersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeProducersResponse__Output>): grpc.ClientUnaryCall;
  describeProducers(argument: _weir_v1_DescribeProducersRequest, callback: grpc.requestCallback<_weir_v1_DescribeProducersResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeReplicas(argument: _weir_v1_DescribeReplicasRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeReplicasResponse__Output>): grpc.ClientUnaryCall;
  DescribeReplicas(argument: _weir_v1_DescribeReplicasRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeReplicasResponse__Output>): grpc.ClientUnaryCall;
  DescribeReplicas(argument: _weir_v1_DescribeReplicasRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeReplicasResponse__Output>): grpc.ClientUnaryCall;
  DescribeReplicas(argument: _weir_v1_DescribeReplicasRequest, callback: grpc.requestCallback<_weir_v1_DescribeReplicasResponse__Output>): grpc.ClientUnaryCall;
  describeReplicas(argument: _weir_v1_DescribeReplicasRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeReplicasResponse__Output>): grpc.ClientUnaryCall;
  describeReplicas(argument: _weir_v1_DescribeReplicasRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeReplicasResponse__Output>): grpc.ClientUnaryCall;
  describeReplicas(argument: _weir_v1_DescribeReplicasRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeReplicasResponse__Output>): grpc.ClientUnaryCall;
  describeReplicas(argument: _weir_v1_DescribeReplicasRequest, callback: grpc.requestCallback<_weir_v1_DescribeReplicasResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeStaticConfig(argument: _weir_v1_DescribeStaticConfigRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeStaticConfigResponse__Output>): grpc.ClientUnaryCall;
  DescribeStaticConfig(argument: _weir_v1_DescribeStaticConfigRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeStaticConfigResponse__Output>): grpc.ClientUnaryCall;
  DescribeStaticConfig(argument: _weir_v1_DescribeStaticConfigRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeStaticConfigResponse__Output>): grpc.ClientUnaryCall;
  DescribeStaticConfig(argument: _weir_v1_DescribeStaticConfigRequest, callback: grpc.requestCallback<_weir_v1_DescribeStaticConfigResponse__Output>): grpc.ClientUnaryCall;
  describeStaticConfig(argument: _weir_v1_DescribeStaticConfigRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeStaticConfigResponse__Output>): grpc.ClientUnaryCall;
  describeStaticConfig(argument: _weir_v1_DescribeStaticConfigRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeStaticConfigResponse__Output>): grpc.ClientUnaryCall;
  describeStaticConfig(argument: _weir_v1_DescribeStaticConfigRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeStaticConfigResponse__Output>): grpc.ClientUnaryCall;
  describeStaticConfig(argument: _weir_v1_DescribeStaticConfigRequest, callback: grpc.requestCallback<_weir_v1_DescribeStaticConfigResponse__Output>): grpc.ClientUnaryCall;
  
  Fetch(argument: _weir_v1_FetchRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FetchResponse__Output>): grpc.ClientUnaryCall;
  Fetch(argument: _weir_v1_FetchRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_FetchResponse__Output>): grpc.ClientUnaryCall;
  Fetch(argument: _weir_v1_FetchRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FetchResponse__Output>): grpc.ClientUnaryCall;
  Fetch(argument: _weir_v1_FetchRequest, callback: grpc.requestCallback<_weir_v1_FetchResponse__Output>): grpc.ClientUnaryCall;
  fetch(argument: _weir_v1_FetchRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FetchResponse__Output>): grpc.ClientUnaryCall;
  fetch(argument: _weir_v1_FetchRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_FetchResponse__Output>): grpc.ClientUnaryCall;
  fetch(argument: _weir_v1_FetchRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_FetchResponse__Output>): grpc.ClientUnaryCall;
  fetch(argument: _weir_v1_FetchRequest, callback: grpc.requestCallback<_weir_v1_FetchResponse__Output>): grpc.ClientUnaryCall;
  
  FetchStream(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_FetchStreamRequest, _weir_v1_FetchStreamResponse__Output>;
  FetchStream(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_FetchStreamRequest, _weir_v1_FetchStreamResponse__Output>;
  fetchStream(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_FetchStreamRequest, _weir_v1_FetchStreamResponse__Output>;
  fetchStream(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_FetchStreamRequest, _weir_v1_FetchStreamResponse__Output>;
  
  GetMetadata(argument: _weir_v1_GetMetadataRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_GetMetadataResponse__Output>): grpc.ClientUnaryCall;
  GetMetadata(argument: _weir_v1_GetMetadataRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_GetMetadataResponse__Output>): grpc.ClientUnaryCall;
  GetMetadata(argument: _weir_v1_GetMetadataRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_GetMetadataResponse__Output>): grpc.ClientUnaryCall;
  GetMetadata(argument: _weir_v1_GetMetadataRequest, callback: grpc.requestCallback<_weir_v1_GetMetadataResponse__Output>): grpc.ClientUnaryCall;
  getMetadata(argument: _weir_v1_GetMetadataRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_GetMetadataResponse__Output>): grpc.ClientUnaryCall;
  getMetadata(argument: _weir_v1_GetMetadataRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_GetMetadataResponse__Output>): grpc.ClientUnaryCall;
  getMetadata(argument: _weir_v1_GetMetadataRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_GetMetadataResponse__Output>): grpc.ClientUnaryCall;
  getMetadata(argument: _weir_v1_GetMetadataRequest, callback: grpc.requestCallback<_weir_v1_GetMetadataResponse__Output>): grpc.ClientUnaryCall;
  
  ListOffsets(argument: _weir_v1_ListOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ListOffsets(argument: _weir_v1_ListOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ListOffsets(argument: _weir_v1_ListOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ListOffsets(argument: _weir_v1_ListOffsetsRequest, callback: grpc.requestCallback<_weir_v1_ListOffsetsResponse__Output>): grpc.ClientUnaryCall;
  listOffsets(argument: _weir_v1_ListOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListOffsetsResponse__Output>): grpc.ClientUnaryCall;
  listOffsets(argument: _weir_v1_ListOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListOffsetsResponse__Output>): grpc.ClientUnaryCall;
  listOffsets(argument: _weir_v1_ListOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListOffsetsResponse__Output>): grpc.ClientUnaryCall;
  listOffsets(argument: _weir_v1_ListOffsetsRequest, callback: grpc.requestCallback<_weir_v1_ListOffsetsResponse__Output>): grpc.ClientUnaryCall;
  
  PreviewRetention(argument: _weir_v1_PreviewRetentionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PreviewRetentionResponse__Output>): grpc.ClientUnaryCall;
  PreviewRetention(argument: _weir_v1_PreviewRetentionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PreviewRetentionResponse__Output>): grpc.ClientUnaryCall;
  PreviewRetention(argument: _weir_v1_PreviewRetentionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PreviewRetentionResponse__Output>): grpc.ClientUnaryCall;
  PreviewRetention(argument: _weir_v1_PreviewRetentionRequest, callback: grpc.requestCallback<_weir_v1_PreviewRetentionResponse__Output>): grpc.ClientUnaryCall;
  previewRetention(argument: _weir_v1_PreviewRetentionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PreviewRetentionResponse__Output>): grpc.ClientUnaryCall;
  previewRetention(argument: _weir_v1_PreviewRetentionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_PreviewRetentionResponse__Output>): grpc.ClientUnaryCall;
  previewRetention(argument: _weir_v1_PreviewRetentionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_PreviewRetentionResponse__Output>): grpc.ClientUnaryCall;
  previewRetention(argument: _weir_v1_PreviewRetentionRequest, callback: grpc.requestCallback<_weir_v1_PreviewRetentionResponse__Output>): grpc.ClientUnaryCall;
  
  Produce(argument: _weir_v1_ProduceRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ProduceResponse__Output>): grpc.ClientUnaryCall;
  Produce(argument: _weir_v1_ProduceRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ProduceResponse__Output>): grpc.ClientUnaryCall;
  Produce(argument: _weir_v1_ProduceRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ProduceResponse__Output>): grpc.ClientUnaryCall;
  Produce(argument: _weir_v1_ProduceRequest, callback: grpc.requestCallback<_weir_v1_ProduceResponse__Output>): grpc.ClientUnaryCall;
  produce(argument: _weir_v1_ProduceRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ProduceResponse__Output>): grpc.ClientUnaryCall;
  produce(argument: _weir_v1_ProduceRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ProduceResponse__Output>): grpc.ClientUnaryCall;
  produce(argument: _weir_v1_ProduceRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ProduceResponse__Output>): grpc.ClientUnaryCall;
  produce(argument: _weir_v1_ProduceRequest, callback: grpc.requestCallback<_weir_v1_ProduceResponse__Output>): grpc.ClientUnaryCall;
  
  ProduceStream(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_ProduceRequest, _weir_v1_ProduceResponse__Output>;
  ProduceStream(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_ProduceRequest, _weir_v1_ProduceResponse__Output>;
  produceStream(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_ProduceRequest, _weir_v1_ProduceResponse__Output>;
  produceStream(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_ProduceRequest, _weir_v1_ProduceResponse__Output>;
  
  TrimPartition(argument: _weir_v1_TrimPartitionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TrimPartitionResponse__Output>): grpc.ClientUnaryCall;
  TrimPartition(argument: _weir_v1_TrimPartitionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_TrimPartitionResponse__Output>): grpc.ClientUnaryCall;
  TrimPartition(argument: _weir_v1_TrimPartitionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TrimPartitionResponse__Output>): grpc.ClientUnaryCall;
  TrimPartition(argument: _weir_v1_TrimPartitionRequest, callback: grpc.requestCallback<_weir_v1_TrimPartitionResponse__Output>): grpc.ClientUnaryCall;
  trimPartition(argument: _weir_v1_TrimPartitionRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TrimPartitionResponse__Output>): grpc.ClientUnaryCall;
  trimPartition(argument: _weir_v1_TrimPartitionRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_TrimPartitionResponse__Output>): grpc.ClientUnaryCall;
  trimPartition(argument: _weir_v1_TrimPartitionRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_TrimPartitionResponse__Output>): grpc.ClientUnaryCall;
  trimPartition(argument: _weir_v1_TrimPartitionRequest, callback: grpc.requestCallback<_weir_v1_TrimPartitionResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface DataHandlers extends grpc.UntypedServiceImplementation {
  AcceptLoss: grpc.handleUnaryCall<_weir_v1_AcceptLossRequest__Output, _weir_v1_AcceptLossResponse>;
  
  DescribeLag: grpc.handleUnaryCall<_weir_v1_DescribeLagRequest__Output, _weir_v1_DescribeLagResponse>;
  
  DescribeLogDir: grpc.handleUnaryCall<_weir_v1_DescribeLogDirRequest__Output, _weir_v1_DescribeLogDirResponse>;
  
  DescribeProducers: grpc.handleUnaryCall<_weir_v1_DescribeProducersRequest__Output, _weir_v1_DescribeProducersResponse>;
  
  DescribeReplicas: grpc.handleUnaryCall<_weir_v1_DescribeReplicasRequest__Output, _weir_v1_DescribeReplicasResponse>;
  
  DescribeStaticConfig: grpc.handleUnaryCall<_weir_v1_DescribeStaticConfigRequest__Output, _weir_v1_DescribeStaticConfigResponse>;
  
  Fetch: grpc.handleUnaryCall<_weir_v1_FetchRequest__Output, _weir_v1_FetchResponse>;
  
  FetchStream: grpc.handleBidiStreamingCall<_weir_v1_FetchStreamRequest__Output, _weir_v1_FetchStreamResponse>;
  
  GetMetadata: grpc.handleUnaryCall<_weir_v1_GetMetadataRequest__Output, _weir_v1_GetMetadataResponse>;
  
  ListOffsets: grpc.handleUnaryCall<_weir_v1_ListOffsetsRequest__Output, _weir_v1_ListOffsetsResponse>;
  
  PreviewRetention: grpc.handleUnaryCall<_weir_v1_PreviewRetentionRequest__Output, _weir_v1_PreviewRetentionResponse>;
  
  Produce: grpc.handleUnaryCall<_weir_v1_ProduceRequest__Output, _weir_v1_ProduceResponse>;
  
  ProduceStream: grpc.handleBidiStreamingCall<_weir_v1_ProduceRequest__Output, _weir_v1_ProduceResponse>;
  
  TrimPartition: grpc.handleUnaryCall<_weir_v1_TrimPartitionRequest__Output, _weir_v1_TrimPartitionResponse>;
  
}

export interface DataDefinition extends grpc.ServiceDefinition {
  AcceptLoss: MethodDefinition<_weir_v1_AcceptLossRequest, _weir_v1_AcceptLossResponse, _weir_v1_AcceptLossRequest__Output, _weir_v1_AcceptLossResponse__Output>
  DescribeLag: MethodDefinition<_weir_v1_DescribeLagRequest, _weir_v1_DescribeLagResponse, _weir_v1_DescribeLagRequest__Output, _weir_v1_DescribeLagResponse__Output>
  DescribeLogDir: MethodDefinition<_weir_v1_DescribeLogDirRequest, _weir_v1_DescribeLogDirResponse, _weir_v1_DescribeLogDirRequest__Output, _weir_v1_DescribeLogDirResponse__Output>
  DescribeProducers: MethodDefinition<_weir_v1_DescribeProducersRequest, _weir_v1_DescribeProducersResponse, _weir_v1_DescribeProducersRequest__Output, _weir_v1_DescribeProducersResponse__Output>
  DescribeReplicas: MethodDefinition<_weir_v1_DescribeReplicasRequest, _weir_v1_DescribeReplicasResponse, _weir_v1_DescribeReplicasRequest__Output, _weir_v1_DescribeReplicasResponse__Output>
  DescribeStaticConfig: MethodDefinition<_weir_v1_DescribeStaticConfigRequest, _weir_v1_DescribeStaticConfigResponse, _weir_v1_DescribeStaticConfigRequest__Output, _weir_v1_DescribeStaticConfigResponse__Output>
  Fetch: MethodDefinition<_weir_v1_FetchRequest, _weir_v1_FetchResponse, _weir_v1_FetchRequest__Output, _weir_v1_FetchResponse__Output>
  FetchStream: MethodDefinition<_weir_v1_FetchStreamRequest, _weir_v1_FetchStreamResponse, _weir_v1_FetchStreamRequest__Output, _weir_v1_FetchStreamResponse__Output>
  GetMetadata: MethodDefinition<_weir_v1_GetMetadataRequest, _weir_v1_GetMetadataResponse, _weir_v1_GetMetadataRequest__Output, _weir_v1_GetMetadataResponse__Output>
  ListOffsets: MethodDefinition<_weir_v1_ListOffsetsRequest, _weir_v1_ListOffsetsResponse, _weir_v1_ListOffsetsRequest__Output, _weir_v1_ListOffsetsResponse__Output>
  PreviewRetention: MethodDefinition<_weir_v1_PreviewRetentionRequest, _weir_v1_PreviewRetentionResponse, _weir_v1_PreviewRetentionRequest__Output, _weir_v1_PreviewRetentionResponse__Output>
  Produce: MethodDefinition<_weir_v1_ProduceRequest, _weir_v1_ProduceResponse, _weir_v1_ProduceRequest__Output, _weir_v1_ProduceResponse__Output>
  ProduceStream: MethodDefinition<_weir_v1_ProduceRequest, _weir_v1_ProduceResponse, _weir_v1_ProduceRequest__Output, _weir_v1_ProduceResponse__Output>
  TrimPartition: MethodDefinition<_weir_v1_TrimPartitionRequest, _weir_v1_TrimPartitionResponse, _weir_v1_TrimPartitionRequest__Output, _weir_v1_TrimPartitionResponse__Output>
}
