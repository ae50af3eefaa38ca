// Original file: src/proto/weir/v1/internal/link.proto

import type { DiscardedTopic as _weir_v1_DiscardedTopic, DiscardedTopic__Output as _weir_v1_DiscardedTopic__Output } from '../../weir/v1/DiscardedTopic.ts';
import type { Long } from '@grpc/proto-loader';

export interface DiscardDeletedTopicsRequest {
  'brokerId'?: (number);
  'brokerEpoch'?: (number | string | Long);
  'topics'?: (_weir_v1_DiscardedTopic)[];
}

export interface DiscardDeletedTopicsRequest__Output {
  'brokerId': (number);
  'brokerEpoch': (number);
  'topics': (_weir_v1_DiscardedTopic__Output)[];
}
