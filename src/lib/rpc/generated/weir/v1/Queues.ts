// Original file: src/proto/weir/v1/queues.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AlterJobResponse as _weir_v1_AlterJobResponse, AlterJobResponse__Output as _weir_v1_AlterJobResponse__Output } from '../../weir/v1/AlterJobResponse.ts';
import type { CountUnfinishedJobsRequest as _weir_v1_CountUnfinishedJobsRequest, CountUnfinishedJobsRequest__Output as _weir_v1_CountUnfinishedJobsRequest__Output } from '../../weir/v1/CountUnfinishedJobsRequest.ts';
import type { CountUnfinishedJobsResponse as _weir_v1_CountUnfinishedJobsResponse, CountUnfinishedJobsResponse__Output as _weir_v1_CountUnfinishedJobsResponse__Output } from '../../weir/v1/CountUnfinishedJobsResponse.ts';
import type { DeleteQueueRequest as _weir_v1_DeleteQueueRequest, DeleteQueueRequest__Output as _weir_v1_DeleteQueueRequest__Output } from '../../weir/v1/DeleteQueueRequest.ts';
import type { DeleteQueueResponse as _weir_v1_DeleteQueueResponse, DeleteQueueResponse__Output as _weir_v1_DeleteQueueResponse__Output } from '../../weir/v1/DeleteQueueResponse.ts';
import type { DescribeQueueRequest as _weir_v1_DescribeQueueRequest, DescribeQueueRequest__Output as _weir_v1_DescribeQueueRequest__Output } from '../../weir/v1/DescribeQueueRequest.ts';
import type { DescribeQueueResponse as _weir_v1_DescribeQueueResponse, DescribeQueueResponse__Output as _weir_v1_DescribeQueueResponse__Output } from '../../weir/v1/DescribeQueueResponse.ts';
import type { ExportDeadLettersRequest as _weir_v1_ExportDeadLettersRequest, ExportDeadLettersRequest__Output as _weir_v1_ExportDeadLettersRequest__Output } from '../../weir/v1/ExportDeadLettersRequest.ts';
import type { ExportDeadLettersResponse as _weir_v1_ExportDeadLettersResponse, ExportDeadLettersResponse__Output as _weir_v1_ExportDeadLettersResponse__Output } from '../../weir/v1/ExportDeadLettersResponse.ts';
import type { ExportQueueStatesRequest as _weir_v1_ExportQueueStatesRequest, ExportQueueStatesRequest__Output as _weir_v1_ExportQueueStatesRequest__Output } from '../../weir/v1/ExportQueueStatesRequest.ts';
import type { ExportQueueStatesResponse as _weir_v1_ExportQueueStatesResponse, ExportQueueStatesResponse__Output as _weir_v1_ExportQueueStatesResponse__Output } from '../../weir/v1/ExportQueueStatesResponse.ts';
import type { JobRequest as _weir_v1_JobRequest, JobRequest__Output as _weir_v1_JobRequest__Output } from '../../weir/v1/JobRequest.ts';
import type { ListJobsRequest as _weir_v1_ListJobsRequest, ListJobsRequest__Output as _weir_v1_ListJobsRequest__Output } from '../../weir/v1/ListJobsRequest.ts';
import type { ListJobsResponse as _weir_v1_ListJobsResponse, ListJobsResponse__Output as _weir_v1_ListJobsResponse__Output } from '../../weir/v1/ListJobsResponse.ts';
import type { ListQueuesRequest as _weir_v1_ListQueuesRequest, ListQueuesRequest__Output as _weir_v1_ListQueuesRequest__Output } from '../../weir/v1/ListQueuesRequest.ts';
import type { ListQueuesResponse as _weir_v1_ListQueuesResponse, ListQueuesResponse__Output as _weir_v1_ListQueuesResponse__Output } from '../../weir/v1/ListQueuesResponse.ts';
import type { QueueJob as _weir_v1_QueueJob, QueueJob__Output as _weir_v1_QueueJob__Output } from '../../weir/v1/QueueJob.ts';
import type { RedriveQueueRequest as _weir_v1_RedriveQueueRequest, RedriveQueueRequest__Output as _weir_v1_RedriveQueueRequest__Output } from '../../weir/v1/RedriveQueueRequest.ts';
import type { RedriveQueueResponse as _weir_v1_RedriveQueueResponse, RedriveQueueResponse__Output as _weir_v1_RedriveQueueResponse__Output } from '../../weir/v1/RedriveQueueResponse.ts';
import type { ResetOffsetsRequest as _weir_v1_ResetOffsetsRequest, ResetOffsetsRequest__Output as _weir_v1_ResetOffsetsRequest__Output } from '../../weir/v1/ResetOffsetsRequest.ts';
import type { ResetOffsetsResponse as _weir_v1_ResetOffsetsResponse, ResetOffsetsResponse__Output as _weir_v1_ResetOffsetsResponse__Output } from '../../weir/v1/ResetOffsetsResponse.ts';
import type { WorkRequest as _weir_v1_WorkRequest, WorkRequest__Output as _weir_v1_WorkRequest__Output } from '../../weir/v1/WorkRequest.ts';
import type { WorkResponse as _weir_v1_WorkResponse, WorkResponse__Output as _weir_v1_WorkResponse__Output } from '../../weir/v1/WorkResponse.ts';

