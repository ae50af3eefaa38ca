// Original file: src/proto/weir/v1/queues.proto

import type { WorkOpen as _weir_v1_WorkOpen, WorkOpen__Output as _weir_v1_WorkOpen__Output } from '../../weir/v1/WorkOpen.ts';
import type { Settlement as _weir_v1_Settlement, Settlement__Output as _weir_v1_Settlement__Output } from '../../weir/v1/Settlement.ts';
import type { Long } from '@grpc/proto-loader';

export interface WorkRequest {
  'open'?: (_weir_v1_WorkOpen | null);
  'settle'?: (_weir_v1_Settlement)[];
  'concurrency'?: (number);
  'clockMs'?: (number | string | Long);
  'closing'?: (boolean);
  'detach'?: (boolean);
  '_concurrency'?: "concurrency";
  '_clockMs'?: "clockMs";
  '_closing'?: "closing";
  '_detach'?: "detach";
}

export interface WorkRequest__Output {
  'open': (_weir_v1_WorkOpen__Output | null);
  'settle': (_weir_v1_Settlement__Output)[];
  'concurrency'?: (number);
  'clockMs'?: (number);
  'closing'?: (boolean);
  'detach'?: (boolean);
  '_concurrency'?: "concurrency";
  '_clockMs'?: "clockMs";
  '_closing'?: "closing";
  '_detach'?: "detach";
}
