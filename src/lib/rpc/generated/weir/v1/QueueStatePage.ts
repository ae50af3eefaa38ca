// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface QueueStatePage {
  'kind'?: (number);
  'number'?: (number | string | Long);
  'content'?: (Buffer | Uint8Array | string);
}

export interface QueueStatePage__Output {
  'kind': (number);
  'number': (number);
  'content': (Buffer);
}
