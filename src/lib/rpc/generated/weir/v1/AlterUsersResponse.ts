// Original file: src/proto/weir/v1/admin.proto

import type { UserStatus as _weir_v1_UserStatus, UserStatus__Output as _weir_v1_UserStatus__Output } from '../../weir/v1/UserStatus.ts';

export interface AlterUsersResponse {
  'users'?: (_weir_v1_UserStatus)[];
}

export interface AlterUsersResponse__Output {
  'users': (_weir_v1_UserStatus__Output)[];
}
