// Original file: src/proto/weir/v1/queues.proto

import type { JobCountEnd as _weir_v1_JobCountEnd, JobCountEnd__Output as _weir_v1_JobCountEnd__Output } from '../../weir/v1/JobCountEnd.ts';

export interface CountUnfinishedJobsRequest {
  'topic'?: (string);
  'before'?: (_weir_v1_JobCountEnd)[];
}

export interface CountUnfinishedJobsRequest__Output {
  'topic': (string);
  'before': (_weir_v1_JobCountEnd__Output)[];
}
