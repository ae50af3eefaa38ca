// Original file: src/proto/weir/v1/queues.proto

import type { Long } from '@grpc/proto-loader';

export interface QueueCounts {
  'ready'?: (number | string | Long);
  'inFlight'?: (number | string | Long);
  'waiting'?: (number | string | Long);
  'deadPending'?: (number | string | Long);
  'dead'?: (number | string | Long);
  'expiring'?: (number | string | Long);
  'oldestMs'?: (number | string | Long);
  'scheduled'?: (number | string | Long);
  'blocked'?: (number | string | Long);
}

export interface QueueCounts__Output {
  'ready': (number);
  'inFlight': (number);
  'waiting': (number);
  'deadPending': (number);
  'dead': (number);
  'expiring': (number);
  'oldestMs': (number);
  'scheduled': (number);
  'blocked': (number);
}
