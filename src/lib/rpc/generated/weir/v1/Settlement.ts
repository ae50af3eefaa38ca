// Original file: src/proto/weir/v1/queues.proto

import type { JobOutcome as _weir_v1_JobOutcome, JobOutcome__Output as _weir_v1_JobOutcome__Output } from '../../weir/v1/JobOutcome.ts';
import type { Long } from '@grpc/proto-loader';

export interface Settlement {
  'id'?: (number | string | Long);
  'outcome'?: (_weir_v1_JobOutcome);
  'delayMs'?: (number);
  'reason'?: (string);
  'longDelayMs'?: (number | string | Long);
  '_delayMs'?: "delayMs";
  '_longDelayMs'?: "longDelayMs";
}

export interface Settlement__Output {
  'id': (number);
  'outcome': (_weir_v1_JobOutcome__Output);
  'delayMs'?: (number);
  'reason': (string);
  'longDelayMs'?: (number);
  '_delayMs'?: "delayMs";
  '_longDelayMs'?: "longDelayMs";
}
