// Original file: src/proto/weir/v1/internal/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface WorkerHeartbeatResponse {
  'memberEpoch'?: (number);
  'heartbeatIntervalMs'?: (number);
  'settingsOffset'?: (number | string | Long);
  'replaced'?: (_weir_v1_Status | null);
  '_settingsOffset'?: "settingsOffset";
  '_replaced'?: "replaced";
}

export interface WorkerHeartbeatResponse__Output {
  'memberEpoch': (number);
  'heartbeatIntervalMs': (number);
  'settingsOffset'?: (number);
  'replaced'?: (_weir_v1_Status__Output | null);
  '_settingsOffset'?: "settingsOffset";
  '_replaced'?: "replaced";
}
