// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface PingResponse {
  'withoutController'?: (boolean);
  'heldBytesMax'?: (number | string | Long);
  '_withoutController'?: "withoutController";
  '_heldBytesMax'?: "heldBytesMax";
}

export interface PingResponse__Output {
  'withoutController'?: (boolean);
  'heldBytesMax'?: (number);
  '_withoutController'?: "withoutController";
  '_heldBytesMax'?: "heldBytesMax";
}
