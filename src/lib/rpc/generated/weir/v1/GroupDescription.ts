// Original file: src/proto/weir/v1/groups.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { GroupListing as _weir_v1_GroupListing, GroupListing__Output as _weir_v1_GroupListing__Output } from '../../weir/v1/GroupListing.ts';
import type { GroupMember as _weir_v1_GroupMember, GroupMember__Output as _weir_v1_GroupMember__Output } from '../../weir/v1/GroupMember.ts';
import type { GroupLag as _weir_v1_GroupLag, GroupLag__Output as _weir_v1_GroupLag__Output } from '../../weir/v1/GroupLag.ts';
import type { Rebalance as _weir_v1_Rebalance, Rebalance__Output as _weir_v1_Rebalance__Output } from '../../weir/v1/Rebalance.ts';

export interface GroupDescription {
  'status'?: (_weir_v1_Status | null);
  'listing'?: (_weir_v1_GroupListing | null);
  'assignor'?: (string);
  'members'?: (_weir_v1_GroupMember)[];
  'partitions'?: (_weir_v1_GroupLag)[];
  'rebalances'?: (_weir_v1_Rebalance)[];
}

export interface GroupDescription__Output {
  'status': (_weir_v1_Status__Output | null);
  'listing': (_weir_v1_GroupListing__Output | null);
  'assignor': (string);
  'members': (_weir_v1_GroupMember__Output)[];
  'partitions': (_weir_v1_GroupLag__Output)[];
  'rebalances': (_weir_v1_Rebalance__Output)[];
}
