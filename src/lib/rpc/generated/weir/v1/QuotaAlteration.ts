// Original file: src/proto/weir/v1/admin.proto

import type { QuotaPart as _weir_v1_QuotaPart, QuotaPart__Output as _weir_v1_QuotaPart__Output } from '../../weir/v1/QuotaPart.ts';
import type { QuotaLimit as _weir_v1_QuotaLimit, QuotaLimit__Output as _weir_v1_QuotaLimit__Output } from '../../weir/v1/QuotaLimit.ts';

export interface QuotaAlteration {
  'entity'?: (_weir_v1_QuotaPart)[];
  'set'?: (_weir_v1_QuotaLimit)[];
  'unset'?: (string)[];
}

export interface QuotaAlteration__Output {
  'entity': (_weir_v1_QuotaPart__Output)[];
  'set': (_weir_v1_QuotaLimit__Output)[];
  'unset': (string)[];
}
