// Original file: src/proto/weir/v1/admin.proto

import type { Acl as _weir_v1_Acl, Acl__Output as _weir_v1_Acl__Output } from '../../weir/v1/Acl.ts';

export interface ExplainAccessResponse {
  'allowed'?: (boolean);
  'reason'?: (string);
  'acl'?: (_weir_v1_Acl | null);
}

export interface ExplainAccessResponse__Output {
  'allowed': (boolean);
  'reason': (string);
  'acl': (_weir_v1_Acl__Output | null);
}
