// Original file: src/proto/weir/v1/internal/raft.proto

import type { RaftHello as _weir_v1_RaftHello, RaftHello__Output as _weir_v1_RaftHello__Output } from '../../weir/v1/RaftHello.ts';
import type { RaftMessage as _weir_v1_RaftMessage, RaftMessage__Output as _weir_v1_RaftMessage__Output } from '../../weir/v1/RaftMessage.ts';
import type { ClockReading as _weir_v1_ClockReading, ClockReading__Output as _weir_v1_ClockReading__Output } from '../../weir/v1/ClockReading.ts';
import type { ClusterTime as _weir_v1_ClusterTime, ClusterTime__Output as _weir_v1_ClusterTime__Output } from '../../weir/v1/ClusterTime.ts';

export interface RaftEnvelope {
  'hello'?: (_weir_v1_RaftHello | null);
  'messages'?: (_weir_v1_RaftMessage)[];
  'nearlyFull'?: (boolean);
  'clock'?: (_weir_v1_ClockReading | null);
  'time'?: (_weir_v1_ClusterTime | null);
  '_clock'?: "clock";
  '_time'?: "time";
}

export interface RaftEnvelope__Output {
  'hello': (_weir_v1_RaftHello__Output | null);
  'messages': (_weir_v1_RaftMessage__Output)[];
  'nearlyFull': (boolean);
  'clock'?: (_weir_v1_ClockReading__Output | null);
  'time'?: (_weir_v1_ClusterTime__Output | null);
  '_clock'?: "clock";
  '_time'?: "time";
}
