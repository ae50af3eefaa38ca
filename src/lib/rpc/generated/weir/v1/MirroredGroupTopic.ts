// Original file: src/proto/weir/v1/internal/replica.proto

import type { MirroredGroupOffset as _weir_v1_MirroredGroupOffset, MirroredGroupOffset__Output as _weir_v1_MirroredGroupOffset__Output } from '../../weir/v1/MirroredGroupOffset.ts';

export interface MirroredGroupTopic {
  'group'?: (string);
  'topicId'?: (string);
  'hasMoved'?: (boolean);
  'offsets'?: (_weir_v1_MirroredGroupOffset)[];
}

export interface MirroredGroupTopic__Output {
  'group': (string);
  'topicId': (string);
  'hasMoved': (boolean);
  'offsets': (_weir_v1_MirroredGroupOffset__Output)[];
}
