// Original file: src/proto/weir/v1/records.proto

import type { SubscribedPartition as _weir_v1_SubscribedPartition, SubscribedPartition__Output as _weir_v1_SubscribedPartition__Output } from '../../weir/v1/SubscribedPartition.ts';

export interface SubscribeAssignment {
  'memberId'?: (string);
  'assigned'?: (_weir_v1_SubscribedPartition)[];
  'revoked'?: (_weir_v1_SubscribedPartition)[];
  'lost'?: (_weir_v1_SubscribedPartition)[];
}

export interface SubscribeAssignment__Output {
  'memberId': (string);
  'assigned': (_weir_v1_SubscribedPartition__Output)[];
  'revoked': (_weir_v1_SubscribedPartition__Output)[];
  'lost': (_weir_v1_SubscribedPartition__Output)[];
}
