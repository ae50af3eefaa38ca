// Original file: src/proto/weir/v1/admin.proto

import type { ConfigScope as _weir_v1_ConfigScope, ConfigScope__Output as _weir_v1_ConfigScope__Output } from '../../weir/v1/ConfigScope.ts';

export interface ListConfigResourcesRequest {
  'scope'?: (_weir_v1_ConfigScope);
}

export interface ListConfigResourcesRequest__Output {
  'scope': (_weir_v1_ConfigScope__Output);
}
