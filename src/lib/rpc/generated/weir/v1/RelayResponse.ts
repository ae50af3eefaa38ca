// Original file: src/proto/weir/v1/internal/replica.proto

import type { Job as _weir_v1_Job, Job__Output as _weir_v1_Job__Output } from '../../weir/v1/Job.ts';
import type { FailedSettlement as _weir_v1_FailedSettlement, FailedSettlement__Output as _weir_v1_FailedSettlement__Output } from '../../weir/v1/FailedSettlement.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { RenewedLock as _weir_v1_RenewedLock, RenewedLock__Output as _weir_v1_RenewedLock__Output } from '../../weir/v1/RenewedLock.ts';
import type { Long } from '@grpc/proto-loader';

export interface RelayResponse {
  'jobs'?: (_weir_v1_Job)[];
  'confirmed'?: (number | string | Long)[];
  'failed'?: (_weir_v1_FailedSettlement)[];
  'lost'?: (number | string | Long)[];
  'warnings'?: (_weir_v1_Status)[];
  'slots'?: (number);
  'isReady'?: (boolean);
  'isolated'?: (number | string | Long)[];
  'renewed'?: (_weir_v1_RenewedLock)[];
  'canceled'?: (number | string | Long)[];
  'epoch'?: (number | string | Long);
  'isAwaited'?: (boolean);
  '_isAwaited'?: "isAwaited";
  '_epoch'?: "epoch";
}

export interface RelayResponse__Output {
  'jobs': (_weir_v1_Job__Output)[];
  'confirmed': (number)[];
  'failed': (_weir_v1_FailedSettlement__Output)[];
  'lost': (number)[];
  'warnings': (_weir_v1_Status__Output)[];
  'slots': (number);
  'isReady': (boolean);
  'isolated': (number)[];
  'renewed': (_weir_v1_RenewedLock__Output)[];
  'canceled': (number)[];
  'epoch'?: (number);
  'isAwaited'?: (boolean);
  '_isAwaited'?: "isAwaited";
  '_epoch'?: "epoch";
}
