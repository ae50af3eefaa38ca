// Original file: src/proto/weir/v1/queues.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Job as _weir_v1_Job, Job__Output as _weir_v1_Job__Output } from '../../weir/v1/Job.ts';
import type { FailedSettlement as _weir_v1_FailedSettlement, FailedSettlement__Output as _weir_v1_FailedSettlement__Output } from '../../weir/v1/FailedSettlement.ts';
import type { RenewedLock as _weir_v1_RenewedLock, RenewedLock__Output as _weir_v1_RenewedLock__Output } from '../../weir/v1/RenewedLock.ts';
import type { Long } from '@grpc/proto-loader';

export interface WorkResponse {
  'status'?: (_weir_v1_Status | null);
  'jobs'?: (_weir_v1_Job)[];
  'confirmed'?: (number | string | Long)[];
  'failed'?: (_weir_v1_FailedSettlement)[];
  'lost'?: (number | string | Long)[];
  'warnings'?: (_weir_v1_Status)[];
  'memberId'?: (string);
  'renewed'?: (_weir_v1_RenewedLock)[];
  'canceled'?: (number | string | Long)[];
  'settingsApplied'?: (boolean);
  'acceptsLongDelays'?: (boolean);
  '_settingsApplied'?: "settingsApplied";
  '_acceptsLongDelays'?: "acceptsLongDelays";
}

export interface WorkResponse__Output {
  'status': (_weir_v1_Status__Output | null);
  'jobs': (_weir_v1_Job__Output)[];
  'confirmed': (number)[];
  'failed': (_weir_v1_FailedSettlement__Output)[];
  'lost': (number)[];
  'warnings': (_weir_v1_Status__Output)[];
  'memberId': (string);
  'renewed': (_weir_v1_RenewedLock__Output)[];
  'canceled': (number)[];
  'settingsApplied'?: (boolean);
  'acceptsLongDelays'?: (boolean);
  '_settingsApplied'?: "settingsApplied";
  '_acceptsLongDelays'?: "acceptsLongDelays";
}
