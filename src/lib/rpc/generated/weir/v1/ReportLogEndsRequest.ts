// Original file: src/proto/weir/v1/internal/link.proto

import type { LogEnd as _weir_v1_LogEnd, LogEnd__Output as _weir_v1_LogEnd__Output } from '../../weir/v1/LogEnd.ts';
import type { Long } from '@grpc/proto-loader';

export interface ReportLogEndsRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'logEnds'?: (_weir_v1_LogEnd)[];
}

export interface ReportLogEndsRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'logEnds': (_weir_v1_LogEnd__Output)[];
}
