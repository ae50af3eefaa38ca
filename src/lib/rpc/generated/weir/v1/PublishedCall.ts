// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface PublishedCall {
  'firstProducerId'?: (number | string | Long);
  'epoch'?: (number);
}

export interface PublishedCall__Output {
  'firstProducerId': (number);
  'epoch': (number);
}
