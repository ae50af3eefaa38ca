// Original file: src/proto/weir/v1/admin.proto

import type { UserMechanism as _weir_v1_UserMechanism, UserMechanism__Output as _weir_v1_UserMechanism__Output } from '../../weir/v1/UserMechanism.ts';

export interface User {
  'name'?: (string);
  'mechanisms'?: (_weir_v1_UserMechanism)[];
}

export interface User__Output {
  'name': (string);
  'mechanisms': (_weir_v1_UserMechanism__Output)[];
}
