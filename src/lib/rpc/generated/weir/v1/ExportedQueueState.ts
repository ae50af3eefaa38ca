// Original file: src/proto/weir/v1/queues.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { QueueStatePage as _weir_v1_QueueStatePage, QueueStatePage__Output as _weir_v1_QueueStatePage__Output } from '../../weir/v1/QueueStatePage.ts';
import type { Long } from '@grpc/proto-loader';

export interface ExportedQueueState {
  'status'?: (_weir_v1_Status | null);
  'topicId'?: (string);
  'isCopy'?: (boolean);
  'isUnchanged'?: (boolean);
  'pages'?: (_weir_v1_QueueStatePage)[];
  'removedDigests'?: (number | string | Long)[];
  'hasMore'?: (boolean);
  'state'?: (Buffer | Uint8Array | string);
  'finishedAtMove'?: (number | string | Long);
  '_finishedAtMove'?: "finishedAtMove";
}

export interface ExportedQueueState__Output {
  'status': (_weir_v1_Status__Output | null);
  'topicId': (string);
  'isCopy': (boolean);
  'isUnchanged': (boolean);
  'pages': (_weir_v1_QueueStatePage__Output)[];
  'removedDigests': (number)[];
  'hasMore': (boolean);
  'state': (Buffer);
  'finishedAtMove'?: (number);
  '_finishedAtMove'?: "finishedAtMove";
}
