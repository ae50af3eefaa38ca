// Original file: src/proto/weir/v1/internal/replica.proto

import type { CommittedPosition as _weir_v1_CommittedPosition, CommittedPosition__Output as _weir_v1_CommittedPosition__Output } from '../../weir/v1/CommittedPosition.ts';
import type { HeldLetter as _weir_v1_HeldLetter, HeldLetter__Output as _weir_v1_HeldLetter__Output } from '../../weir/v1/HeldLetter.ts';

export interface DelayingQueue {
  'group'?: (string);
  'topicId'?: (string);
  'partitions'?: (number)[];
  'positions'?: (_weir_v1_CommittedPosition)[];
  'isHoldEnabled'?: (boolean);
  'isIdle'?: (boolean);
  'hasMoved'?: (boolean);
  'isUnsubscribed'?: (boolean);
  'letters'?: (_weir_v1_HeldLetter)[];
  '_isIdle'?: "isIdle";
  '_hasMoved'?: "hasMoved";
  '_isUnsubscribed'?: "isUnsubscribed";
}

export interface DelayingQueue__Output {
  'group': (string);
  'topicId': (string);
  'partitions': (number)[];
  'positions': (_weir_v1_CommittedPosition__Output)[];
  'isHoldEnabled': (boolean);
  'isIdle'?: (boolean);
  'hasMoved'?: (boolean);
  'isUnsubscribed'?: (boolean);
  'letters': (_weir_v1_HeldLetter__Output)[];
  '_isIdle'?: "isIdle";
  '_hasMoved'?: "hasMoved";
  '_isUnsubscribed'?: "isUnsubscribed";
}