export interface QueuesClient extends grpc.Client {
  CancelJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  CancelJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  CancelJob(argument: _weir_v1_JobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  CancelJob(argument: _weir_v1_JobRequest, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  cancelJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  cancelJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  cancelJob(argument: _weir_v1_JobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  cancelJob(argument: _weir_v1_JobRequest, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  
  CountUnfinishedJobs(argument: _weir_v1_CountUnfinishedJobsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CountUnfinishedJobsResponse__Output>): grpc.ClientUnaryCall;
  CountUnfinishedJobs(argument: _weir_v1_CountUnfinishedJobsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CountUnfinishedJobsResponse__Output>): grpc.ClientUnaryCall;
  CountUnfinishedJobs(argument: _weir_v1_CountUnfinishedJobsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CountUnfinishedJobsResponse__Output>): grpc.ClientUnaryCall;
  CountUnfinishedJobs(argument: _weir_v1_CountUnfinishedJobsRequest, callback: grpc.requestCallback<_weir_v1_CountUnfinishedJobsResponse__Output>): grpc.ClientUnaryCall;
  countUnfinishedJobs(argument: _weir_v1_CountUnfinishedJobsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CountUnfinishedJobsResponse__Output>): grpc.ClientUnaryCall;
  countUnfinishedJobs(argument: _weir_v1_CountUnfinishedJobsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_CountUnfinishedJobsResponse__Output>): grpc.ClientUnaryCall;
  countUnfinishedJobs(argument: _weir_v1_CountUnfinishedJobsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_CountUnfinishedJobsResponse__Output>): grpc.ClientUnaryCall;
  countUnfinishedJobs(argument: _weir_v1_CountUnfinishedJobsRequest, callback: grpc.requestCallback<_weir_v1_CountUnfinishedJobsResponse__Output>): grpc.ClientUnaryCall;
  
  DeleteQueue(argument: _weir_v1_DeleteQueueRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteQueueResponse__Output>): grpc.ClientUnaryCall;
  DeleteQueue(argument: _weir_v1_DeleteQueueRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteQueueResponse__Output>): grpc.ClientUnaryCall;
  DeleteQueue(argument: _weir_v1_DeleteQueueRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteQueueResponse__Output>): grpc.ClientUnaryCall;
  DeleteQueue(argument: _weir_v1_DeleteQueueRequest, callback: grpc.requestCallback<_weir_v1_DeleteQueueResponse__Output>): grpc.ClientUnaryCall;
  deleteQueue(argument: _weir_v1_DeleteQueueRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteQueueResponse__Output>): grpc.ClientUnaryCall;
  deleteQueue(argument: _weir_v1_DeleteQueueRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DeleteQueueResponse__Output>): grpc.ClientUnaryCall;
  deleteQueue(argument: _weir_v1_DeleteQueueRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DeleteQueueResponse__Output>): grpc.ClientUnaryCall;
  deleteQueue(argument: _weir_v1_DeleteQueueRequest, callback: grpc.requestCallback<_weir_v1_DeleteQueueResponse__Output>): grpc.ClientUnaryCall;
  
  DescribeJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_QueueJob__Output>): grpc.ClientUnaryCall;
  DescribeJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_QueueJob__Output>): grpc.ClientUnaryCall;
  DescribeJob(argument: _weir_v1_JobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_QueueJob__Output>): grpc.ClientUnaryCall;
  DescribeJob(argument: _weir_v1_JobRequest, callback: grpc.requestCallback<_weir_v1_QueueJob__Output>): grpc.ClientUnaryCall;
  describeJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_QueueJob__Output>): grpc.ClientUnaryCall;
  describeJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_QueueJob__Output>): grpc.ClientUnaryCall;
  describeJob(argument: _weir_v1_JobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_QueueJob__Output>): grpc.ClientUnaryCall;
  describeJob(argument: _weir_v1_JobRequest, callback: grpc.requestCallback<_weir_v1_QueueJob__Output>): grpc.ClientUnaryCall;
  
