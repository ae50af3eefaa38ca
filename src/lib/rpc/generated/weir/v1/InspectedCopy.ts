// Original file: src/proto/weir/v1/internal/replica.proto

import type { CopyHole as _weir_v1_CopyHole, CopyHole__Output as _weir_v1_CopyHole__Output } from '../../weir/v1/CopyHole.ts';
import type { Long } from '@grpc/proto-loader';

export interface InspectedCopy {
  'topicId'?: (string);
  'partition'?: (number);
  'leaderEpoch'?: (number);
  'state'?: (string);
  'reason'?: (string);
  'logStartOffset'?: (number | string | Long);
  'logEndOffset'?: (number | string | Long);
  'highWatermark'?: (number | string | Long);
  'lastStableOffset'?: (number | string | Long);
  'sizeBytes'?: (number | string | Long);
  'sourceEndOffset'?: (number | string | Long);
  'lagMs'?: (number | string | Long);
  'bytesPerSecond'?: (number | string | Long);
  'offsetsPerSecond'?: (number | string | Long);
  'heldOffset'?: (number | string | Long);
  'hole'?: (_weir_v1_CopyHole | null);
  '_heldOffset'?: "heldOffset";
  '_hole'?: "hole";
}

export interface InspectedCopy__Output {
  'topicId': (string);
  'partition': (number);
  'leaderEpoch': (number);
  'state': (string);
  'reason': (string);
  'logStartOffset': (number);
  'logEndOffset': (number);
  'highWatermark': (number);
  'lastStableOffset': (number);
  'sizeBytes': (number);
  'sourceEndOffset': (number);
  'lagMs': (number);
  'bytesPerSecond': (number);
  'offsetsPerSecond': (number);
  'heldOffset'?: (number);
  'hole'?: (_weir_v1_CopyHole__Output | null);
  '_heldOffset'?: "heldOffset";
  '_hole'?: "hole";
}
