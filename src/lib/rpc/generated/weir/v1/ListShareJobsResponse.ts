// Original file: src/proto/weir/v1/internal/replica.proto

import type { QueueJob as _weir_v1_QueueJob, QueueJob__Output as _weir_v1_QueueJob__Output } from '../../weir/v1/QueueJob.ts';
import type { Long } from '@grpc/proto-loader';

export interface ListShareJobsResponse {
  'jobs'?: (_weir_v1_QueueJob)[];
  'nextOffset'?: (number | string | Long);
}

export interface ListShareJobsResponse__Output {
  'jobs': (_weir_v1_QueueJob__Output)[];
  'nextOffset': (number);
}
