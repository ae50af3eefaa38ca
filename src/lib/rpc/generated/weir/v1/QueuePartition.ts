// Original file: src/proto/weir/v1/queues.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { QueueCounts as _weir_v1_QueueCounts, QueueCounts__Output as _weir_v1_QueueCounts__Output } from '../../weir/v1/QueueCounts.ts';
import type { Long } from '@grpc/proto-loader';

export interface QueuePartition {
  'topic'?: (string);
  'partition'?: (number);
  'status'?: (_weir_v1_Status | null);
  'startOffset'?: (number | string | Long);
  'endOffset'?: (number | string | Long);
  'counts'?: (_weir_v1_QueueCounts | null);
  'atLimit'?: (boolean);
  'deadLetterStatus'?: (_weir_v1_Status | null);
  'expiringSetting'?: (string);
  'waitingLimit'?: (string);
  'rateLimited'?: (boolean);
  'sinceDeliveryMs'?: (number | string | Long);
  'behindTransaction'?: (number | string | Long);
  'heldBytes'?: (number | string | Long);
  'unreadable'?: (string);
  'deadBlocking'?: (number | string | Long);
  '_waitingLimit'?: "waitingLimit";
  '_unreadable'?: "unreadable";
  '_rateLimited'?: "rateLimited";
  '_sinceDeliveryMs'?: "sinceDeliveryMs";
  '_behindTransaction'?: "behindTransaction";
  '_deadBlocking'?: "deadBlocking";
  '_heldBytes'?: "heldBytes";
}

export interface QueuePartition__Output {
  'topic': (string);
  'partition': (number);
  'status': (_weir_v1_Status__Output | null);
  'startOffset': (number);
  'endOffset': (number);
  'counts': (_weir_v1_QueueCounts__Output | null);
  'atLimit': (boolean);
  'deadLetterStatus': (_weir_v1_Status__Output | null);
  'expiringSetting': (string);
  'waitingLimit'?: (string);
  'rateLimited'?: (boolean);
  'sinceDeliveryMs'?: (number);
  'behindTransaction'?: (number);
  'heldBytes'?: (number);
  'unreadable'?: (string);
  'deadBlocking'?: (number);
  '_waitingLimit'?: "waitingLimit";
  '_unreadable'?: "unreadable";
  '_rateLimited'?: "rateLimited";
  '_sinceDeliveryMs'?: "sinceDeliveryMs";
  '_behindTransaction'?: "behindTransaction";
  '_deadBlocking'?: "deadBlocking";
  '_heldBytes'?: "heldBytes";
}
