// Original file: src/proto/weir/v1/internal/link.proto

import type { LogEpoch as _weir_v1_LogEpoch, LogEpoch__Output as _weir_v1_LogEpoch__Output } from '../../weir/v1/LogEpoch.ts';
import type { Long } from '@grpc/proto-loader';

export interface LogDetails {
  'condition'?: (string);
  'startOffset'?: (number | string | Long);
  'highWatermark'?: (number | string | Long);
  'epochs'?: (_weir_v1_LogEpoch)[];
  'corruptEnd'?: (number | string | Long);
}

export interface LogDetails__Output {
  'condition': (string);
  'startOffset': (number);
  'highWatermark': (number);
  'epochs': (_weir_v1_LogEpoch__Output)[];
  'corruptEnd': (number);
}
