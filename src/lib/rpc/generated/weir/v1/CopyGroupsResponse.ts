// Original file: src/proto/weir/v1/internal/replica.proto

import type { GroupCopyResult as _weir_v1_GroupCopyResult, GroupCopyResult__Output as _weir_v1_GroupCopyResult__Output } from '../../weir/v1/GroupCopyResult.ts';

export interface CopyGroupsResponse {
  'groups'?: (_weir_v1_GroupCopyResult)[];
}

export interface CopyGroupsResponse__Output {
  'groups': (_weir_v1_GroupCopyResult__Output)[];
}
