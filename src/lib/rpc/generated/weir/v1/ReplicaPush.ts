// Original file: src/proto/weir/v1/internal/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Divergence as _weir_v1_Divergence, Divergence__Output as _weir_v1_Divergence__Output } from '../../weir/v1/Divergence.ts';
import type { Long } from '@grpc/proto-loader';

export interface ReplicaPush {
  'subscription'?: (number);
  'status'?: (_weir_v1_Status | null);
  'leaderEpoch'?: (number);
  'highWatermark'?: (number | string | Long);
  'logStartOffset'?: (number | string | Long);
  'batches'?: (Buffer | Uint8Array | string);
  'diverging'?: (_weir_v1_Divergence | null);
  'rebuildPurgedOffset'?: (number | string | Long);
  'producerSnapshot'?: (Buffer | Uint8Array | string);
  'tierState'?: (Buffer | Uint8Array | string);
  'mustRecreate'?: (boolean);
  '_rebuildPurgedOffset'?: "rebuildPurgedOffset";
  '_producerSnapshot'?: "producerSnapshot";
  '_tierState'?: "tierState";
  '_mustRecreate'?: "mustRecreate";
}

export interface ReplicaPush__Output {
  'subscription': (number);
  'status': (_weir_v1_Status__Output | null);
  'leaderEpoch': (number);
  'highWatermark': (number);
  'logStartOffset': (number);
  'batches': (Buffer);
  'diverging': (_weir_v1_Divergence__Output | null);
  'rebuildPurgedOffset'?: (number);
  'producerSnapshot'?: (Buffer);
  'tierState'?: (Buffer);
  'mustRecreate'?: (boolean);
  '_rebuildPurgedOffset'?: "rebuildPurgedOffset";
  '_producerSnapshot'?: "producerSnapshot";
  '_tierState'?: "tierState";
  '_mustRecreate'?: "mustRecreate";
}
