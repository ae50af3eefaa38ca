// Original file: src/proto/weir/v1/internal/replica.proto

import type { HeldLetter as _weir_v1_HeldLetter, HeldLetter__Output as _weir_v1_HeldLetter__Output } from '../../weir/v1/HeldLetter.ts';

export interface AnnounceJobsRequest {
  'topicId'?: (string);
  'letter'?: (_weir_v1_HeldLetter | null);
  'group'?: (string);
}

export interface AnnounceJobsRequest__Output {
  'topicId': (string);
  'letter': (_weir_v1_HeldLetter__Output | null);
  'group': (string);
}
