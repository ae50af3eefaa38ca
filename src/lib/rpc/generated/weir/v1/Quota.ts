// Original file: src/proto/weir/v1/admin.proto

import type { QuotaPart as _weir_v1_QuotaPart, QuotaPart__Output as _weir_v1_QuotaPart__Output } from '../../weir/v1/QuotaPart.ts';
import type { QuotaLimit as _weir_v1_QuotaLimit, QuotaLimit__Output as _weir_v1_QuotaLimit__Output } from '../../weir/v1/QuotaLimit.ts';

export interface Quota {
  'entity'?: (_weir_v1_QuotaPart)[];
  'limits'?: (_weir_v1_QuotaLimit)[];
}

export interface Quota__Output {
  'entity': (_weir_v1_QuotaPart__Output)[];
  'limits': (_weir_v1_QuotaLimit__Output)[];
}
