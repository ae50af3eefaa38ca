// Original file: src/proto/weir/v1/groups.proto

import type { GroupListing as _weir_v1_GroupListing, GroupListing__Output as _weir_v1_GroupListing__Output } from '../../weir/v1/GroupListing.ts';
import type { GroupSummary as _weir_v1_GroupSummary, GroupSummary__Output as _weir_v1_GroupSummary__Output } from '../../weir/v1/GroupSummary.ts';

export interface ListGroupsResponse {
  'groups'?: (_weir_v1_GroupListing)[];
  'summaries'?: (_weir_v1_GroupSummary)[];
}

export interface ListGroupsResponse__Output {
  'groups': (_weir_v1_GroupListing__Output)[];
  'summaries': (_weir_v1_GroupSummary__Output)[];
}
