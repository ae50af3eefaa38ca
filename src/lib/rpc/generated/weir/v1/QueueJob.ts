// Original file: src/proto/weir/v1/queues.proto

import type { JobContent as _weir_v1_JobContent, JobContent__Output as _weir_v1_JobContent__Output } from '../../weir/v1/JobContent.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface QueueJob {
  'topic'?: (string);
  'partition'?: (number);
  'offset'?: (number | string | Long);
  'state'?: (string);
  'attempts'?: (number);
  'memberId'?: (string);
  'worker'?: (string);
  'lastError'?: (string);
  'dueAt'?: (number | string | Long);
  'since'?: (number | string | Long);
  'canceled'?: (boolean);
  'content'?: (_weir_v1_JobContent | null);
  'contentStatus'?: (_weir_v1_Status | null);
}

export interface QueueJob__Output {
  'topic': (string);
  'partition': (number);
  'offset': (number);
  'state': (string);
  'attempts': (number);
  'memberId': (string);
  'worker': (string);
  'lastError': (string);
  'dueAt': (number);
  'since': (number);
  'canceled': (boolean);
  'content': (_weir_v1_JobContent__Output | null);
  'contentStatus': (_weir_v1_Status__Output | null);
}
