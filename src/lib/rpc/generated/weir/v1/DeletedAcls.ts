// Original file: src/proto/weir/v1/admin.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Acl as _weir_v1_Acl, Acl__Output as _weir_v1_Acl__Output } from '../../weir/v1/Acl.ts';

export interface DeletedAcls {
  'status'?: (_weir_v1_Status | null);
  'acls'?: (_weir_v1_Acl)[];
}

export interface DeletedAcls__Output {
  'status': (_weir_v1_Status__Output | null);
  'acls': (_weir_v1_Acl__Output)[];
}
