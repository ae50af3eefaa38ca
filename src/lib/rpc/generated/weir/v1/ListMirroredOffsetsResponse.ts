// Original file: src/proto/weir/v1/internal/replica.proto

import type { MirroredGroupTopic as _weir_v1_MirroredGroupTopic, MirroredGroupTopic__Output as _weir_v1_MirroredGroupTopic__Output } from '../../weir/v1/MirroredGroupTopic.ts';

export interface ListMirroredOffsetsResponse {
  'groups'?: (_weir_v1_MirroredGroupTopic)[];
}

export interface ListMirroredOffsetsResponse__Output {
  'groups': (_weir_v1_MirroredGroupTopic__Output)[];
}
