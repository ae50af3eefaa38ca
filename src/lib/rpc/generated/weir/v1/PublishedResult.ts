// Original file: src/proto/weir/v1/internal/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface PublishedResult {
  'status'?: (_weir_v1_Status | null);
  'baseOffset'?: (number | string | Long);
}

export interface PublishedResult__Output {
  'status': (_weir_v1_Status__Output | null);
  'baseOffset': (number);
}
