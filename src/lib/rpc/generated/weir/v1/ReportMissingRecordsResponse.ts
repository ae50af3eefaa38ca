// Original file: src/proto/weir/v1/internal/link.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';

export interface ReportMissingRecordsResponse {
  'status'?: (_weir_v1_Status | null);
  'recorded'?: (boolean)[];
}

export interface ReportMissingRecordsResponse__Output {
  'status': (_weir_v1_Status__Output | null);
  'recorded': (boolean)[];
}
