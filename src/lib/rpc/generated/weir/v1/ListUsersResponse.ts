// Original file: src/proto/weir/v1/admin.proto

import type { User as _weir_v1_User, User__Output as _weir_v1_User__Output } from '../../weir/v1/User.ts';

export interface ListUsersResponse {
  'users'?: (_weir_v1_User)[];
}

export interface ListUsersResponse__Output {
  'users': (_weir_v1_User__Output)[];
}
