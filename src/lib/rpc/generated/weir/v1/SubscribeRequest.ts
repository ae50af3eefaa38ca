// Original file: src/proto/weir/v1/records.proto

import type { SubscribeOpen as _weir_v1_SubscribeOpen, SubscribeOpen__Output as _weir_v1_SubscribeOpen__Output } from '../../weir/v1/SubscribeOpen.ts';
import type { Long } from '@grpc/proto-loader';

export interface SubscribeRequest {
  'open'?: (_weir_v1_SubscribeOpen | null);
  'ack'?: (number | string | Long);
  'ackOffset'?: (number | string | Long);
  'discard'?: (number | string | Long);
  '_ackOffset'?: "ackOffset";
  '_discard'?: "discard";
}

export interface SubscribeRequest__Output {
  'open': (_weir_v1_SubscribeOpen__Output | null);
  'ack': (number);
  'ackOffset'?: (number);
  'discard'?: (number);
  '_ackOffset'?: "ackOffset";
  '_discard'?: "discard";
}
