// Original file: src/proto/weir/v1/admin.proto

import type { JobLoss as _weir_v1_JobLoss, JobLoss__Output as _weir_v1_JobLoss__Output } from '../../weir/v1/JobLoss.ts';

export interface JobLossList {
  'losses'?: (_weir_v1_JobLoss)[];
  'total'?: (number);
}

export interface JobLossList__Output {
  'losses': (_weir_v1_JobLoss__Output)[];
  'total': (number);
}
