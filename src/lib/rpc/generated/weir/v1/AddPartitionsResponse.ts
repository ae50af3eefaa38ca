// Original file: src/proto/weir/v1/admin.proto

import type { TopicStatus as _weir_v1_TopicStatus, TopicStatus__Output as _weir_v1_TopicStatus__Output } from '../../weir/v1/TopicStatus.ts';

export interface AddPartitionsResponse {
  'topics'?: (_weir_v1_TopicStatus)[];
}

export interface AddPartitionsResponse__Output {
  'topics': (_weir_v1_TopicStatus__Output)[];
}
