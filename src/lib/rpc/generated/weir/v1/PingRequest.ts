// Original file: src/proto/weir/v1/internal/replica.proto

import type { QuorumHint as _weir_v1_QuorumHint, QuorumHint__Output as _weir_v1_QuorumHint__Output } from '../../weir/v1/QuorumHint.ts';

export interface PingRequest {
  'brokerId'?: (number);
  'quorum'?: (_weir_v1_QuorumHint | null);
  'isOneWay'?: (boolean);
  '_quorum'?: "quorum";
  '_isOneWay'?: "isOneWay";
}

export interface PingRequest__Output {
  'brokerId': (number);
  'quorum'?: (_weir_v1_QuorumHint__Output | null);
  'isOneWay'?: (boolean);
  '_quorum'?: "quorum";
  '_isOneWay'?: "isOneWay";
}
