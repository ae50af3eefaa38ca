// Original file: src/proto/weir/v1/queues.proto

import type { DeadLetterPosition as _weir_v1_DeadLetterPosition, DeadLetterPosition__Output as _weir_v1_DeadLetterPosition__Output } from '../../weir/v1/DeadLetterPosition.ts';

export interface ExportDeadLettersRequest {
  'group'?: (string);
  'topic'?: (string);
  'partition'?: (number);
  'letters'?: (_weir_v1_DeadLetterPosition)[];
}

export interface ExportDeadLettersRequest__Output {
  'group': (string);
  'topic': (string);
  'partition': (number);
  'letters': (_weir_v1_DeadLetterPosition__Output)[];
}
