// Original file: src/proto/weir/v1/internal/replica.proto

import type { Status as _weir_v1_Status, Status__Output as _weir_v1_Status__Output } from '../../weir/v1/Status.ts';
import type { LetterReference as _weir_v1_LetterReference, LetterReference__Output as _weir_v1_LetterReference__Output } from '../../weir/v1/LetterReference.ts';
import type { Long } from '@grpc/proto-loader';

export interface RequeueResult {
  'status'?: (_weir_v1_Status | null);
  'handled'?: (number);
  'missing'?: (number | string | Long)[];
  'deleted'?: (_weir_v1_LetterReference)[];
  'expired'?: (number | string | Long);
}

export interface RequeueResult__Output {
  'status': (_weir_v1_Status__Output | null);
  'handled': (number);
  'missing': (number)[];
  'deleted': (_weir_v1_LetterReference__Output)[];
  'expired': (number);
}
