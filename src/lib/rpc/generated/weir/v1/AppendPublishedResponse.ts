// Original file: src/proto/weir/v1/internal/replica.proto

import type { PublishedResult as _weir_v1_PublishedResult, PublishedResult__Output as _weir_v1_PublishedResult__Output } from '../../weir/v1/PublishedResult.ts';
import type { PublishedCall as _weir_v1_PublishedCall, PublishedCall__Output as _weir_v1_PublishedCall__Output } from '../../weir/v1/PublishedCall.ts';
import type { Long } from '@grpc/proto-loader';

export interface AppendPublishedResponse {
  'id'?: (number | string | Long);
  'partitions'?: (_weir_v1_PublishedResult)[];
  'latestCall'?: (_weir_v1_PublishedCall | null);
}

export interface AppendPublishedResponse__Output {
  'id': (number);
  'partitions': (_weir_v1_PublishedResult__Output)[];
  'latestCall': (_weir_v1_PublishedCall__Output | null);
}
