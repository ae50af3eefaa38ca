// Original file: src/proto/weir/v1/groups.proto

import type { GroupListing as _weir_v1_GroupListing, GroupListing__Output as _weir_v1_GroupListing__Output } from '../../weir/v1/GroupListing.ts';
import type { Long } from '@grpc/proto-loader';

export interface GroupSummary {
  'listing'?: (_weir_v1_GroupListing | null);
  'members'?: (number);
  'topics'?: (string)[];
  'partitions'?: (number);
  'lag'?: (number | string | Long);
  'unavailablePartitions'?: (number);
  'uncommittedPartitions'?: (number);
}

export interface GroupSummary__Output {
  'listing': (_weir_v1_GroupListing__Output | null);
  'members': (number);
  'topics': (string)[];
  'partitions': (number);
  'lag': (number);
  'unavailablePartitions': (number);
  'uncommittedPartitions': (number);
}
