// Original file: src/proto/weir/v1/internal/replica.proto

import type { PublishedResult as _weir_v1_PublishedResult, PublishedResult__Output as _weir_v1_PublishedResult__Output } from '../../weir/v1/PublishedResult.ts';
import type { Long } from '@grpc/proto-loader';

export interface AppendPublishedResponse {
  'id'?: (number | string | Long);
  'partitions'?: (_weir_v1_PublishedResult)[];
}

export interface AppendPublishedResponse__Output {
  'id': (number);
  'partitions': (_weir_v1_PublishedResult__Output)[];
}
