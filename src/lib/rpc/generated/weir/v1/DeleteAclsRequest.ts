// Original file: src/proto/weir/v1/admin.proto

import type { Acl as _weir_v1_Acl, Acl__Output as _weir_v1_Acl__Output } from '../../weir/v1/Acl.ts';

export interface DeleteAclsRequest {
  'filters'?: (_weir_v1_Acl)[];
  'requestId'?: (string);
  'kafkaOnly'?: (boolean);
  '_kafkaOnly'?: "kafkaOnly";
}

export interface DeleteAclsRequest__Output {
  'filters': (_weir_v1_Acl__Output)[];
  'requestId': (string);
  'kafkaOnly'?: (boolean);
  '_kafkaOnly'?: "kafkaOnly";
}
