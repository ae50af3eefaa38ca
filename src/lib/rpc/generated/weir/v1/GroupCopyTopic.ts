// Original file: src/proto/weir/v1/internal/replica.proto

import type { GroupCopyOffset as _weir_v1_GroupCopyOffset, GroupCopyOffset__Output as _weir_v1_GroupCopyOffset__Output } from '../../weir/v1/GroupCopyOffset.ts';

export interface GroupCopyTopic {
  'topicId'?: (string);
  'offsets'?: (_weir_v1_GroupCopyOffset)[];
}

export interface GroupCopyTopic__Output {
  'topicId': (string);
  'offsets': (_weir_v1_GroupCopyOffset__Output)[];
}
