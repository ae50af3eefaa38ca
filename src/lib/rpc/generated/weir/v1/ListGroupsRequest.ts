// Original file: src/proto/weir/v1/groups.proto

import type { GroupSelection as _weir_v1_GroupSelection, GroupSelection__Output as _weir_v1_GroupSelection__Output } from '../../weir/v1/GroupSelection.ts';

export interface ListGroupsRequest {
  'summarize'?: (_weir_v1_GroupSelection | null);
  '_summarize'?: "summarize";
}

export interface ListGroupsRequest__Output {
  'summarize'?: (_weir_v1_GroupSelection__Output | null);
  '_summarize'?: "summarize";
}
