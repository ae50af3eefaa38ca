// Original file: src/proto/weir/v1/internal/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { LoadedShare as _weir_v1_LoadedShare, LoadedShare__Output as _weir_v1_LoadedShare__Output } from '../../weir/v1/LoadedShare.ts';
import type { Long } from '@grpc/proto-loader';

export interface ShareInspection {
  'status'?: (_weir_v1_Status | null);
  'logStartOffset'?: (number | string | Long);
  'highWatermark'?: (number | string | Long);
  'oldestTimestamp'?: (number | string | Long);
  'expiringOffset'?: (number | string | Long);
  'expiringSetting'?: (string);
  'loaded'?: (_weir_v1_LoadedShare | null);
  'heldBytes'?: (number | string | Long);
  '_oldestTimestamp'?: "oldestTimestamp";
  '_heldBytes'?: "heldBytes";
}

export interface ShareInspection__Output {
  'status': (_weir_v1_Status__Output | null);
  'logStartOffset': (number);
  'highWatermark': (number);
  'oldestTimestamp'?: (number);
  'expiringOffset': (number);
  'expiringSetting': (string);
  'loaded': (_weir_v1_LoadedShare__Output | null);
  'heldBytes'?: (number);
  '_oldestTimestamp'?: "oldestTimestamp";
  '_heldBytes'?: "heldBytes";
}
