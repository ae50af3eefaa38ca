// Original file: src/proto/weir/v1/data.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface PartitionLag {
  'topic'?: (string);
  'partition'?: (number);
  'status'?: (_weir_v1_Status | null);
  'logStartOffset'?: (number | string | Long);
  'highWatermark'?: (number | string | Long);
  'records'?: (number | string | Long);
  'timestamp'?: (number | string | Long);
}

export interface PartitionLag__Output {
  'topic': (string);
  'partition': (number);
  'status': (_weir_v1_Status__Output | null);
  'logStartOffset': (number);
  'highWatermark': (number);
  'records': (number);
  'timestamp': (number);
}