  DescribeQueue(argument: _weir_v1_DescribeQueueRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQueueResponse__Output>): grpc.ClientUnaryCall;
  DescribeQueue(argument: _weir_v1_DescribeQueueRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeQueueResponse__Output>): grpc.ClientUnaryCall;
  DescribeQueue(argument: _weir_v1_DescribeQueueRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQueueResponse__Output>): grpc.ClientUnaryCall;
  DescribeQueue(argument: _weir_v1_DescribeQueueRequest, callback: grpc.requestCallback<_weir_v1_DescribeQueueResponse__Output>): grpc.ClientUnaryCall;
  describeQueue(argument: _weir_v1_DescribeQueueRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQueueResponse__Output>): grpc.ClientUnaryCall;
  describeQueue(argument: _weir_v1_DescribeQueueRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_DescribeQueueResponse__Output>): grpc.ClientUnaryCall;
  describeQueue(argument: _weir_v1_DescribeQueueRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_DescribeQueueResponse__Output>): grpc.ClientUnaryCall;
  describeQueue(argument: _weir_v1_DescribeQueueRequest, callback: grpc.requestCallback<_weir_v1_DescribeQueueResponse__Output>): grpc.ClientUnaryCall;
  
  ExportDeadLetters(argument: _weir_v1_ExportDeadLettersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExportDeadLettersResponse__Output>): grpc.ClientUnaryCall;
  ExportDeadLetters(argument: _weir_v1_ExportDeadLettersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ExportDeadLettersResponse__Output>): grpc.ClientUnaryCall;
  ExportDeadLetters(argument: _weir_v1_ExportDeadLettersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExportDeadLettersResponse__Output>): grpc.ClientUnaryCall;
  ExportDeadLetters(argument: _weir_v1_ExportDeadLettersRequest, callback: grpc.requestCallback<_weir_v1_ExportDeadLettersResponse__Output>): grpc.ClientUnaryCall;
  exportDeadLetters(argument: _weir_v1_ExportDeadLettersRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExportDeadLettersResponse__Output>): grpc.ClientUnaryCall;
  exportDeadLetters(argument: _weir_v1_ExportDeadLettersRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ExportDeadLettersResponse__Output>): grpc.ClientUnaryCall;
  exportDeadLetters(argument: _weir_v1_ExportDeadLettersRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExportDeadLettersResponse__Output>): grpc.ClientUnaryCall;
  exportDeadLetters(argument: _weir_v1_ExportDeadLettersRequest, callback: grpc.requestCallback<_weir_v1_ExportDeadLettersResponse__Output>): grpc.ClientUnaryCall;
  
