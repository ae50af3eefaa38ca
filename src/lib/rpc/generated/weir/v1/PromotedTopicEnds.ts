// Original file: src/proto/weir/v1/internal/link.proto

import type { Long } from '@grpc/proto-loader';

export interface PromotedTopicEnds {
  'offsets'?: (number | string | Long)[];
}

export interface PromotedTopicEnds__Output {
  'offsets': (number)[];
}
