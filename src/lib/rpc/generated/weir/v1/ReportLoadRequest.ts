// Original file: src/proto/weir/v1/internal/link.proto

import type { ReplicaLoad as _weir_v1_ReplicaLoad, ReplicaLoad__Output as _weir_v1_ReplicaLoad__Output } from '../../weir/v1/ReplicaLoad.ts';
import type { Long } from '@grpc/proto-loader';

export interface ReportLoadRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'replicas'?: (_weir_v1_ReplicaLoad)[];
  'replicasBefore'?: (number);
  'hasMore'?: (boolean);
  'spareBytes'?: (number | string | Long);
  'sendBytesPerSecond'?: (number | string | Long);
  'receiveBytesPerSecond'?: (number | string | Long);
}

export interface ReportLoadRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'replicas': (_weir_v1_ReplicaLoad__Output)[];
  'replicasBefore': (number);
  'hasMore': (boolean);
  'spareBytes': (number);
  'sendBytesPerSecond': (number);
  'receiveBytesPerSecond': (number);
}
