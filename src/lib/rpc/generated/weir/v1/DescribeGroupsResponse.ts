// Original file: src/proto/weir/v1/groups.proto

import type { GroupDescription as _weir_v1_GroupDescription, GroupDescription__Output as _weir_v1_GroupDescription__Output } from '../../weir/v1/GroupDescription.ts';

export interface DescribeGroupsResponse {
  'groups'?: (_weir_v1_GroupDescription)[];
}

export interface DescribeGroupsResponse__Output {
  'groups': (_weir_v1_GroupDescription__Output)[];
}
