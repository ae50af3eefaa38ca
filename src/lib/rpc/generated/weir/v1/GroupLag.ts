// Original file: src/proto/weir/v1/groups.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface GroupLag {
  'topic'?: (string);
  'partition'?: (number);
  'status'?: (_weir_v1_Status | null);
  'offset'?: (number | string | Long);
  'logStartOffset'?: (number | string | Long);
  'highWatermark'?: (number | string | Long);
  'records'?: (number | string | Long);
  'behindMs'?: (number | string | Long);
  'memberId'?: (string);
}

export interface GroupLag__Output {
  'topic': (string);
  'partition': (number);
  'status': (_weir_v1_Status__Output | null);
  'offset': (number);
  'logStartOffset': (number);
  'highWatermark': (number);
  'records': (number);
  'behindMs': (number);
  'memberId': (string);
}
