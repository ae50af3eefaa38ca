// Original file: src/proto/weir/v1/internal/replica.proto

import type { GroupCopy as _weir_v1_GroupCopy, GroupCopy__Output as _weir_v1_GroupCopy__Output } from '../../weir/v1/GroupCopy.ts';
import type { Long } from '@grpc/proto-loader';

export interface CopyGroupsRequest {
  'mirror'?: (string);
  'managerEpoch'?: (number | string | Long);
  'metadataOffset'?: (number | string | Long);
  'startedMs'?: (number | string | Long);
  'groups'?: (_weir_v1_GroupCopy)[];
  'isComplete'?: (boolean);
}

export interface CopyGroupsRequest__Output {
  'mirror': (string);
  'managerEpoch': (number);
  'metadataOffset': (number);
  'startedMs': (number);
  'groups': (_weir_v1_GroupCopy__Output)[];
  'isComplete': (boolean);
}
