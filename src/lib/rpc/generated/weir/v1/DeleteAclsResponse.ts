// Original file: src/proto/weir/v1/admin.proto

import type { DeletedAcls as _weir_v1_DeletedAcls, DeletedAcls__Output as _weir_v1_DeletedAcls__Output } from '../../weir/v1/DeletedAcls.ts';

export interface DeleteAclsResponse {
  'filters'?: (_weir_v1_DeletedAcls)[];
}

export interface DeleteAclsResponse__Output {
  'filters': (_weir_v1_DeletedAcls__Output)[];
}
