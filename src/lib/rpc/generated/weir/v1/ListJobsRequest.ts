// Original file: src/proto/weir/v1/queues.proto

import type { JobPosition as _weir_v1_JobPosition, JobPosition__Output as _weir_v1_JobPosition__Output } from '../../weir/v1/JobPosition.ts';

export interface ListJobsRequest {
  'group'?: (string);
  'state'?: (string);
  'from'?: (_weir_v1_JobPosition | null);
  'limit'?: (number);
}

export interface ListJobsRequest__Output {
  'group': (string);
  'state': (string);
  'from': (_weir_v1_JobPosition__Output | null);
  'limit': (number);
}
