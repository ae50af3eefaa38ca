// Original file: src/proto/weir/v1/internal/replica.proto

import type { GroupCopyTopic as _weir_v1_GroupCopyTopic, GroupCopyTopic__Output as _weir_v1_GroupCopyTopic__Output } from '../../weir/v1/GroupCopyTopic.ts';

export interface GroupCopy {
  'group'?: (string);
  'isQueue'?: (boolean);
  'coordinatorEpoch'?: (number);
  'topics'?: (_weir_v1_GroupCopyTopic)[];
  'isKafkaGroup'?: (boolean);
  'keepsStates'?: (boolean);
  '_isKafkaGroup'?: "isKafkaGroup";
  '_keepsStates'?: "keepsStates";
}

export interface GroupCopy__Output {
  'group': (string);
  'isQueue': (boolean);
  'coordinatorEpoch': (number);
  'topics': (_weir_v1_GroupCopyTopic__Output)[];
  'isKafkaGroup'?: (boolean);
  'keepsStates'?: (boolean);
  '_isKafkaGroup'?: "isKafkaGroup";
  '_keepsStates'?: "keepsStates";
}
