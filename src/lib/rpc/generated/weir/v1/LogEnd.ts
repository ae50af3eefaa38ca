// Original file: src/proto/weir/v1/internal/link.proto

import type { LogDetails as _weir_v1_LogDetails, LogDetails__Output as _weir_v1_LogDetails__Output } from '../../weir/v1/LogDetails.ts';
import type { Long } from '@grpc/proto-loader';

export interface LogEnd {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'lastEpoch'?: (number);
  'endOffset'?: (number | string | Long);
  'details'?: (_weir_v1_LogDetails | null);
  '_details'?: "details";
}

export interface LogEnd__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'lastEpoch': (number);
  'endOffset': (number);
  'details'?: (_weir_v1_LogDetails__Output | null);
  '_details'?: "details";
}
