// Original file: src/proto/weir/v1/data.proto

import type { ReplicaRetention as _weir_v1_ReplicaRetention, ReplicaRetention__Output as _weir_v1_ReplicaRetention__Output } from '../../weir/v1/ReplicaRetention.ts';

export interface PreviewRetentionResponse {
  'replicas'?: (_weir_v1_ReplicaRetention)[];
}

export interface PreviewRetentionResponse__Output {
  'replicas': (_weir_v1_ReplicaRetention__Output)[];
}
