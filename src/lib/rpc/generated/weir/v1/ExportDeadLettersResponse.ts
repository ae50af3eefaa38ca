// Original file: src/proto/weir/v1/queues.proto

import type { ExportedDeadLetter as _weir_v1_ExportedDeadLetter, ExportedDeadLetter__Output as _weir_v1_ExportedDeadLetter__Output } from '../../weir/v1/ExportedDeadLetter.ts';

export interface ExportDeadLettersResponse {
  'letters'?: (_weir_v1_ExportedDeadLetter)[];
}

export interface ExportDeadLettersResponse__Output {
  'letters': (_weir_v1_ExportedDeadLetter__Output)[];
}
