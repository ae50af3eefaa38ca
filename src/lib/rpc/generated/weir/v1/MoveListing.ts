// Original file: src/proto/weir/v1/admin.proto

import type { MoveProgress as _weir_v1_MoveProgress, MoveProgress__Output as _weir_v1_MoveProgress__Output } from '../../weir/v1/MoveProgress.ts';
import type { MoveStall as _weir_v1_MoveStall, MoveStall__Output as _weir_v1_MoveStall__Output } from '../../weir/v1/MoveStall.ts';

export interface MoveListing {
  'topic'?: (string);
  'partition'?: (number);
  'replicas'?: (number)[];
  'adding'?: (number)[];
  'removing'?: (number)[];
  'isr'?: (number)[];
  'queued'?: (boolean);
  'progress'?: (_weir_v1_MoveProgress | null);
  'stall'?: (_weir_v1_MoveStall | null);
  '_queued'?: "queued";
  '_progress'?: "progress";
  '_stall'?: "stall";
}

export interface MoveListing__Output {
  'topic': (string);
  'partition': (number);
  'replicas': (number)[];
  'adding': (number)[];
  'removing': (number)[];
  'isr': (number)[];
  'queued'?: (boolean);
  'progress'?: (_weir_v1_MoveProgress__Output | null);
  'stall'?: (_weir_v1_MoveStall__Output | null);
  '_queued'?: "queued";
  '_progress'?: "progress";
  '_stall'?: "stall";
}
