// Original file: src/proto/weir/v1/admin.proto

import type { QuotaAlteration as _weir_v1_QuotaAlteration, QuotaAlteration__Output as _weir_v1_QuotaAlteration__Output } from '../../weir/v1/QuotaAlteration.ts';

export interface AlterQuotasRequest {
  'quotas'?: (_weir_v1_QuotaAlteration)[];
  'validateOnly'?: (boolean);
  'requestId'?: (string);
}

export interface AlterQuotasRequest__Output {
  'quotas': (_weir_v1_QuotaAlteration__Output)[];
  'validateOnly': (boolean);
  'requestId': (string);
}