  ExportQueueStates(argument: _weir_v1_ExportQueueStatesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExportQueueStatesResponse__Output>): grpc.ClientUnaryCall;
  ExportQueueStates(argument: _weir_v1_ExportQueueStatesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ExportQueueStatesResponse__Output>): grpc.ClientUnaryCall;
  ExportQueueStates(argument: _weir_v1_ExportQueueStatesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExportQueueStatesResponse__Output>): grpc.ClientUnaryCall;
  ExportQueueStates(argument: _weir_v1_ExportQueueStatesRequest, callback: grpc.requestCallback<_weir_v1_ExportQueueStatesResponse__Output>): grpc.ClientUnaryCall;
  exportQueueStates(argument: _weir_v1_ExportQueueStatesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExportQueueStatesResponse__Output>): grpc.ClientUnaryCall;
  exportQueueStates(argument: _weir_v1_ExportQueueStatesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ExportQueueStatesResponse__Output>): grpc.ClientUnaryCall;
  exportQueueStates(argument: _weir_v1_ExportQueueStatesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ExportQueueStatesResponse__Output>): grpc.ClientUnaryCall;
  exportQueueStates(argument: _weir_v1_ExportQueueStatesRequest, callback: grpc.requestCallback<_weir_v1_ExportQueueStatesResponse__Output>): grpc.ClientUnaryCall;
  
  ListJobs(argument: _weir_v1_ListJobsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListJobsResponse__Output>): grpc.ClientUnaryCall;
  ListJobs(argument: _weir_v1_ListJobsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListJobsResponse__Output>): grpc.ClientUnaryCall;
  ListJobs(argument: _weir_v1_ListJobsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListJobsResponse__Output>): grpc.ClientUnaryCall;
  ListJobs(argument: _weir_v1_ListJobsRequest, callback: grpc.requestCallback<_weir_v1_ListJobsResponse__Output>): grpc.ClientUnaryCall;
  listJobs(argument: _weir_v1_ListJobsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListJobsResponse__Output>): grpc.ClientUnaryCall;
  listJobs(argument: _weir_v1_ListJobsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListJobsResponse__Output>): grpc.ClientUnaryCall;
  listJobs(argument: _weir_v1_ListJobsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListJobsResponse__Output>): grpc.ClientUnaryCall;
  listJobs(argument: _weir_v1_ListJobsRequest, callback: grpc.requestCallback<_weir_v1_ListJobsResponse__Output>): grpc.ClientUnaryCall;
  
  ListQueues(argument: _weir_v1_ListQueuesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListQueuesResponse__Output>): grpc.ClientUnaryCall;
  ListQueues(argument: _weir_v1_ListQueuesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListQueuesResponse__Output>): grpc.ClientUnaryCall;
  ListQueues(argument: _weir_v1_ListQueuesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListQueuesResponse__Output>): grpc.ClientUnaryCall;
  ListQueues(argument: _weir_v1_ListQueuesRequest, callback: grpc.requestCallback<_weir_v1_ListQueuesResponse__Output>): grpc.ClientUnaryCall;
  listQueues(argument: _weir_v1_ListQueuesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListQueuesResponse__Output>): grpc.ClientUnaryCall;
  listQueues(argument: _weir_v1_ListQueuesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ListQueuesResponse__Output>): grpc.ClientUnaryCall;
  listQueues(argument: _weir_v1_ListQueuesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ListQueuesResponse__Output>): grpc.ClientUnaryCall;
  listQueues(argument: _weir_v1_ListQueuesRequest, callback: grpc.requestCallback<_weir_v1_ListQueuesResponse__Output>): grpc.ClientUnaryCall;
  
