// Original file: src/proto/weir/v1/records.proto

import type { StartOffset as _weir_v1_StartOffset, StartOffset__Output as _weir_v1_StartOffset__Output } from '../../weir/v1/StartOffset.ts';
import type { Long } from '@grpc/proto-loader';

export interface SubscribeOpen {
  'topics'?: (string)[];
  'group'?: (string);
  'fromEnd'?: (boolean);
  'fromTimeMs'?: (number | string | Long);
  'offsets'?: (_weir_v1_StartOffset)[];
  'untilEnd'?: (boolean);
  'untilTimeMs'?: (number | string | Long);
  'readUncommitted'?: (boolean);
  'maxRecords'?: (number);
  'ackTimeoutMs'?: (number);
  'paced'?: (boolean);
  'assignments'?: (boolean);
  'heartbeats'?: (boolean);
  'clientId'?: (string);
  'previousMemberId'?: (string);
  'start'?: "fromEnd"|"fromTimeMs";
  'until'?: "untilEnd"|"untilTimeMs";
  '_paced'?: "paced";
  '_assignments'?: "assignments";
  '_heartbeats'?: "heartbeats";
  '_clientId'?: "clientId";
  '_previousMemberId'?: "previousMemberId";
}

export interface SubscribeOpen__Output {
  'topics': (string)[];
  'group': (string);
  'fromEnd'?: (boolean);
  'fromTimeMs'?: (number);
  'offsets': (_weir_v1_StartOffset__Output)[];
  'untilEnd'?: (boolean);
  'untilTimeMs'?: (number);
  'readUncommitted': (boolean);
  'maxRecords': (number);
  'ackTimeoutMs': (number);
  'paced'?: (boolean);
  'assignments'?: (boolean);
  'heartbeats'?: (boolean);
  'clientId'?: (string);
  'previousMemberId'?: (string);
  'start'?: "fromEnd"|"fromTimeMs";
  'until'?: "untilEnd"|"untilTimeMs";
  '_paced'?: "paced";
  '_assignments'?: "assignments";
  '_heartbeats'?: "heartbeats";
  '_clientId'?: "clientId";
  '_previousMemberId'?: "previousMemberId";
}
