// Original file: src/proto/weir/v1/admin.proto

import type { UserAlteration as _weir_v1_UserAlteration, UserAlteration__Output as _weir_v1_UserAlteration__Output } from '../../weir/v1/UserAlteration.ts';

export interface AlterUsersRequest {
  'users'?: (_weir_v1_UserAlteration)[];
  'requestId'?: (string);
}

export interface AlterUsersRequest__Output {
  'users': (_weir_v1_UserAlteration__Output)[];
  'requestId': (string);
}
