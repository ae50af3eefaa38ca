// Original file: src/proto/weir/v1/admin.proto

import type { ScramCredential as _weir_v1_ScramCredential, ScramCredential__Output as _weir_v1_ScramCredential__Output } from '../../weir/v1/ScramCredential.ts';

export interface UserAlteration {
  'user'?: (string);
  'set'?: (_weir_v1_ScramCredential)[];
  'remove'?: (string)[];
}

export interface UserAlteration__Output {
  'user': (string);
  'set': (_weir_v1_ScramCredential__Output)[];
  'remove': (string)[];
}
