// Original file: src/proto/weir/v1/queues.proto

import type { RedriveRange as _weir_v1_RedriveRange, RedriveRange__Output as _weir_v1_RedriveRange__Output } from '../../weir/v1/RedriveRange.ts';

export interface RedriveCursor {
  'topicId'?: (string);
  'ranges'?: (_weir_v1_RedriveRange)[];
}

export interface RedriveCursor__Output {
  'topicId': (string);
  'ranges': (_weir_v1_RedriveRange__Output)[];
}
