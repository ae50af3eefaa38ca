// Original file: src/proto/weir/v1/data.proto

import type { CleanupHold as _weir_v1_CleanupHold, CleanupHold__Output as _weir_v1_CleanupHold__Output } from '../../weir/v1/CleanupHold.ts';
import type { Long } from '@grpc/proto-loader';

export interface ReplicaRetention {
  'topic'?: (string);
  'partition'?: (number);
  'records'?: (number | string | Long);
  'sizeBytes'?: (number | string | Long);
  'holds'?: (_weir_v1_CleanupHold)[];
  'logStartOffset'?: (number | string | Long);
  'compactionEnd'?: (number | string | Long);
  '_logStartOffset'?: "logStartOffset";
  '_compactionEnd'?: "compactionEnd";
}

export interface ReplicaRetention__Output {
  'topic': (string);
  'partition': (number);
  'records': (number);
  'sizeBytes': (number);
  'holds': (_weir_v1_CleanupHold__Output)[];
  'logStartOffset'?: (number);
  'compactionEnd'?: (number);
  '_logStartOffset'?: "logStartOffset";
  '_compactionEnd'?: "compactionEnd";
}
