// Original file: src/proto/weir/v1/internal/link.proto

import type { RestoreStepTopic as _weir_v1_RestoreStepTopic, RestoreStepTopic__Output as _weir_v1_RestoreStepTopic__Output } from '../../weir/v1/RestoreStepTopic.ts';

export interface RestoreStep {
  'step'?: (number);
  'isLast'?: (boolean);
  'topics'?: (_weir_v1_RestoreStepTopic)[];
  'records'?: (Buffer | Uint8Array | string);
}

export interface RestoreStep__Output {
  'step': (number);
  'isLast': (boolean);
  'topics': (_weir_v1_RestoreStepTopic__Output)[];
  'records': (Buffer);
}
