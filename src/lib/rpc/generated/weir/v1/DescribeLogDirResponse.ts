// Original file: src/proto/weir/v1/data.proto

import type { ReplicaSize as _weir_v1_ReplicaSize, ReplicaSize__Output as _weir_v1_ReplicaSize__Output } from '../../weir/v1/ReplicaSize.ts';
import type { Long } from '@grpc/proto-loader';

export interface DescribeLogDirResponse {
  'path'?: (string);
  'totalBytes'?: (number | string | Long);
  'usableBytes'?: (number | string | Long);
  'replicas'?: (_weir_v1_ReplicaSize)[];
}

export interface DescribeLogDirResponse__Output {
  'path': (string);
  'totalBytes': (number);
  'usableBytes': (number);
  'replicas': (_weir_v1_ReplicaSize__Output)[];
}
