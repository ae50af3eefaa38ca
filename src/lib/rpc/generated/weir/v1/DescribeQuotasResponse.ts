// Original file: src/proto/weir/v1/admin.proto

import type { Quota as _weir_v1_Quota, Quota__Output as _weir_v1_Quota__Output } from '../../weir/v1/Quota.ts';

export interface DescribeQuotasResponse {
  'quotas'?: (_weir_v1_Quota)[];
}

export interface DescribeQuotasResponse__Output {
  'quotas': (_weir_v1_Quota__Output)[];
}
