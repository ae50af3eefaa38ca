// Original file: src/proto/weir/v1/queues.proto

import type { RedriveCursor as _weir_v1_RedriveCursor, RedriveCursor__Output as _weir_v1_RedriveCursor__Output } from '../../weir/v1/RedriveCursor.ts';
import type { SkippedDeadLetter as _weir_v1_SkippedDeadLetter, SkippedDeadLetter__Output as _weir_v1_SkippedDeadLetter__Output } from '../../weir/v1/SkippedDeadLetter.ts';
import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { Long } from '@grpc/proto-loader';

export interface RedriveQueueResponse {
  'deadLetterTopic'?: (string);
  'cursor'?: (_weir_v1_RedriveCursor | null);
  'redriven'?: (number);
  'skipped'?: (_weir_v1_SkippedDeadLetter)[];
  'expiredOffsets'?: (number | string | Long);
  'status'?: (_weir_v1_Status | null);
}

export interface RedriveQueueResponse__Output {
  'deadLetterTopic': (string);
  'cursor': (_weir_v1_RedriveCursor__Output | null);
  'redriven': (number);
  'skipped': (_weir_v1_SkippedDeadLetter__Output)[];
  'expiredOffsets': (number);
  'status': (_weir_v1_Status__Output | null);
}
