// Original file: src/proto/weir/v1/groups.proto

import type { DeletedGroup as _weir_v1_DeletedGroup, DeletedGroup__Output as _weir_v1_DeletedGroup__Output } from '../../weir/v1/DeletedGroup.ts';

export interface DeleteGroupsResponse {
  'groups'?: (_weir_v1_DeletedGroup)[];
}

export interface DeleteGroupsResponse__Output {
  'groups': (_weir_v1_DeletedGroup__Output)[];
}
