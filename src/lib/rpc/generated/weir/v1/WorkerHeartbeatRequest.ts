// Original file: src/proto/weir/v1/internal/replica.proto

import type { RelayedWorker as _weir_v1_RelayedWorker, RelayedWorker__Output as _weir_v1_RelayedWorker__Output } from '../../weir/v1/RelayedWorker.ts';
import type { QueueSettings as _weir_v1_QueueSettings, QueueSettings__Output as _weir_v1_QueueSettings__Output } from '../../weir/v1/QueueSettings.ts';

export interface WorkerHeartbeatRequest {
  'worker'?: (_weir_v1_RelayedWorker | null);
  'memberEpoch'?: (number);
  'topics'?: (string)[];
  'clientId'?: (string);
  'streamId'?: (string);
  'settings'?: (_weir_v1_QueueSettings | null);
  '_settings'?: "settings";
}

export interface WorkerHeartbeatRequest__Output {
  'worker': (_weir_v1_RelayedWorker__Output | null);
  'memberEpoch': (number);
  'topics': (string)[];
  'clientId': (string);
  'streamId': (string);
  'settings'?: (_weir_v1_QueueSettings__Output | null);
  '_settings'?: "settings";
}
