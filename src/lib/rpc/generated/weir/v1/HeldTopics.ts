// Original file: src/proto/weir/v1/node.proto

import type { HeldTopic as _weir_v1_HeldTopic, HeldTopic__Output as _weir_v1_HeldTopic__Output } from '../../weir/v1/HeldTopic.ts';

export interface HeldTopics {
  'topics'?: (_weir_v1_HeldTopic)[];
}

export interface HeldTopics__Output {
  'topics': (_weir_v1_HeldTopic__Output)[];
}
