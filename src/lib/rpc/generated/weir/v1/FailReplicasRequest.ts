// Original file: src/proto/weir/v1/internal/link.proto

import type { FailedReplica as _weir_v1_FailedReplica, FailedReplica__Output as _weir_v1_FailedReplica__Output } from '../../weir/v1/FailedReplica.ts';
import type { Long } from '@grpc/proto-loader';

export interface FailReplicasRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'replicas'?: (_weir_v1_FailedReplica)[];
}

export interface FailReplicasRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'replicas': (_weir_v1_FailedReplica__Output)[];
}
