// Original file: src/proto/weir/v1/admin.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';

export interface AlterQuotasResponse {
  'quotas'?: (_weir_v1_Status)[];
}

export interface AlterQuotasResponse__Output {
  'quotas': (_weir_v1_Status__Output)[];
}