  RedriveQueue(argument: _weir_v1_RedriveQueueRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RedriveQueueResponse__Output>): grpc.ClientUnaryCall;
  RedriveQueue(argument: _weir_v1_RedriveQueueRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RedriveQueueResponse__Output>): grpc.ClientUnaryCall;
  RedriveQueue(argument: _weir_v1_RedriveQueueRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RedriveQueueResponse__Output>): grpc.ClientUnaryCall;
  RedriveQueue(argument: _weir_v1_RedriveQueueRequest, callback: grpc.requestCallback<_weir_v1_RedriveQueueResponse__Output>): grpc.ClientUnaryCall;
  redriveQueue(argument: _weir_v1_RedriveQueueRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RedriveQueueResponse__Output>): grpc.ClientUnaryCall;
  redriveQueue(argument: _weir_v1_RedriveQueueRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_RedriveQueueResponse__Output>): grpc.ClientUnaryCall;
  redriveQueue(argument: _weir_v1_RedriveQueueRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_RedriveQueueResponse__Output>): grpc.ClientUnaryCall;
  redriveQueue(argument: _weir_v1_RedriveQueueRequest, callback: grpc.requestCallback<_weir_v1_RedriveQueueResponse__Output>): grpc.ClientUnaryCall;
  
  ResetQueue(argument: _weir_v1_ResetOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ResetQueue(argument: _weir_v1_ResetOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ResetQueue(argument: _weir_v1_ResetOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  ResetQueue(argument: _weir_v1_ResetOffsetsRequest, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  resetQueue(argument: _weir_v1_ResetOffsetsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  resetQueue(argument: _weir_v1_ResetOffsetsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  resetQueue(argument: _weir_v1_ResetOffsetsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  resetQueue(argument: _weir_v1_ResetOffsetsRequest, callback: grpc.requestCallback<_weir_v1_ResetOffsetsResponse__Output>): grpc.ClientUnaryCall;
  
  RetryJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  RetryJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  RetryJob(argument: _weir_v1_JobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  RetryJob(argument: _weir_v1_JobRequest, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  retryJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  retryJob(argument: _weir_v1_JobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  retryJob(argument: _weir_v1_JobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  retryJob(argument: _weir_v1_JobRequest, callback: grpc.requestCallback<_weir_v1_AlterJobResponse__Output>): grpc.ClientUnaryCall;
  
  Work(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WorkRequest, _weir_v1_WorkResponse__Output>;
  Work(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WorkRequest, _weir_v1_WorkResponse__Output>;
  work(metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WorkRequest, _weir_v1_WorkResponse__Output>;
  work(options?: grpc.CallOptions): grpc.ClientDuplexStream<_weir_v1_WorkRequest, _weir_v1_WorkResponse__Output>;
  
}

export interface QueuesHandlers extends grpc.UntypedServiceImplementation {
  CancelJob: grpc.handleUnaryCall<_weir_v1_JobRequest__Output, _weir_v1_AlterJobResponse>;
  
  CountUnfinishedJobs: grpc.handleUnaryCall<_weir_v1_CountUnfinishedJobsRequest__Output, _weir_v1_CountUnfinishedJobsResponse>;
  
  DeleteQueue: grpc.handleUnaryCall<_weir_v1_DeleteQueueRequest__Output, _weir_v1_DeleteQueueResponse>;
  
  DescribeJob: grpc.handleUnaryCall<_weir_v1_JobRequest__Output, _weir_v1_QueueJob>;
  
  DescribeQueue: grpc.handleUnaryCall<_weir_v1_DescribeQueueRequest__Output, _weir_v1_DescribeQueueResponse>;
  
  ExportDeadLetters: grpc.handleUnaryCall<_weir_v1_ExportDeadLettersRequest__Output, _weir_v1_ExportDeadLettersResponse>;
  
  ExportQueueStates: grpc.handleUnaryCall<_weir_v1_ExportQueueStatesRequest__Output, _weir_v1_ExportQueueStatesResponse>;
  
  ListJobs: grpc.handleUnaryCall<_weir_v1_ListJobsRequest__Output, _weir_v1_ListJobsResponse>;
  
  ListQueues: grpc.handleUnaryCall<_weir_v1_ListQueuesRequest__Output, _weir_v1_ListQueuesResponse>;
  
  RedriveQueue: grpc.handleUnaryCall<_weir_v1_RedriveQueueRequest__Output, _weir_v1_RedriveQueueResponse>;
  
  ResetQueue: grpc.handleUnaryCall<_weir_v1_ResetOffsetsRequest__Output, _weir_v1_ResetOffsetsResponse>;
  
  RetryJob: grpc.handleUnaryCall<_weir_v1_JobRequest__Output, _weir_v1_AlterJobResponse>;
  
  Work: grpc.handleBidiStreamingCall<_weir_v1_WorkRequest__Output, _weir_v1_WorkResponse>;
  
}

export interface QueuesDefinition extends grpc.ServiceDefinition {
  CancelJob: MethodDefinition<_weir_v1_JobRequest, _weir_v1_AlterJobResponse, _weir_v1_JobRequest__Output, _weir_v1_AlterJobResponse__Output>
  CountUnfinishedJobs: MethodDefinition<_weir_v1_CountUnfinishedJobsRequest, _weir_v1_CountUnfinishedJobsResponse, _weir_v1_CountUnfinishedJobsRequest__Output, _weir_v1_CountUnfinishedJobsResponse__Output>
  DeleteQueue: MethodDefinition<_weir_v1_DeleteQueueRequest, _weir_v1_DeleteQueueResponse, _weir_v1_DeleteQueueRequest__Output, _weir_v1_DeleteQueueResponse__Output>
  DescribeJob: MethodDefinition<_weir_v1_JobRequest, _weir_v1_QueueJob, _weir_v1_JobRequest__Output, _weir_v1_QueueJob__Output>
  DescribeQueue: MethodDefinition<_weir_v1_DescribeQueueRequest, _weir_v1_DescribeQueueResponse, _weir_v1_DescribeQueueRequest__Output, _weir_v1_DescribeQueueResponse__Output>
  ExportDeadLetters: MethodDefinition<_weir_v1_ExportDeadLettersRequest, _weir_v1_ExportDeadLettersResponse, _weir_v1_ExportDeadLettersRequest__Output, _weir_v1_ExportDeadLettersResponse__Output>
  ExportQueueStates: MethodDefinition<_weir_v1_ExportQueueStatesRequest, _weir_v1_ExportQueueStatesResponse, _weir_v1_ExportQueueStatesRequest__Output, _weir_v1_ExportQueueStatesResponse__Output>
  ListJobs: MethodDefinition<_weir_v1_ListJobsRequest, _weir_v1_ListJobsResponse, _weir_v1_ListJobsRequest__Output, _weir_v1_ListJobsResponse__Output>
  ListQueues: MethodDefinition<_weir_v1_ListQueuesRequest, _weir_v1_ListQueuesResponse, _weir_v1_ListQueuesRequest__Output, _weir_v1_ListQueuesResponse__Output>
  RedriveQueue: MethodDefinition<_weir_v1_RedriveQueueRequest, _weir_v1_RedriveQueueResponse, _weir_v1_RedriveQueueRequest__Output, _weir_v1_RedriveQueueResponse__Output>
  ResetQueue: MethodDefinition<_weir_v1_ResetOffsetsRequest, _weir_v1_ResetOffsetsResponse, _weir_v1_ResetOffsetsRequest__Output, _weir_v1_ResetOffsetsResponse__Output>
  RetryJob: MethodDefinition<_weir_v1_JobRequest, _weir_v1_AlterJobResponse, _weir_v1_JobRequest__Output, _weir_v1_AlterJobResponse__Output>
  Work: MethodDefinition<_weir_v1_WorkRequest, _weir_v1_WorkResponse, _weir_v1_WorkRequest__Output, _weir_v1_WorkResponse__Output>
}
