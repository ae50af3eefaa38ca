// Original file: src/proto/weir/v1/internal/replica.proto

import type { Long } from '@grpc/proto-loader';

export interface ReplicaAck {
  'subscription'?: (number);
  'ackOffset'?: (number | string | Long);
  'logStartOffset'?: (number | string | Long);
  'sendLimit'?: (number | string | Long);
  '_sendLimit'?: "sendLimit";
}

export interface ReplicaAck__Output {
  'subscription': (number);
  'ackOffset': (number);
  'logStartOffset': (number);
  'sendLimit'?: (number);
  '_sendLimit'?: "sendLimit";
}
