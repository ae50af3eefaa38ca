// Original file: src/proto/weir/v1/internal/link.proto

import type { MissingRecords as _weir_v1_MissingRecords, MissingRecords__Output as _weir_v1_MissingRecords__Output } from '../../weir/v1/MissingRecords.ts';
import type { Long } from '@grpc/proto-loader';

export interface ReportMissingRecordsRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'reports'?: (_weir_v1_MissingRecords)[];
}

export interface ReportMissingRecordsRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'reports': (_weir_v1_MissingRecords__Output)[];
}
