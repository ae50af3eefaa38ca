// Original file: src/proto/weir/v1/internal/link.proto

import type { TopicToStop as _weir_v1_TopicToStop, TopicToStop__Output as _weir_v1_TopicToStop__Output } from '../../weir/v1/TopicToStop.ts';
import type { Long } from '@grpc/proto-loader';

export interface StopTopicsChange {
  'managerEpoch'?: (number | string | Long);
  'topics'?: (_weir_v1_TopicToStop)[];
}

export interface StopTopicsChange__Output {
  'managerEpoch': (number);
  'topics': (_weir_v1_TopicToStop__Output)[];
}
