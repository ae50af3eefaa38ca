// Original file: src/proto/weir/v1/queues.proto

import type { QueueJob as _weir_v1_QueueJob, QueueJob__Output as _weir_v1_QueueJob__Output } from '../../weir/v1/QueueJob.ts';
import type { JobPosition as _weir_v1_JobPosition, JobPosition__Output as _weir_v1_JobPosition__Output } from '../../weir/v1/JobPosition.ts';
import type { UnlistedPartition as _weir_v1_UnlistedPartition, UnlistedPartition__Output as _weir_v1_UnlistedPartition__Output } from '../../weir/v1/UnlistedPartition.ts';

export interface ListJobsResponse {
  'jobs'?: (_weir_v1_QueueJob)[];
  'next'?: (_weir_v1_JobPosition | null);
  'unavailable'?: (_weir_v1_UnlistedPartition)[];
}

export interface ListJobsResponse__Output {
  'jobs': (_weir_v1_QueueJob__Output)[];
  'next': (_weir_v1_JobPosition__Output | null);
  'unavailable': (_weir_v1_UnlistedPartition__Output)[];
}
