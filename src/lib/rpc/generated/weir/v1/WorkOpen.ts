// Original file: src/proto/weir/v1/queues.proto

import type { JobClaim as _weir_v1_JobClaim, JobClaim__Output as _weir_v1_JobClaim__Output } from '../../weir/v1/JobClaim.ts';
import type { QueueSettings as _weir_v1_QueueSettings, QueueSettings__Output as _weir_v1_QueueSettings__Output } from '../../weir/v1/QueueSettings.ts';

export interface WorkOpen {
  'group'?: (string);
  'topics'?: (string)[];
  'concurrency'?: (number);
  'clientId'?: (string);
  'memberId'?: (string);
  'heartbeats'?: (boolean);
  'maxResponseBytes'?: (number);
  'streamNumber'?: (number);
  'claims'?: (_weir_v1_JobClaim)[];
  'settings'?: (_weir_v1_QueueSettings | null);
  '_concurrency'?: "concurrency";
  '_settings'?: "settings";
  '_streamNumber'?: "streamNumber";
}

export interface WorkOpen__Output {
  'group': (string);
  'topics': (string)[];
  'concurrency'?: (number);
  'clientId': (string);
  'memberId': (string);
  'heartbeats': (boolean);
  'maxResponseBytes': (number);
  'streamNumber'?: (number);
  'claims': (_weir_v1_JobClaim__Output)[];
  'settings'?: (_weir_v1_QueueSettings__Output | null);
  '_concurrency'?: "concurrency";
  '_settings'?: "settings";
  '_streamNumber'?: "streamNumber";
}
