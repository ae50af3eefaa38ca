// Original file: src/proto/weir/v1/admin.proto

import type { SkewedClock as _weir_v1_SkewedClock, SkewedClock__Output as _weir_v1_SkewedClock__Output } from '../../weir/v1/SkewedClock.ts';

export interface ClockHealth {
  'agreed'?: (boolean);
  'skewed'?: (_weir_v1_SkewedClock)[];
}

export interface ClockHealth__Output {
  'agreed': (boolean);
  'skewed': (_weir_v1_SkewedClock__Output)[];
}
