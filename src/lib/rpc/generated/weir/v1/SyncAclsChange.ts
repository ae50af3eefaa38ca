// Original file: src/proto/weir/v1/internal/link.proto

import type { Acl as _weir_v1_Acl, Acl__Output as _weir_v1_Acl__Output } from '../../weir/v1/Acl.ts';
import type { Long } from '@grpc/proto-loader';

export interface SyncAclsChange {
  'managerEpoch'?: (number | string | Long);
  'add'?: (_weir_v1_Acl)[];
  'remove'?: (_weir_v1_Acl)[];
  'promotedCount'?: (number);
  '_promotedCount'?: "promotedCount";
}

export interface SyncAclsChange__Output {
  'managerEpoch': (number);
  'add': (_weir_v1_Acl__Output)[];
  'remove': (_weir_v1_Acl__Output)[];
  'promotedCount'?: (number);
  '_promotedCount'?: "promotedCount";
}
