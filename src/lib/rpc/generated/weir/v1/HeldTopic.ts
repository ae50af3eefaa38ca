// Original file: src/proto/weir/v1/node.proto

import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from '../../weir/v1/CleanupHold.ts';
import type { Long } from '@grpc/proto-loader';

export interface HeldTopic {
  'topic'?: (string);
  'jobBytes'?: (number | string | Long);
  'warning'?: (string);
  'holds'?: (_weir_v1_CleanupHold)[];
}

export interface HeldTopic__Output {
  'topic': (string);
  'jobBytes': (number);
  'warning': (string);
  'holds': (_weir_v1_CleanupHold__Output)[];
}
