// Original file: proto/replica.proto

import type { RelayedWorker as _weir_v1_RelayedWorker, RelayedWorker__Output as _weir_v1_RelayedWorker__Output } from '../../weir/v1/RelayedWorker.ts';

export interface WorkerHeartbeatRequest {
  'worker'?: (_weir_v1_RelayedWorker | null);
  'memberEpoch'?: (number);
  'topics'?: (string)[];
  'clientId'?: (string);
  'streamId'?: (string);
}

export interface WorkerHeartbeatRequest__Output {
  'worker': (_weir_v1_RelayedWorker__Output | null);
  'memberEpoch': (number);
  'topics': (string)[];
  'clientId': (string);
  'streamId': (string);
}
